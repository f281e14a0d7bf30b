import { isCrashLooping } from '@hoodcloud/domain/health/crash-loop';
import { judgeNodeState, type NodeHealthFacts } from '@hoodcloud/domain/node-health';
import type { NodeState } from '@hoodcloud/domain/node-state';
import { type Reason, reason } from '@hoodcloud/domain/reasons';
import { isRecovering } from '@hoodcloud/domain/silence';
import type { Database } from '../db/database.ts';
import type { Reconciler, Services } from '../feature.ts';
import { endSessions } from '../gateway/agent-session-store.ts';
import { OFFLINE_AFTER_MS, silenceCountsFrom } from '../nodes/liveness.ts';
import { transitionNode } from '../nodes/node-transition.ts';
import type { ChainJudges } from './chain-judges.ts';
import { rewindRestartedChains } from './chain-restart.ts';
import { ChangedNodes, type EvaluatedNode } from './changed-nodes.ts';

const ACTOR = 'system:heartbeat-evaluator';
/** So many heartbeats in a row must show trouble before a node's state says so. */
const CONSECUTIVE = 2;

/** Trouble that was seen but not often enough yet. */
interface Suspicion {
  readonly heartbeatAt: number | null;
  readonly times: number;
}

/**
 * Says what each node's heartbeats, or their absence, make of its state. Nodes in maintenance are left alone (spec
 * "Maintenance State Exemption"): there the rollout decides.
 */
export function heartbeatEvaluator({ db, log }: Services, judges: ChainJudges): Reconciler {
  const suspicions = new Map<string, Suspicion>();
  const changedNodes = new ChangedNodes(db);
  return {
    name: 'heartbeat-evaluator',
    intervalMs: 2_000,
    wokenBy: null,
    runs: 'leader',
    run: async (now) => {
      let changed = 0;
      const nodes = await changedNodes.next(now);
      const recovering = isRecovering(await silenceCountsFrom(db, now), now.getTime());
      const silent = nodes.flatMap(({ silentSessionId }) => silentSessionId ?? []);
      if (silent.length > 0 && !recovering) await endSessions(db, silent, 'heartbeat_timeout');
      for (const node of nodes) {
        const facts = factsOf(node, now, (await judges.of(node.chainProfileId)) !== null);
        const next = judgeNodeState(facts);
        const offline = isOffline(facts);
        // The node keeps its state until it reports again or has had the time to; `ChangedNodes` offers it until then.
        if (offline && recovering) continue;
        if (!isCertain(suspicions, node, next, offline)) continue;
        if (await move(db, node, next, offline)) changed += 1;
      }
      if (!recovering) changed += await rewindRestartedChains(db, log, now);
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
    crashLooping: node.restartTimes.some((times) => isCrashLooping(times, now.getTime())),
    applicationHealth: node.applicationHealth,
    syncStatus: node.syncStatus,
    judgesApplication: judged,
    judgesSync: judged,
  };
}

function isOffline({ lastHeartbeatAt, now, offlineAfterMs }: NodeHealthFacts): boolean {
  return lastHeartbeatAt !== null && now - lastHeartbeatAt > offlineAfterMs;
}

/** Whether the change is due. Trouble must be in consecutive heartbeats; silence is long already, and good news is welcome. */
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
  // Trouble of different kinds adds up: a node that keeps crashing is down in one heartbeat and starting in the next.
  if (before?.heartbeatAt === node.lastHeartbeatAt) return false; // the same heartbeat seen twice proves nothing
  const times = (before?.times ?? 0) + 1;
  suspicions.set(node.id, { heartbeatAt: node.lastHeartbeatAt, times });
  if (times < CONSECUTIVE) return false;
  suspicions.delete(node.id);
  return true;
}

function move(db: Database, node: EvaluatedNode, next: NodeState, offline: boolean): Promise<boolean> {
  const change = { nodeId: node.id, from: node.state, to: next, reason: whyOf(node, next, offline), actor: ACTOR };
  return db.transaction().execute((tx) => transitionNode(tx, change));
}

function whyOf(node: EvaluatedNode, next: NodeState, offline: boolean): Reason {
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
