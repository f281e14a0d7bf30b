import { z } from 'zod';
import type { ComponentHealthRules } from '../files/chain-profile.ts';
import type { PresetTiming } from './clients/preset.ts';
import { presetNamed } from './presets.ts';

const NAME = /^([A-Za-z]\w{0,99}(\.\w{1,30}){0,3})?$/;
const name = z.string().regex(NAME, 'must be the name of a metric or of a JSON field').optional();

/** Where a client without a preset reports its health, as `FoundHealth` of the protocol. Names cannot be expressions. */
export const foundHealthSchema = z.object({
  like: z.string().max(100).optional(),
  page: z.enum(['', '/', '/status']).optional(),
  height: z
    .string()
    .refine(
      (text) => NAME.test(text.replace(/\{status="best"\}$/, '')),
      'must be the name of a metric or of a JSON field',
    )
    .optional(),
  syncing: name,
  synced: name,
  peers: name,
});
export type FoundHealth = z.infer<typeof foundHealthSchema>;

/** The block time is not known. A limit that is too short reports a stall, whereas none would hide it. */
const TIMING: PresetTiming = { max_block_interval_seconds: 120, startup_timeout_seconds: 600 };

/** The health rules for what discovery found; null unless they show both progress and whether the node is synced. */
export function rulesOfFoundHealth(
  binaryName: string,
  { like, page, ...found }: FoundHealth = {},
): { readonly health: ComponentHealthRules; readonly timing: PresetTiming } | null {
  const preset = presetNamed(like);
  if (preset?.health.height_metric !== undefined) return preset;
  if (!found.height || !(found.syncing || found.synced)) return null;
  // The components of a node share one set of names.
  const prefix = binaryName
    .replace(/\W/g, '_')
    .replace(/^(?=\d)/, 'node_')
    .slice(0, 80);
  const metric = (value: keyof typeof found): string => (page ? `${prefix}_${value}` : (found[value] ?? ''));
  const values = Object.entries(found).flatMap(([value, path]) => (path ? [[`${prefix}_${value}`, path]] : []));
  const flag = `metrics.${metric(found.syncing ? 'syncing' : 'synced')}`;
  const isSynced = `${flag} == ${found.syncing ? 0 : 1}`;
  const health = {
    ...(page && { probes: [{ get: page, values: Object.fromEntries(values) }] }),
    // Without a peer count, nothing shows that a node that is behind will catch up.
    healthy_expression: found.peers ? `metrics.${metric('peers')} >= 1` : isSynced,
    synced_expression: isSynced,
    height_metric: metric('height'),
  };
  return { health, timing: TIMING };
}
