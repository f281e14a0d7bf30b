import type { ChainSummary, HealthCounts } from '@hoodcloud/contracts/http/overview';
import { HEALTH_CLASSES, healthClassOf } from '@hoodcloud/domain/node-health/node-health';
import { chainHeights } from '../chains/chain-read-model.ts';
import type { Db } from '../db/database.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import { healthRows, versionRows } from '../nodes/fleet-summary.ts';

const NO_HEIGHT = { best_height: null, height_grew_at: null, halted: false };

/** Each chain's health, versions and height, worst first. Postgres does the counting. */
export async function chainSummaries(db: Db, files: ChainFiles): Promise<ChainSummary[]> {
  const [health, versions, heights] = await Promise.all([healthRows(db), versionRows(db), chainHeights(db, files)]);
  const chains = new Map<string, ChainSummary>();
  for (const row of health) {
    const chain = chains.get(row.chain) ?? {
      chain_profile_id: row.chain,
      nodes: 0,
      health: totalHealth([]),
      components: [],
      ...(heights.get(row.chain) ?? NO_HEIGHT),
    };
    chain.nodes += row.nodes;
    const healthClass = healthClassOf(row);
    chain.health[healthClass] += row.nodes;
    // Programs that add up the six counts of 0.2.0 must not lose these nodes.
    if (healthClass === 'unknown') chain.health.syncing += row.nodes;
    chains.set(row.chain, chain);
  }
  for (const { chain_profile_id, binary_name, version, nodes } of versions) {
    const components = chains.get(chain_profile_id)?.components ?? [];
    if (components.at(-1)?.binary_name !== binary_name) components.push({ binary_name, versions: [] });
    components.at(-1)?.versions.push({ version, nodes });
  }
  return [...chains.values()].sort((one, other) => trouble(other) - trouble(one));
}

/** The sum of the chains' counts. */
export function totalHealth(chains: readonly ChainSummary[]): HealthCounts {
  const sums = HEALTH_CLASSES.map((name) => [name, chains.reduce((sum, { health }) => sum + health[name], 0)]);
  return Object.fromEntries(sums) as HealthCounts;
}

function trouble({ halted, nodes, health }: ChainSummary): number {
  return (halted ? 2 : 0) + (health.unknown + health.degraded + health.down + health.offline) / nodes;
}
