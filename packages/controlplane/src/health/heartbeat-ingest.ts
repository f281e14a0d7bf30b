import { toJson } from '@bufbuild/protobuf';
import { type ComponentReport, ComponentReportSchema } from '@hoodcloud/contracts/wire/agent-v1';
import {
  advanceChainHeight,
  blockRateAfter,
  isStalled,
  type NodeHeight,
  standsStill,
} from '@hoodcloud/domain/health/chain-height';
import { isStalledBehindReference } from '@hoodcloud/domain/health/height-progress';
import { agreedHeight } from '@hoodcloud/domain/health/height-witnesses';
import { isLagging, lagByAge, lagOf } from '@hoodcloud/domain/health/lag';
import { STALL_TOLERANCE_MS } from '@hoodcloud/domain/health/pace';
import { isSigningFault } from '@hoodcloud/domain/signing/signing-status';
import { sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import { storableJson } from '../db/storable-json.ts';
import { type Evaluation, UNJUDGED } from './chain-evaluator.ts';
import type { ChainEvaluators, KnownChain } from './chain-evaluators.ts';
import { type ComponentHealth, upsertComponents } from './component-store.ts';
import {
  type ChainPace,
  lockChainHeights,
  lockNodesOfSessions,
  type NodeRow,
  writeChainHeights,
  writeNodes,
} from './heartbeat-rows.ts';
import { loadWitnesses } from './load-witnesses.ts';
import { votingOf } from './reported-power.ts';
import { signingOf } from './reported-signing.ts';

/** A heartbeat as a gateway received it. */
export interface ReceivedHeartbeat {
  readonly nodeId: string;
  readonly sessionId: string;
  readonly components: readonly ComponentReport[];
  /** The agent's clock minus the control plane's on receipt, in milliseconds. For display only. */
  readonly clockSkewMs: number | null;
}

/** Notified when heartbeats of nodes in maintenance are stored, since they may complete a health check. */
export const READINGS_CHANNEL = 'proof_readings';

/**
 * Stores heartbeats, evaluates them with their chains' expressions, and updates nodes and chain heights. It uses one
 * transaction and a fixed number of statements for any batch size. Only a node's current session counts, and all times
 * come from the database clock.
 * @returns ids of the sessions that are still open
 */
export async function storeHeartbeats(
  db: Database,
  evaluators: ChainEvaluators,
  batch: readonly ReceivedHeartbeat[],
): Promise<Set<string>> {
  return db.transaction().execute(async (tx) => {
    const nodes = await lockNodesOfSessions(tx, [...new Set(batch.map((heartbeat) => heartbeat.sessionId))]);
    const current = batch.filter((heartbeat) => nodes.has(heartbeat.sessionId));
    if (current.length === 0) return new Set();
    const chainIds = [...new Set([...nodes.values()].map((node) => node.chainProfileId))].sort();
    const chains = new Map<string, KnownChain | null>();
    for (const id of chainIds) chains.set(id, await evaluators.of(id));
    const heights = await lockChainHeights(tx, chainIds);
    const read = current.map((heartbeat) => readOne(heartbeat, nodes, chains));
    await advanceHeights(tx, [...nodes.values()], chains, heights);
    const judged = read.map((one) => judgeOne(one, chains, heights));
    await insertHeartbeats(tx, judged);
    await upsertComponents(
      tx,
      judged.map((heartbeat) => ({ ...heartbeat, healths: componentHealths(heartbeat) })),
    );
    await writeNodes(tx, [...nodes.values()]);
    await writeChainHeights(tx, heights);
    if ([...nodes.values()].some((node) => node.inMaintenance)) {
      await sql`select pg_notify(${READINGS_CHANNEL}, '')`.execute(tx);
    }
    return new Set(nodes.keys());
  });
}

type EvaluatedHeartbeat = ReceivedHeartbeat & { readonly evaluation: Evaluation; readonly lag: number | null };

type Chains = ReadonlyMap<string, KnownChain | null>;

/** A heartbeat before it is compared with its chain. */
interface ReadHeartbeat {
  readonly heartbeat: ReceivedHeartbeat;
  readonly node: NodeRow;
  readonly seen: Evaluation;
  readonly own: NodeHeight;
}

/** Two heartbeats without a block. A validator cannot wait for the longest normal pause, because it may be jailed by then. */
const CUT_OFF_MS = 15_000;

const NO_HEIGHT: ChainPace = { bestHeight: null, grewAt: null, blockIntervalMs: null, blocksMeasured: null };

/** Evaluates one heartbeat and applies it to its node. */
function readOne(heartbeat: ReceivedHeartbeat, nodes: ReadonlyMap<string, NodeRow>, chains: Chains): ReadHeartbeat {
  const node = nodes.get(heartbeat.sessionId);
  if (!node) throw new Error(`session ${heartbeat.sessionId} is not among the locked sessions`);
  const chain = chains.get(node.chainProfileId) ?? null;
  const seen = chain?.evaluate.evaluate(heartbeat.components) ?? UNJUDGED;
  node.applyHeight(seen.height);
  node.applyReference(referenceHeightOf(heartbeat, seen));
  node.applyEvaluation(seen, heartbeat.clockSkewMs);
  node.power = chain?.evaluate.power(heartbeat.components) ?? node.power;
  node.voting = votingOf(heartbeat.components, node.now) ?? node.voting;
  return { heartbeat, node, seen, own: { height: node.height, grewAt: node.heightGrewAt } };
}

/** Only that of the component that gives the node its height: another may count slots instead of blocks. */
function referenceHeightOf({ components }: ReceivedHeartbeat, seen: Evaluation): number | null {
  const { referenceHeight } =
    components.find(({ referenceHeight }, index) => {
      return referenceHeight && seen.height !== null && (seen.components?.[index] ?? seen).height === seen.height;
    }) ?? {};
  return referenceHeight ? Math.min(Number(referenceHeight), Number.MAX_SAFE_INTEGER) : null;
}

/** Asks the other nodes of each chain for which this batch reports something above its height. */
async function advanceHeights(
  tx: Db,
  nodes: readonly NodeRow[],
  chains: Chains,
  heights: Map<string, ChainPace>,
): Promise<void> {
  const ahead = nodes.filter(({ chainProfileId, height, reference }) => {
    return (
      height !== null && Math.max(height, reference?.height ?? 0) > (heights.get(chainProfileId)?.bestHeight ?? -1)
    );
  });
  const now = ahead[0]?.now;
  if (now === undefined) return;
  const witnesses = await loadWitnesses(tx, [...new Set(ahead.map((node) => node.chainProfileId))], new Date(now));
  for (const { id, chainProfileId, witness } of nodes) {
    const ofChain = witnesses.get(chainProfileId);
    if (witness) ofChain?.set(id, { ...ofChain.get(id), ...witness });
  }
  for (const [chain, ofChain] of witnesses) {
    const before = heights.get(chain) ?? NO_HEIGHT;
    const clock = {
      now,
      blockIntervalMs: before.blockIntervalMs,
      maxBlockIntervalMs: maxBlockIntervalMs(chains.get(chain) ?? null),
    };
    const agreed = agreedHeight([...ofChain.values()], clock);
    if (agreed === null) continue;
    const grown = advanceChainHeight(before, agreed.height, now);
    if (grown === before) continue;
    heights.set(chain, { ...grown, ...blockRateAfter(before, grown), isConfirmed: agreed.isConfirmed });
  }
}

/** Adds whether the node is stalled and whether it signs. */
function judgeOne(
  { heartbeat, node, seen, own }: ReadHeartbeat,
  chains: Chains,
  heights: ReadonlyMap<string, ChainPace>,
): EvaluatedHeartbeat {
  const { bestHeight, grewAt, blockIntervalMs } = heights.get(node.chainProfileId) ?? NO_HEIGHT;
  const chain = chains.get(node.chainProfileId) ?? null;
  const facts = {
    chainProfileId: node.chainProfileId,
    bestHeight,
    heightGrewAt: grewAt,
    maxBlockIntervalMs: maxBlockIntervalMs(chain),
  };
  const tolerance = Math.max(STALL_TOLERANCE_MS, facts.maxBlockIntervalMs ?? 0);
  const stalled =
    isStalled(own, facts, node.now, tolerance) || isStalledBehindReference(own, seen.behind ?? 0, node.now, tolerance);
  const evaluation: Evaluation = stalled ? asStalled(seen) : seen;
  const isStuck = stalled || standsStill(own, facts.maxBlockIntervalMs && tolerance, node.now);
  const isCutOff = seen.height !== null && standsStill(own, CUT_OFF_MS, node.now);
  const leftBehind = isCutOff ? Math.max((bestHeight ?? 0) - (own.height ?? 0), seen.behind ?? 0) : 0;
  // However much lag its profile allows, the signatures that a node sees so far behind are not current.
  const isFarBehind = isLagging(lagOf(seen, bestHeight) ?? 0, blockIntervalMs);
  const signing = signingOf(heartbeat.components, seen, { isStuck, leftBehind, isFarBehind, previous: node.signing });
  node.signing = signing;
  const delayMs = Math.max(0, ...heartbeat.components.map((one) => 1000 * (one.signing?.headDelaySeconds ?? 0)));
  const behind = Math.max(seen.behind ?? 0, lagByAge(delayMs, node.now - (own.grewAt ?? 0), blockIntervalMs));
  const maxLag = chain?.health.reference?.max_lag_blocks;
  const lagging =
    seen.sync_status === 'synced' && isLagging(lagOf({ ...seen, behind }, bestHeight) ?? 0, blockIntervalMs, maxLag);
  const judged = {
    ...evaluation,
    ...(signing && { signing }),
    ...(lagging && { lagging, behind }),
    ...(delayMs > 0 && { head_delay_ms: delayMs }),
  };
  // Only a reference that still answers can show that the whole chain has halted at the node's height.
  const isAtHead = (node.reference?.height ?? -2) >= (own.height ?? 0) - 1 && seen.error === undefined;
  node.applyEvaluation(asShown(judged, isStuck && !isAtHead), heartbeat.clockSkewMs);
  return { ...heartbeat, evaluation: judged, lag: lagOf(node.evaluation ?? judged, bestHeight) };
}

/** The fleet also shows lost signing, lag and a halt. Health checks have their own rules for them, and read the heartbeat. */
function asShown(evaluation: Evaluation, isStuck: boolean): Evaluation {
  const { application_health: health, sync_status: sync, signing, lagging } = evaluation;
  const ifSynced = isStuck ? 'stalled' : lagging ? 'syncing' : sync;
  return {
    ...evaluation,
    application_health: health === 'ok' && isSigningFault(signing?.status) ? 'degraded' : health,
    sync_status: sync === 'synced' ? ifSynced : sync,
  };
}

/** The node's height is that of the components that report it. */
function asStalled(seen: Evaluation): Evaluation {
  const components = seen.components?.map((one) =>
    one.height === seen.height ? { ...one, sync_status: 'stalled' as const } : one,
  );
  return { ...seen, sync_status: 'stalled', ...(components && { components }) };
}

function componentHealths({ components, evaluation }: EvaluatedHeartbeat): Map<string, ComponentHealth> {
  const each =
    evaluation.components ?? components.map(({ binaryName }) => ({ ...evaluation, binary_name: binaryName }));
  return new Map(
    each.map(({ binary_name, application_health: health, error = '', unprobed }) => [
      binary_name,
      unprobed && health !== 'critical' ? { health: 'unknown', error: unprobed } : { health, error },
    ]),
  );
}

/** The longest normal time between blocks in milliseconds; null when the profile does not set it. */
export function maxBlockIntervalMs(chain: KnownChain | null): number | null {
  const seconds = chain?.health.max_block_interval_seconds;
  return seconds === undefined ? null : seconds * 1000;
}

async function insertHeartbeats(tx: Db, judged: readonly EvaluatedHeartbeat[]): Promise<void> {
  const rows = judged.map(({ nodeId, sessionId, components, evaluation, lag }) => ({
    node_id: nodeId,
    session_id: sessionId,
    // Only the latest fork schedule matters, and the component's row has that. Signing is in `judged`.
    components: components.map(({ forkSchedule: _latest, signing: _judged, ...component }) =>
      toJson(ComponentReportSchema, component, { useProtoFieldName: true, alwaysEmitImplicit: true }),
    ),
    judged: evaluation,
    lag,
  }));
  await sql`
    insert into node_heartbeats (node_id, session_id, components, judged, lag)
    select h.node_id, h.session_id, h.components, h.judged, h.lag
      from jsonb_to_recordset(${storableJson(rows)}::jsonb)
           as h(node_id uuid, session_id uuid, components jsonb, judged jsonb, lag bigint)`.execute(tx);
}
