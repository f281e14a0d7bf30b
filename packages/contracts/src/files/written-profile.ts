import { z } from 'zod';
import { chainHealthSchema, chainProfileSchema, componentHealthSchema } from './chain-profile.ts';

const EXPRESSIONS = { healthy_expression: true, synced_expression: true } as const;
const { node_types, binaries, health } = chainProfileSchema.shape;

function unlessExtended<Schema extends z.ZodType>(schema: Schema, { description }: z.ZodType): z.ZodOptional<Schema> {
  return schema.optional().describe(`${description} Required unless a preset provides it.`);
}

const binary = binaries.element.extend({
  health: componentHealthSchema
    .partial(EXPRESSIONS)
    .optional()
    .describe(binaries.element.shape.health.description ?? ''),
});

/** profile.yaml for editors and the reference: the fields that a preset can provide are optional. */
export const writtenProfileSchema = chainProfileSchema.extend({
  node_types: unlessExtended(node_types, node_types),
  binaries: unlessExtended(z.array(binary).min(1), binaries),
  health: unlessExtended(chainHealthSchema.partial(EXPRESSIONS), health),
});
