import type { Fork } from '@hoodcloud/domain/fork/fork';
import type { ForkPosition } from '@hoodcloud/domain/fork/fork-position';
import { type ForkNodeFacts, type ForkReading, isBeyondFork } from '@hoodcloud/domain/fork/fork-readiness';
import { evaluateFork, type ForkState } from '@hoodcloud/domain/fork/fork-verdict';
import { isSyncing } from '@hoodcloud/domain/node-health/node-conditions';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import { compareBaseVersions } from '@hoodcloud/domain/release/find/compare-versions';
import { isSameVersion } from '@hoodcloud/domain/release/find/version-scheme';
import type { RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { storedReason } from '../../http/views.ts';
import { IS_STANDBY } from '../../nodes/down-as.ts';
import { HEARTBEAT_MS, isOnline, silenceCountsFrom } from '../../nodes/liveness.ts';
import { loadUnwell } from '../../nodes/node-conditions.ts';
import { PEERS_OF_PART } from '../../nodes/node-readings.ts';
import { fieldsOf, targetArtifacts } from '../release/target-artifacts.ts';
import { forkOf, loadForkPositions } from '../snapshot/load-fork-positions.ts';
import type { ChainLimits } from '../snapshot/load-rollout-snapshot.ts';
import { loadOpenRestarts } from '../store/halt-restarts.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { targetNodeIds } from '../targets/evaluate-targets.ts';

/** The protocol's `ConsensusVotes` as JSON, which writes 64-bit numbers as text. */
interface StoredVotes {
  readonly height: string;
  readonly round: number;
  readonly voted_power: string;
  readonly total_power: string;
  readonly own_vote?: boolean;
}

type Row = Omit<ForkReading, 'votes'> & { readonly id: string; readonly votes: StoredVotes | null };

/** Last heartbeats are read for this many nodes, validators first. Each node sees the votes of the whole chain. */
const READ_NODES = 200;
/** Of a node that has not reported its components. */
const NO_POSITION: ForkPosition = { height: null, heightGrewAt: null, down: false, notice: null, swappedBefore: false };
/** A heartbeat that arrives right after a swap may have been collected before it. */
const IS_BACK_ON_OLD = sql<boolean | null>`(rn.status in ('validating', 'succeeded')
  and c.running_checksum = rn.previous_installed_checksum and c.running_checksum <> rn.running_checksum
  and n.last_heartbeat_at > rn.phase_changed_at + interval '10 seconds')`;

/** A node's facts, and what is only shown. */
export interface ForkNodeRow extends ForkNodeFacts {
  readonly type: string;
  readonly version: string | null;
  /** Why it was skipped, or the error of its staging or upgrade. */
  readonly detail: string | null;
}

export interface LoadedFork extends ForkState<ForkNodeRow> {
  readonly fork: Fork;
  /** False if neither the rollout nor a node names a fork. The nodes are then judged as if its height were one. */
  readonly isFork: boolean;
}

/** Where a rollout's fork stands, with each node's `ForkReady` condition. Whatever reports on readiness starts here. */
export async function loadFork(
  db: Db,
  chains: ChainLimits,
  rollout: RolloutRow,
  { chain, fleet }: Pick<RolloutSnapshot, 'chain' | 'fleet'>,
  now: Date,
): Promise<LoadedFork> {
  const nodes = await loadForkNodes(db, chains, rollout, fleet, now);
  const notices = nodes.flatMap(({ position }) => position.notice ?? []);
  const named = forkOf(rollout, notices);
  const fork = named ?? { height: rollout.start_at_height ?? Number.POSITIVE_INFINITY, plan: null };
  const unarmed = rollout.stage ? 'staged' : 'waiting';
  const goal = rollout.activation === 'rollout' ? unarmed : 'armed';
  const isReconnecting = now.getTime() < (await silenceCountsFrom(db, now));
  return { ...evaluateFork({ fork, goal, chain, nodes, isReconnecting }, now.getTime()), fork, isFork: named !== null };
}

/** Every node of the rollout's chain that needs an upgrade at its height, whichever client it runs. */
async function loadForkNodes(
  db: Db,
  chains: ChainLimits,
  rollout: RolloutRow,
  fleet: RolloutSnapshot['fleet'],
  now: Date,
): Promise<ForkNodeRow[]> {
  const nodes = await loadNodesOfClient(db, chains, rollout, fleet, now);
  const strangers = await loadNodesOfOtherClients(db, rollout, now);
  if (strangers.length === 0) return nodes;
  const covered = new Map<string, ForkNodeRow>();
  for (const other of await loadOtherClientsRollouts(db, rollout)) {
    const note = `Its rollout is ${other.id}.`;
    for (const node of await loadNodesOfClient(db, chains, other, new Map(), now))
      covered.set(node.id, { ...node, detail: node.detail === null ? note : `${node.detail} ${note}` });
  }
  // A node without a height, such as a remote signer, does not follow the chain. One beyond the fork needed nothing.
  const fork = { height: rollout.start_at_height ?? 0 };
  const willHalt = ({ position: { height } }: ForkNodeRow): boolean => height !== null && !isBeyondFork(height, fork);
  return [...nodes, ...strangers.flatMap((node) => covered.get(node.id) ?? (willHalt(node) ? node : []))];
}

/** For each other client, its newest rollout for the same height. */
function loadOtherClientsRollouts(db: Db, rollout: RolloutRow): Promise<RolloutRow[]> {
  return db
    .selectFrom('rollouts')
    .selectAll()
    .distinctOn('binary_name')
    .where('chain_profile_id', '=', rollout.chain_profile_id)
    .where('binary_name', '<>', rollout.binary_name)
    .where('start_at_height', '=', rollout.start_at_height)
    .where('direction', '=', 'upgrade')
    .where('status', '<>', 'canceled')
    .orderBy('binary_name')
    .orderBy('created_at', 'desc')
    .execute();
}

/** The chain's nodes that lack the rollout's component, as they stand if no rollout covers them. */
async function loadNodesOfOtherClients(db: Db, rollout: RolloutRow, now: Date): Promise<ForkNodeRow[]> {
  const rows = await selectChainNodes(db, rollout)
    .innerJoin('node_components as c', 'c.node_id', 'n.id')
    .select(['n.id', 'n.name', 'n.node_type', 'n.height', 'n.height_grew_at', 'n.last_heartbeat_at'])
    .select(sql<string | null>`n.voting_power::text`.as('power'))
    .select(
      sql<string>`string_agg(c.binary_name, ' and ' order by c.binary_name)
        filter (where c.binary_name <> ${AGENT_BINARY_NAME})`.as('clients'),
    )
    .where(
      sql<boolean>`not exists (select from node_components where node_id = n.id and binary_name = ${rollout.binary_name})`,
    )
    .groupBy('n.id')
    .execute();
  return rows.map((row) => ({
    id: row.id,
    name: row.name,
    type: row.node_type,
    version: null,
    status: null,
    stageState: null,
    votingPower: row.power === null ? null : BigInt(row.power),
    online: isOnline(row.last_heartbeat_at, now),
    position: { ...NO_POSITION, height: row.height, heightGrewAt: row.height_grew_at?.getTime() ?? null },
    reading: null,
    detail: `It runs ${row.clients}, which needs its own upgrade for this height: hoodctl upgrade with --component.`,
  }));
}

/** The nodes that need the rollout's binary, validators first. */
async function loadNodesOfClient(
  db: Db,
  chains: ChainLimits,
  rollout: RolloutRow,
  fleet: RolloutSnapshot['fleet'],
  now: Date,
): Promise<ForkNodeRow[]> {
  const rows = await selectNodes(db, rollout, now).execute();
  const ids = rows.map(({ id }) => id);
  // The snapshot of a rollout that stages already has the positions of its own nodes.
  const missing = ids.filter((id) => fleet.get(id)?.fork === undefined);
  const positions = missing.length === 0 ? null : await loadForkPositions(db, rollout, missing);
  const readings = await loadForkReadings(db, rollout.binary_name, ids.slice(0, READ_NODES));
  const future = new Set(rollout.targets_resolved_at === null ? await targetNodeIds(db, rollout) : []);
  const rivals = await loadRivals(db, rollout);
  const armedWith = new Map(rivals.flatMap(({ armed, target_version }) => armed.map((id) => [id, target_version])));
  const armedBefore = new Set(rivals.flatMap(({ armed_before }) => armed_before));
  const unwell = await loadUnwell(db, now, sql`n.chain_profile_id = ${rollout.chain_profile_id}`);
  const restarts = await loadOpenRestarts(db, rollout.chain_profile_id, now);
  const releases = [rollout, ...rivals];
  // The recorded version follows a swap only with its result, but the checksum does at once.
  const versionOf = new Map<string | null, string>(
    releases.flatMap((one) =>
      fieldsOf(targetArtifacts(one)).map(({ artifact }) => [artifact.checksum, one.target_version]),
    ),
  );
  const versions = [...new Set(rows.flatMap(({ version }) => version ?? []))];
  const { target_version: target } = rollout;
  const scheme = await chains.versionScheme?.(rollout.chain_profile_id, rollout.binary_name);
  const targetVersions = versions.filter((version) => {
    const order = version === target ? 0 : (compareBaseVersions(version, target, scheme) ?? -1);
    if (rivals.some(({ target_version }) => isSameVersion(target_version, version, scheme))) return true;
    return order === 0 || (order > 0 && rollout.ended_at !== null); // by then, a node may have gone on to a later one
  });
  return rows.map((row) => ({
    id: row.id,
    name: row.name,
    type: row.node_type,
    version: row.is_back_on_old ? row.previous_version : (versionOf.get(row.running_checksum) ?? row.version),
    status: row.status ?? (future.has(row.id) ? 'pending' : null),
    statusReason: row.status_reason,
    stageState: row.stage_state,
    stageGoal: row.stage_goal,
    stageError: row.stage_error,
    stageErrorPermanent: row.stage_error_permanent === true,
    stageChangedAt: row.stage_changed_ms,
    wasArmed: row.was_armed || armedBefore.has(row.id),
    isRestarting: restarts.some(({ nodeId, status }) => nodeId === row.id && status !== 'failed'),
    rolloutStatus: rollout.status,
    isHeld: row.held || (row.pin !== null && !isSameVersion(row.pin, target, scheme)),
    isBusy: row.maintenance_owner !== null && row.maintenance_owner !== rollout.id,
    armedWith: armedWith.get(row.id) ?? null,
    votingPower: row.power === null ? null : BigInt(row.power),
    isStandby: row.is_standby,
    isSyncing: isSyncing(unwell.get(row.id)?.conditions),
    isCrashing: unwell.get(row.id)?.conditions.Running.reason?.code === 'crash_looping',
    isUnreadable: unwell.get(row.id)?.conditions.Running.reason?.code === 'runtime_unreadable',
    isNotSigning: row.signing_status === 'not_signing',
    isBackOnOld: row.is_back_on_old === true,
    hasNewFiles: row.has_new_files === true,
    runsTarget: versionOf.has(row.running_checksum) || targetVersions.includes(row.version ?? ''),
    online: isOnline(row.seen_ms === null ? null : new Date(row.seen_ms), now),
    position: fleet.get(row.id)?.fork ?? positions?.get(row.id) ?? NO_POSITION,
    reading: readings.get(row.id) ?? null,
    detail:
      row.status === 'skipped'
        ? (storedReason(row.status_reason, row.status_reason_params)?.sentence.replaceAll(row.id, row.name) ?? null)
        : (row.error_message ?? row.stage_error),
  }));
}

/** Other rollouts for the same fork, such as a hotfix and the release that it replaces, with the nodes they have armed. */
function loadRivals(db: Db, rollout: RolloutRow) {
  return db
    .selectFrom('rollouts as r')
    .selectAll('r')
    .select(
      sql<string[]>`array(select node_id::text from rollout_nodes
        where rollout_id = r.id and status = 'pending' and stage_state = 'armed')`.as('armed'),
    )
    .select(
      sql<string[]>`array(select node_id::text from rollout_nodes where rollout_id = r.id and was_armed)`.as(
        'armed_before',
      ),
    )
    .where('r.chain_profile_id', '=', rollout.chain_profile_id)
    .where('r.binary_name', '=', rollout.binary_name)
    .where('r.start_at_height', '=', rollout.start_at_height)
    .where('r.id', '<>', rollout.id)
    .where('r.direction', '=', 'upgrade')
    .where('r.status', 'not in', ['canceled', 'failed'])
    .execute();
}

/** Validators first. A node that syncs from genesis months later does not bring the fork back. */
function selectChainNodes(db: Db, { chain_profile_id: chain, ended_at: endedAt }: RolloutRow) {
  const nodes = db
    .selectFrom('nodes as n')
    .where('n.chain_profile_id', '=', chain)
    .where('n.removed_at', 'is', null)
    .where('n.state', 'not in', ['terminating', 'terminated'])
    .orderBy('n.voting_power', (order) => order.desc().nullsLast())
    .orderBy('n.name');
  return endedAt === null ? nodes : nodes.where('n.created_at', '<=', endedAt);
}

function selectNodes(db: Db, rollout: RolloutRow, now: Date) {
  const { binary_name: binary } = rollout;
  return (
    selectChainNodes(db, rollout)
      .leftJoin('node_components as c', (join) => join.onRef('c.node_id', '=', 'n.id').on('c.binary_name', '=', binary))
      .leftJoin('node_config_state as s', (join) =>
        join.onRef('s.node_id', '=', 'n.id').on('s.binary_name', '=', binary),
      )
      .leftJoin('rollout_nodes as rn', (join) =>
        join.onRef('rn.node_id', '=', 'n.id').on('rn.rollout_id', '=', rollout.id),
      )
      .select(['n.id', 'n.name', 'n.node_type', HEARTBEAT_MS.as('seen_ms'), 'c.running_checksum'])
      .select(['rn.status', 'rn.status_reason', 'rn.status_reason_params', 'rn.error_message', 'rn.was_armed'])
      .select(['n.maintenance_owner', 'rn.stage_state', 'rn.stage_goal', 'rn.stage_error', 'rn.stage_error_permanent'])
      .select(sql<number | null>`date_part('epoch', rn.stage_changed_at) * 1000`.as('stage_changed_ms'))
      .select(sql<boolean | null>`c.installed_checksum <> rn.previous_installed_checksum`.as('has_new_files'))
      .select(['rn.previous_version', IS_BACK_ON_OLD.as('is_back_on_old'), IS_STANDBY.as('is_standby')])
      .select(sql<string | null>`n.signing ->> 'status'`.as('signing_status'))
      .select(sql<string | null>`n.voting_power::text`.as('power'))
      .select(sql<string | null>`coalesce(s.binary_version, c.reported_version)`.as('version'))
      .select(
        sql<boolean>`n.id in (select node_id from node_holds where coalesce(expires_at > ${now}, true)
          and kind = 'hold')`.as('held'),
      )
      .select(
        sql<string | null>`(select version from node_holds where node_id = n.id and kind = 'pin'
          and binary_name = ${binary} and coalesce(expires_at > ${now}, true))`.as('pin'),
      )
      // A node that has reported no component yet may well run this one.
      .where(sql<boolean>`(c.node_id is not null or not exists (select 1 from node_components where node_id = n.id))`)
  );
}

/** By node id: what the last heartbeat says about one component. Nodes without a heartbeat are absent. */
async function loadForkReadings(
  db: Db,
  binaryName: string,
  nodeIds: readonly string[],
): Promise<Map<string, ForkReading>> {
  const { rows } = await sql<Row>`
    select n.id, coalesce(part ->> 'metrics_error', '') = '' as answers, ${PEERS_OF_PART} as peers,
           part -> 'consensus_votes' as votes, (part ->> 'reference_height')::float8 as "referenceHeight"
      from unnest(${[...nodeIds]}::uuid[]) as n(id),
           lateral (select components from node_heartbeats where node_id = n.id order by received_at desc limit 1) h,
           jsonb_array_elements(h.components) as part
     where part ->> 'binary_name' = ${binaryName}`.execute(db);
  return new Map(rows.map(({ id, votes, ...reading }) => [id, { ...reading, votes: votes && roundOf(votes) }]));
}

function roundOf(votes: StoredVotes): ForkReading['votes'] {
  const [votedPower, totalPower] = [BigInt(votes.voted_power), BigInt(votes.total_power)];
  if (totalPower === 0n || votedPower > totalPower) return null;
  return { height: Number(votes.height), round: votes.round, votedPower, totalPower, ownVote: votes.own_vote ?? null };
}
