import { z } from 'zod';
import { chainHealthSchema, chainProfileSchema, componentHealthSchema } from './chain-profile.ts';
import { chainRuntimeSchema } from './chain-runtime.ts';
import { notificationChannelsSchema } from './notification-channels.ts';
import { upgradeManifestSchema } from './upgrade-manifest.ts';

const EXPRESSIONS = { healthy_expression: true, synced_expression: true } as const;
const { node_types, binaries, health } = chainProfileSchema.shape;

const binary = binaries.element.extend({
  health: componentHealthSchema
    .partial(EXPRESSIONS)
    .optional()
    .describe(binaries.element.shape.health.description ?? ''),
});

/** profile.yaml for editors and the reference: the fields that a preset can provide are optional. */
const writtenProfileSchema = chainProfileSchema.extend({
  node_types: unlessExtended(node_types, node_types),
  binaries: unlessExtended(z.array(binary).min(1), binaries),
  health: unlessExtended(chainHealthSchema.partial(EXPRESSIONS), health),
});

/** The files that people write, by the name under which their schema is published. */
const FILES = {
  'upgrade-manifest': { schema: upgradeManifestSchema, title: 'upgrades/CHAIN/UPGRADE.yaml of hoodcloud' },
  'chain-profile': { schema: writtenProfileSchema, title: 'CHAIN/profile.yaml of hoodcloud' },
  'chain-runtime': { schema: chainRuntimeSchema, title: 'CHAIN/runtime.yaml of hoodcloud' },
  'notification-channels': { schema: notificationChannelsSchema, title: 'notification channels of hoodcloud' },
} as const;

export type SchemaName = keyof typeof FILES;
export const SCHEMA_NAMES = Object.keys(FILES) as SchemaName[];

/**
 * The JSON Schema (2020-12) of a file, for editors and pipelines. It is generated from the schema that the control
 * plane and `hoodctl manifest lint` use. It omits checks that need code, such as CEL syntax and the file's location.
 */
export function fileJsonSchema(name: SchemaName): Record<string, unknown> {
  const { schema, title } = FILES[name];
  const made = z.toJSONSchema(schema, {
    io: 'input',
    target: 'draft-2020-12',
    unrepresentable: 'any',
    override: ({ jsonSchema }) => {
      // Only Zod knows this format, and the accompanying pattern is equivalent.
      if (jsonSchema.format === 'starts_with') delete jsonSchema.format;
    },
  });
  return { ...made, title };
}

function unlessExtended<Schema extends z.ZodType>(schema: Schema, { description }: z.ZodType): z.ZodOptional<Schema> {
  return schema.optional().describe(`${description} Required unless a preset provides it.`);
}
