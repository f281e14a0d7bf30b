import { toJson } from '@bufbuild/protobuf';
import { type ComponentReport, ComponentReportSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { STALL_TOLERANCE_MS } from '@hoodcloud/domain/health/baseline';
import { blockIntervalAfter } from '@hoodcloud/domain/health/block-rate';
import { advanceChainHeight, isStalled } from '@hoodcloud/domain/health/chain-height';
import { isStalledBehindReference } from '@hoodcloud/domain/health/reference-height';
import { sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import { storableJson } from '../db/storable-json.ts';
import { type Evaluation, UNJUDGED } from './chain-evaluator.ts';
import type { ChainEvaluators, KnownChain } from './chain-evaluators.ts';
import { upsertComponents } from './component-store.ts';
import {
  type ChainPace,
  lockChainHeights,
  lockNodesOfSessions,
  type NodeRow,
  writeChainHeights,
  writeNodes,
} from './heartbeat-rows.ts';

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
    const judged = current.map((heartbeat) => evaluateOne(heartbeat, nodes, chains, heights));
    await insertHeartbeats(tx, judged);
    await upsertComponents(
      tx,
      judged.map((heartbeat) => ({ ...heartbeat, healthErrors: errorsOf(heartbeat) })),
    );
    await writeNodes(tx, [...nodes.values()]);
    await writeChainHeights(tx, heights);
    if ([...nodes.values()].some((node) => node.inMaintenance)) {
      await sql`select pg_notify(${READINGS_CHANNEL}, '')`.execute(tx);
    }
    return new Set(nodes.keys());
  });
}

type EvaluatedHeartbeat = ReceivedHeartbeat & { readonly evaluation: Evaluation };

/** Evaluates one heartbeat and updates the heights of the node and its chain. */
function evaluateOne(
  heartbeat: ReceivedHeartbeat,
  nodes: ReadonlyMap<string, NodeRow>,
  chains: ReadonlyMap<string, KnownChain | null>,
  heights: Map<string, ChainPace>,
): EvaluatedHeartbeat {
  const node = nodes.get(heartbeat.sessionId);
  if (!node) throw new Error(`session ${heartbeat.sessionId} is not among the locked sessions`);
  const chain = chains.get(node.chainProfileId) ?? null;
  const seen = chain?.evaluate.evaluate(heartbeat.components) ?? UNJUDGED;
  node.applyHeight(seen.height);
  node.power = chain?.evaluate.power(heartbeat.components) ?? node.power;
  const before = heights.get(node.chainProfileId) ?? { bestHeight: null, grewAt: null, blockIntervalMs: null };
  const grown = advanceChainHeight(before, [{ height: seen.height, receivedAt: node.now }]);
  heights.set(node.chainProfileId, {
    ...grown,
    blockIntervalMs: blockIntervalAfter(before.blockIntervalMs, before, grown),
  });
  const facts = {
    chainProfileId: node.chainProfileId,
    bestHeight: grown.bestHeight,
    heightGrewAt: grown.grewAt,
    maxBlockIntervalMs: maxBlockIntervalMs(chain),
  };
  const tolerance = Math.max(STALL_TOLERANCE_MS, facts.maxBlockIntervalMs ?? 0);
  const own = { height: node.height, grewAt: node.heightGrewAt };
  const stalled =
    isStalled(own, facts, node.now, tolerance) || isStalledBehindReference(own, seen.behind ?? 0, node.now, tolerance);
  const evaluation: Evaluation = stalled ? asStalled(seen) : seen;
  node.applyEvaluation(evaluation, heartbeat.clockSkewMs);
  return { ...heartbeat, evaluation };
}

/** The node's height is that of the components that report it. */
function asStalled(seen: Evaluation): Evaluation {
  const components = seen.components?.map((one) =>
    one.height === seen.height ? { ...one, sync_status: 'stalled' as const } : one,
  );
  return { ...seen, sync_status: 'stalled', ...(components && { components }) };
}

function errorsOf({ components, evaluation }: EvaluatedHeartbeat): Map<string, string> {
  const each =
    evaluation.components ?? components.map(({ binaryName }) => ({ ...evaluation, binary_name: binaryName }));
  return new Map(each.map(({ binary_name, error = '' }) => [binary_name, error]));
}

/** The longest normal time between blocks in milliseconds; null when the profile does not set it. */
export function maxBlockIntervalMs(chain: KnownChain | null): number | null {
  const seconds = chain?.health.max_block_interval_seconds;
  return seconds === undefined ? null : seconds * 1000;
}

async function insertHeartbeats(tx: Db, judged: readonly EvaluatedHeartbeat[]): Promise<void> {
  const rows = judged.map(({ nodeId, sessionId, components, evaluation }) => ({
    node_id: nodeId,
    session_id: sessionId,
    components: components.map((component) =>
      toJson(ComponentReportSchema, component, { useProtoFieldName: true, alwaysEmitImplicit: true }),
    ),
    judged: evaluation,
  }));
  await sql`
    insert into node_heartbeats (node_id, session_id, components, judged)
    select h.node_id, h.session_id, h.components, h.judged
      from jsonb_to_recordset(${storableJson(rows)}::jsonb)
           as h(node_id uuid, session_id uuid, components jsonb, judged jsonb)`.execute(tx);
}
