import { readdirSync, readFileSync } from 'node:fs';
import { parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import type { Preset } from '@hoodcloud/contracts/presets/clients/preset';
import { z } from 'zod';

const CLIENTS = new URL('../../packages/contracts/src/presets/clients/', import.meta.url);
const answersSchema = z.record(z.string(), z.unknown());

/** A client's `facts.yaml`. docs/guides/add-a-client.md explains the fields. */
const factsSchema = z.strictObject({
  ran: z.strictObject({ upgrade: z.string(), on: z.iso.date() }).optional(),
  read: z.strictObject({ source: z.string(), on: z.iso.date() }).optional(),
  tags: z.record(z.string(), z.iso.date().nullable()).default({}),
  latest: z.string().optional(),
  commit8: z.string().optional(),
  files: z.array(z.string()).optional(),
  banners: z.record(z.string(), z.string()).default({}),
  answers: z.union([
    z.enum(['comet', 'execution', 'beacon', 'bitcoin', 'monero']),
    z.strictObject({ healthy: answersSchema, syncing: answersSchema, isolated: answersSchema }),
  ]),
});

export interface PresetFacts {
  readonly name: string;
  readonly preset: Preset;
  readonly facts: z.infer<typeof factsSchema>;
}

/** Every preset of every client folder, with the facts of its project. */
export async function readPresetFacts(): Promise<PresetFacts[]> {
  const folders = readdirSync(CLIENTS, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const all: PresetFacts[] = [];
  for (const folder of folders.map(({ name }) => name).sort()) {
    const file = `${folder}/facts.yaml`;
    const facts = parseYamlFile(file, readFileSync(new URL(file, CLIENTS)), factsSchema);
    const { presets }: { presets: Record<string, Preset> } = await import(new URL(`${folder}/preset.ts`, CLIENTS).href);
    all.push(...Object.entries(presets).map(([name, preset]) => ({ name, preset, facts })));
  }
  return all;
}
