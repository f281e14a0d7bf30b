import type { ChainFacts } from '@hoodcloud/domain/health/chain-height';
import type { RuleOverride } from '@hoodcloud/domain/policy/rule-override';
import type { VersionScheme } from '@hoodcloud/domain/release/find/version-scheme';
import {
  demandsNothing,
  NO_TRUST_RULES,
  type TrustFacts,
  type TrustRules,
} from '@hoodcloud/domain/release/trust-rules';
import { askedNodes, type FleetlessSnapshot } from '@hoodcloud/domain/rollout/decide/asked-nodes';
import { decidesByBatch } from '@hoodcloud/domain/rollout/decide/decide-next';
import { isTrusted } from '@hoodcloud/domain/rollout/gates/trust';
import type { FleetNodeFacts, RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import type { RolloutControl } from '@hoodcloud/domain/state/rollout-control';
import { type Selectable, sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import type { RolloutControlsTable, RolloutsTable } from '../../db/generated/tables.ts';
import { SIGNS } from '../../nodes/down-validators.ts';
import { isOnline, silenceCountsFrom } from '../../nodes/liveness.ts';
import { isUnobserved } from '../../nodes/node-conditions.ts';
import { loadHolds } from '../../nodes/node-holds.ts';
import { loadDuties } from '../../nodes/node-readings.ts';
import { loadAwaitedInRotation } from '../../nodes/node-rotations.ts';
import { loadBudgets } from '../../policies/load-budgets.ts';
import { loadPolicies } from '../../policies/load-policies.ts';
import { loadQuorum, type QuorumSettings } from '../../policies/load-quorum.ts';
import { loadTrust } from '../release/release-trust.ts';
import { isBesideOwner } from '../store/chain-owner.ts';
import { followersOf } from '../store/rollout-row.ts';
import { leftoverReason, loadCanceledNodes } from './load-canceled-nodes.ts';
import { loadCurrentBatch } from './load-current-batch.ts';
import { withForkPositions } from './load-fork-positions.ts';
import { loadHealthHolds, withCanaryHealth } from './load-health-holds.ts';
import { withAwaitedForks } from './load-known-forks.ts';
import { loadLaterStaging } from './load-later-staging.ts';
import { loadFactsOfStart, loadNodeFacts } from './load-node-facts.ts';
import { withEarlierArming } from './load-other-rows.ts';
import { withSyncCommittees } from './load-sync-committees.ts';
import { rolloutFacts } from './rollout-facts.ts';
import { loadStartApproval } from './start-approval.ts';
import { watchedNodeFacts } from './watched-node-facts.ts';

/** What the snapshot needs to know of a chain's files. */
export interface ChainLimits extends QuorumSettings {
  /** The chain's trust rules for a release of the binary; null when it has no profile. */
  trustRules(chainProfileId: string, binaryName: string): Promise<TrustRules | null>;
  /** How the binary's releases are numbered. Undefined or absent means plain numbers. */
  versionScheme?(chainProfileId: string, binaryName: string): Promise<VersionScheme | undefined>;
  /** Duties that a node must be free of before it is stopped. Absent means none. */
  dutyNames?(chainProfileId: string): Promise<readonly string[]>;
}

/** Which nodes the snapshot loads rows and fleet facts for. */
export type SnapshotScope =
  /** The nodes that `decideNext` may need, plus these. */
  | { readonly asked: readonly string[] }
  /** Every node of the rollout, for callers that evaluate the gates for each. */
  | 'whole'
  /** Only the nodes that are about to start, and only the rows that their gates need. */
  | { readonly only: readonly string[] };

/** The scope for callers that only run `decideNext` or `controlVerdict`. */
export const DECISION: SnapshotScope = { asked: [] };

/**
 * Loads the input of `decideNext` and `controlVerdict`. If the decision is written in a transaction, load the snapshot
 * in the same one.
 * @returns null when there is no such rollout
 */
export async function loadRolloutSnapshot(
  db: Db,
  rolloutId: string,
  chains: ChainLimits,
  now: Date,
  scope: SnapshotScope,
): Promise<RolloutSnapshot | null> {
  const rollout = await db
    .selectFrom('rollouts as r')
    .leftJoin('rollout_groups as g', 'g.id', 'r.group_id')
    .selectAll('r')
    .select('g.failure_policy')
    .where('r.id', '=', rolloutId)
    .executeTakeFirst();
  if (!rollout) return null;
  const only = onlyOf(scope);
  const followers = await followersOf(db, rollout);
  const own = {
    rollout: {
      ...rolloutFacts(rollout),
      ...(rollout.yielded && { besideOwner: await isBesideOwner(db, rolloutId) }),
      groupFailurePolicy: rollout.failure_policy,
      ...strictestOf(rollout, followers),
    },
    ...(await loadRows(db, rollout, scope, now)),
    controls: await loadControls(db, rolloutId),
  };
  const { chain_profile_id: chainId } = rollout;
  const fleet = await withDuties(
    db,
    (await chains.dutyNames?.(chainId)) ?? [],
    await withCanaryHealth(db, own, now, await loadFleet(db, rolloutId, now, fleetOf(scope, own, now))),
  );
  const chain = await loadChain(db, chainId, chains, now);
  const positioned = await withForkPositions(db, rollout, chain, await withEarlierArming(db, rollout, fleet));
  const isStaged = async (component: Selectable<RolloutsTable>): Promise<boolean> => {
    const facts = await loadTrustOf(db, component, chains);
    return (
      facts === null || isTrusted(facts, await loadOverrides(db, component.leader_id ?? component.id), now.getTime())
    );
  };
  const laterStaging = only === null ? await loadLaterStaging(db, rollout, now, isStaged) : [];
  let awaiting = positioned;
  for (const one of [rollout, ...followers]) awaiting = await withAwaitedForks(db, one, chain.bestHeight, awaiting);
  const followerTrust = await Promise.all(followers.map((follower) => loadTrustOf(db, follower, chains)));
  return {
    ...own,
    ...(followers.length > 0 && { followerTrust: followerTrust.filter((facts) => facts !== null) }),
    ...(laterStaging.length > 0 && { laterStaging }),
    ...(only === null && (await loadHealthHolds(db, rolloutId, rollout.ended_at === null ? rollout.group_id : null))),
    chain,
    fleet: await withSyncCommittees(db, rollout, now, awaiting),
    overrides: await loadOverrides(db, rollout.leader_id ?? rolloutId),
    ...(only === null && (await loadAwaitedInRotation(db, rollout, [...fleet.keys()]))),
    trust: await loadTrustOf(db, rollout, chains),
    windows: await loadPolicies(db, 'maintenance_window'),
    freezes: await loadPolicies(db, 'freeze'),
    budgets: await loadBudgets(db, rollout, now, only?.length === 1 ? fleet.get(only[0] ?? '') : undefined),
    quorum: await loadQuorum(db, chains, chainId, now),
    silenceCountsFrom: await silenceCountsFrom(db, now),
    ...(rollout.status === 'canceled' && { leftover: leftoverReason(await loadCanceledNodes(db, now, rolloutId)) }),
  };
}

/** Canary hosts are observed and approved as the most demanding of their components requires. */
function strictestOf(
  leader: Selectable<RolloutsTable>,
  followers: readonly Selectable<RolloutsTable>[],
): Partial<RolloutSnapshot['rollout']> {
  return {
    healthWaitMs: Math.max(leader.health_wait_ms, ...followers.map(({ health_wait_ms }) => health_wait_ms)),
    ...(followers.some(({ migration_type }) => migration_type === 'breaking') && { migrationType: 'breaking' }),
  };
}

/** A transaction bypasses the cache, so that its decision rests only on its own reads. */
async function loadRows(
  db: Db,
  rollout: Selectable<RolloutsTable>,
  scope: SnapshotScope,
  now: Date,
): Promise<Pick<RolloutSnapshot, 'nodes' | 'succeededNotLoaded'>> {
  if (scope !== 'whole') {
    if ('only' in scope) return { nodes: await loadFactsOfStart(db, rollout, scope.only) };
    if (decidesByBatch(rolloutFacts(rollout))) return loadCurrentBatch(db, rollout.id, scope.asked, now);
  }
  return { nodes: await (db.isTransaction ? loadNodeFacts(db, rollout.id) : watchedNodeFacts(db, rollout.id)) };
}

function onlyOf(scope: SnapshotScope): readonly string[] | null {
  return scope !== 'whole' && 'only' in scope ? scope.only : null;
}

/** Ids of the nodes to load fleet facts for. */
function fleetOf(scope: SnapshotScope, own: FleetlessSnapshot, now: Date): readonly string[] {
  if (scope === 'whole') return own.nodes.map(({ nodeId }) => nodeId);
  if ('only' in scope) return scope.only;
  return [...new Set([...askedNodes(own, now.getTime()), ...scope.asked])];
}

/**
 * Trust is checked only before the first node. Returns null if no trust rule applies now and no start approval was
 * required at creation.
 */
export async function loadTrustOf(
  db: Db,
  rollout: Selectable<RolloutsTable>,
  chains: ChainLimits,
): Promise<TrustFacts | null> {
  const rules = await chains.trustRules(rollout.chain_profile_id, rollout.binary_name);
  if ((rules === null || demandsNothing(rules)) && !rollout.start_approval) return null;
  const approval = await loadStartApproval(db, rollout, rules?.twoPersons ?? false);
  return loadTrust(db, rules ?? NO_TRUST_RULES, rollout, approval);
}

/** All controls of a rollout, oldest first. */
export async function loadControls(db: Db, rolloutId: string): Promise<RolloutControl[]> {
  const rows = await db
    .selectFrom('rollout_controls')
    .selectAll()
    .where('rollout_id', '=', rolloutId)
    .orderBy('seq')
    .execute();
  return rows.map((row: Selectable<RolloutControlsTable>) => ({
    id: row.id,
    kind: row.kind,
    actor: row.actor,
    reason: row.reason,
    createdAt: row.created_at.getTime(),
    nodeId: row.node_id,
    failuresAcknowledged: row.failures_acknowledged,
  }));
}

export async function loadChain(db: Db, chainProfileId: string, chains: ChainLimits, now: Date): Promise<ChainFacts> {
  const heights = await db
    .selectFrom('chain_heights as h')
    .select(['best_height', 'grew_at', 'block_interval_ms', isUnobserved(now).as('is_unobserved')])
    .select(({ selectFrom }) =>
      selectFrom('node_components as c')
        .innerJoin('nodes as n', 'n.id', 'c.node_id')
        .select(({ fn }) => fn.agg<(number | string)[]>('array_agg', ['c.halt_height']).distinct().as('heights'))
        .where('c.halt_height', 'is not', null)
        .where('n.chain_profile_id', '=', chainProfileId)
        .where('n.state', 'not in', ['terminated', 'failed'])
        .as('halt_heights'),
    )
    .where('chain_profile_id', '=', chainProfileId)
    .executeTakeFirst();
  return {
    chainProfileId,
    bestHeight: heights?.best_height ?? null,
    heightGrewAt: heights?.grew_at.getTime() ?? null,
    blockIntervalMs: heights?.block_interval_ms ?? null,
    ...(heights?.is_unobserved && { isUnobserved: true }),
    haltNoticeHeights: heights?.halt_heights?.map(Number) ?? [],
    maxBlockIntervalMs: await chains.maxBlockIntervalMs(chainProfileId),
  };
}

/** Adds each node's duties. */
async function withDuties(
  db: Db,
  names: readonly string[],
  fleet: Map<string, FleetNodeFacts>,
): Promise<Map<string, FleetNodeFacts>> {
  if (names.length === 0) return fleet;
  const duties = await loadDuties(db, names, [...fleet.keys()]);
  return new Map([...fleet].map(([id, node]) => [id, { ...node, duties: duties.get(id) ?? [] }]));
}

/** The rollout whose suspended attempt may still be running on node `n`. */
const SUSPENDED_IN = sql<string | null>`(select s.rollout_id from rollout_nodes s
  where s.node_id = n.id and s.status = 'skipped' and s.status_reason = 'outcome_unknown' limit 1)`;

async function loadFleet(
  db: Db,
  rolloutId: string,
  now: Date,
  nodeIds: readonly string[],
): Promise<Map<string, FleetNodeFacts>> {
  if (nodeIds.length === 0) return new Map();
  const rows = await db
    .selectFrom('nodes as n')
    .select([
      'n.id',
      'n.name',
      'n.chain_profile_id',
      'n.node_type',
      'n.labels',
      'n.state',
      'n.last_heartbeat_at',
      'n.quarantined_at',
    ])
    .select(({ selectFrom }) =>
      selectFrom('rollout_nodes as other') // one at most
        .select('other.rollout_id')
        .whereRef('other.node_id', '=', 'n.id')
        .where('other.rollout_id', '<>', rolloutId)
        .where('other.leader_attempt', 'is', null)
        .where('other.status', 'in', ['in_progress', 'validating'])
        .as('busy'),
    )
    .select([SUSPENDED_IN.as('suspended_in'), SIGNS.as('signs')])
    .where('n.id', '=', sql<string>`any(${nodeIds}::uuid[])`)
    .execute();
  const holds = await loadHolds(
    db,
    rows.map(({ id }) => id),
  );
  return new Map(
    rows.map((row) => [
      row.id,
      {
        nodeId: row.id,
        name: row.name,
        chainProfileId: row.chain_profile_id,
        nodeType: row.node_type,
        signs: row.signs || undefined,
        labels: row.labels as FleetNodeFacts['labels'],
        state: row.state,
        online: isOnline(row.last_heartbeat_at, now),
        lastHeartbeatAt: row.last_heartbeat_at?.getTime() ?? null,
        quarantined: row.quarantined_at !== null,
        // While the node is offline, a suspended attempt blocks no other rollout; the offline policy applies.
        busyWithRolloutId: row.busy ?? (isOnline(row.last_heartbeat_at, now) ? row.suspended_in : null),
        hold: holds.get(row.id) ?? null,
      },
    ]),
  );
}

/** The rule overrides of a rollout, oldest first, including expired ones. */
export async function loadOverrides(db: Db, rolloutId: string): Promise<RuleOverride[]> {
  const rows = await db
    .selectFrom('rule_overrides')
    .select(['rule', 'actor', 'reason', 'created_at', 'expires_at'])
    .where('rollout_id', '=', rolloutId)
    .orderBy('created_at')
    .execute();
  return rows.map(({ created_at, expires_at, ...said }) => ({
    ...said,
    createdAt: created_at.getTime(),
    expiresAt: expires_at.getTime(),
  }));
}
