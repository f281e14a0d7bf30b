import {
  type ForkMatch,
  forkOfRelease,
  isBeforeFork,
  type KnownFork,
  waitsForFork,
} from '@hoodcloud/domain/fork/known-fork';
import type { FleetNodeFacts } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { planNameOf } from '../release/release-spec.ts';
import { checksumsOf } from '../release/release-trust.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { loadForkPositions } from './load-fork-positions.ts';

/** The open upgrades of a component whose release must wait for their height, the soonest first. */
export async function loadKnownForks(db: Db, chain: string, binaryName: string): Promise<KnownFork[]> {
  const { rows } = await sql<{ fork: KnownFork }>`
    select details->'fork_release' || jsonb_build_object('id', id, 'plan', details->'plan', 'height', details->'height',
                                                         'isProposed', state = 'proposed') as fork
      from upcoming_upgrades
     where chain_profile_id = ${chain} and state not in ('done', 'cancelled')
       and details->>'binary_name' = ${binaryName} and details->'fork_release' is not null
     order by details->'height', key`.execute(db);
  return rows.map(({ fork }) => fork);
}

/** Marks the nodes on which the rollout's release would be ahead of a fork. */
export async function withAwaitedForks(
  db: Db,
  rollout: RolloutRow,
  chainHeight: number | null,
  fleet: Map<string, FleetNodeFacts>,
): Promise<Map<string, FleetNodeFacts>> {
  const forks = fleet.size === 0 ? [] : await loadKnownForks(db, rollout.chain_profile_id, rollout.binary_name);
  if (forks.length === 0) return fleet;
  const ids = [...fleet.keys()];
  const { rows } = await sql<{ version: string | null; ids: string[] }>`
    select s.binary_version as version, json_agg(n.id) as ids
      from nodes n left join node_config_state s on s.node_id = n.id and s.binary_name = ${rollout.binary_name}
     where n.id = any(${ids}::uuid[]) group by 1`.execute(db);
  const release = { version: rollout.target_version, checksums: checksumsOf(rollout) };
  const matches = new Map<string, ForkMatch>();
  for (const { version, ids: alike } of rows) {
    const match = forkOfRelease({ ...release, running: [version] }, forks);
    // Anyone can submit a proposal, and a rollout with a height has said which fork it is for.
    const isDoubted = match?.evidence === 'unnamed' && (match.fork.isProposed || rollout.start_at_height !== null);
    if (match !== null && !isDoubted) for (const id of alike) matches.set(id, match);
  }
  if (matches.size === 0) return fleet;
  const positions = await loadForkPositions(db, rollout, [...matches.keys()]);
  const timing = { height: rollout.start_at_height, plan: planNameOf(rollout) };
  return new Map(
    [...fleet].map(([id, node]) => {
      const fork = matches.get(id)?.fork;
      if (fork === undefined || !isBeforeFork(fork, positions.get(id), chainHeight)) return [id, node];
      return [
        id,
        { ...node, awaitedFork: { plan: fork.plan, height: fork.height, scheduled: waitsForFork(timing, fork) } },
      ];
    }),
  );
}
