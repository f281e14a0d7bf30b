import { isCrashLooping } from '@hoodcloud/domain/health/crash-loop';
import { evaluateNodeState, type NodeHealthFacts } from '@hoodcloud/domain/node/node-health';
import { isRecovering } from '@hoodcloud/domain/node/silence';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import type { NodeState } from '@hoodcloud/domain/state/node-state';
import type { Database } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { endSessions } from '../nodes/agent-session-store.ts';
import { OFFLINE_AFTER_MS, silenceCountsFrom } from '../nodes/liveness.ts';
import { transitionNode } from '../nodes/node-transition.ts';
import type { ChainEvaluators } from './chain-evaluators.ts';
import { rewindRestartedChains } from './chain-restart.ts';
import { ChangedNodes, type EvaluatedNode } from './changed-nodes.ts';

const ACTOR = 'system:heartbeat-evaluator';
/** How many consecutive heartbeats must show a problem before the node's state changes. */
const CONSECUTIVE = 2;

/** A problem that has not yet been seen in enough heartbeats. */
interface Suspicion {
  readonly heartbeatAt: number | null;
  readonly times: number;
}

/**
 * Derives each node's state from its heartbeats or their absence. Nodes in maintenance are exempt because the rollout
 * controls their state (spec "Maintenance State Exemption").
 */
export function heartbeatEvaluator({ db, log }: Services, evaluators: ChainEvaluators): Reconciler {
  const suspicions = new Map<string, Suspicion>();
  const changedNodes = new ChangedNodes(db);
  return {
    name: 'heartbeat-evaluator',
    intervalMs: 2_000,
    run: async (now) => {
      let changed = 0;
      const nodes = await changedNodes.next(now);
      const recovering = isRecovering(await silenceCountsFrom(db, now), now.getTime());
      const silent = nodes.flatMap(({ silentSessionId }) => silentSessionId ?? []);
      if (silent.length > 0 && !recovering) await endSessions(db, silent, 'heartbeat_timeout');
      for (const node of nodes) {
        const facts = factsOf(node, now, (await evaluators.of(node.chainProfileId)) !== null);
        const next = evaluateNodeState(facts);
        const offline = isOffline(facts);
        // Keep the state until the node reports again or has had time to; `ChangedNodes` keeps returning it.
        if (offline && recovering) continue;
        if (!isCertain(suspicions, node, next, offline)) continue;
        if (await move(db, node, next, offline)) changed += 1;
      }
      if (!recovering) changed += await rewindRestartedChains(db, evaluators, log, now);
      return changed;
    },
  };
}

function factsOf(node: EvaluatedNode, now: Date, judged: boolean): NodeHealthFacts {
  return {
    state: node.state,
    now: now.getTime(),
    lastHeartbeatAt: node.lastHeartbeatAt,
    offlineAfterMs: OFFLINE_AFTER_MS,
    running: node.running,
    chainHalted: node.isAtHead,
    crashLooping: node.restartTimes.some((times) => isCrashLooping(times, now.getTime())),
    applicationHealth: node.applicationHealth,
    syncStatus: node.syncStatus,
    checksApplication: judged,
    checksSync: judged,
  };
}

function isOffline({ lastHeartbeatAt, now, offlineAfterMs }: NodeHealthFacts): boolean {
  return lastHeartbeatAt !== null && now - lastHeartbeatAt > offlineAfterMs;
}

/**
 * Whether to apply the change now. Problems must show in consecutive heartbeats. Recovery applies immediately, and so
 * does going offline, which has its own timeout.
 */
function isCertain(
  suspicions: Map<string, Suspicion>,
  node: EvaluatedNode,
  next: NodeState,
  offline: boolean,
): boolean {
  if (next === node.state) {
    suspicions.delete(node.id);
    return false;
  }
  const trouble = next === 'degraded' || next === 'down' || (node.state === 'healthy' && next === 'syncing');
  if (!trouble || offline) {
    suspicions.delete(node.id);
    return true;
  }
  const before = suspicions.get(node.id);
  // Different problems add up: a crashing node is down in one heartbeat and starting in the next.
  if (before?.heartbeatAt === node.lastHeartbeatAt) return false; // the same heartbeat seen twice proves nothing
  const times = (before?.times ?? 0) + 1;
  suspicions.set(node.id, { heartbeatAt: node.lastHeartbeatAt, times });
  if (times < CONSECUTIVE) return false;
  suspicions.delete(node.id);
  return true;
}

function move(db: Database, node: EvaluatedNode, next: NodeState, offline: boolean): Promise<boolean> {
  const change = { nodeId: node.id, from: node.state, to: next, reason: reasonsFor(node, next, offline), actor: ACTOR };
  return db.transaction().execute((tx) => transitionNode(tx, change));
}

function reasonsFor(node: EvaluatedNode, next: NodeState, offline: boolean): Reason {
  if (offline) {
    const since = node.lastHeartbeatAt === null ? 'its join' : new Date(node.lastHeartbeatAt).toISOString();
    return reason('agent_offline', { node: node.name, since });
  }
  if (next === 'down') return reason(node.running ? 'crash_looping' : 'component_not_running', { node: node.name });
  return reason('health_observed', {
    application_health: node.applicationHealth,
    sync_status: node.syncStatus,
  });
}
