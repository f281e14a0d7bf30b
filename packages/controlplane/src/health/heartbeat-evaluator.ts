import { isRecovering } from '@hoodcloud/domain/node/silence';
import { problemOf } from '@hoodcloud/domain/node-health/node-conditions';
import { evaluateNodeState, NOT_EVALUATED } from '@hoodcloud/domain/node-health/node-health';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import type { NodeState } from '@hoodcloud/domain/state/node-state';
import { sql } from 'kysely';
import type { Database } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { endSessions } from '../nodes/agent-session-store.ts';
import { OFFLINE_AFTER_MS, silenceCountsFrom } from '../nodes/liveness.ts';
import { loadConditions, mayBeUnwell, type ObservedNode } from '../nodes/node-conditions.ts';
import { transitionNode } from '../nodes/node-transition.ts';
import type { ChainEvaluators } from './chain-evaluators.ts';
import { rewindRestartedChains } from './chain-restart.ts';

const ACTOR = 'system:heartbeat-evaluator';
/**
 * Keeps each node's state in line with its conditions. Nodes in maintenance are exempt because the rollout controls
 * their state (spec "Maintenance State Exemption").
 */
export function heartbeatEvaluator({ db, log }: Services, evaluators: ChainEvaluators): Reconciler {
  /** By node: the heartbeat that first showed a problem. */
  let suspected = new Map<string, number | null>();
  return {
    name: 'heartbeat-evaluator',
    intervalMs: 2_000,
    run: async (now) => {
      let changed = 0;
      const recovering = isRecovering(await silenceCountsFrom(db, now), now.getTime());
      const nodes = await loadUnsettled(db, now);
      const silent = nodes.flatMap(({ silentSessionId }) => silentSessionId ?? []);
      if (silent.length > 0 && !recovering) await endSessions(db, silent, 'heartbeat_timeout');
      const before = suspected;
      suspected = new Map();
      for (const node of nodes) {
        const { id, state, conditions, lastHeartbeatAt } = node;
        const next = evaluateNodeState(state, conditions, (await evaluators.of(node.chain)) !== null);
        if (next === state) continue;
        if (needsSecondHeartbeat(node, next) && (before.get(id) ?? lastHeartbeatAt) === lastHeartbeatAt) {
          suspected.set(id, lastHeartbeatAt);
          continue;
        }
        const change = { nodeId: id, from: state, to: next, reason: reasonFor(node, next), actor: ACTOR };
        if (await db.transaction().execute((tx) => transitionNode(tx, change))) changed += 1;
      }
      if (!recovering) changed += await rewindRestartedChains(db, evaluators, log, now);
      return changed;
    },
  };
}

interface Unsettled extends ObservedNode {
  /** The open session, if it has itself been silent for too long. Silence before a session opened does not count. */
  readonly silentSessionId: string | null;
  /** Unlike `applicationHealth`, this includes lost signing. */
  readonly shownHealth: string;
}

/** All but those that are healthy and well, and those that are down and gone. */
async function loadUnsettled(db: Database, now: Date): Promise<Unsettled[]> {
  const since = new Date(now.getTime() - OFFLINE_AFTER_MS);
  const session = sql`(select s.id from agent_sessions s
    where s.node_id = n.id and s.ended_at is null and n.last_heartbeat_at < ${since} and s.connected_at < ${since})`;
  const which = sql`n.state <> all(${[...NOT_EVALUATED]}::text[]) and (n.state <> 'healthy' or ${mayBeUnwell(now)})
    and (n.state <> 'down' or n.last_heartbeat_at >= ${since} or ${session} is not null)`;
  const more = sql`${session} as "silentSessionId", n.application_health as "shownHealth"`;
  return [...(await loadConditions<Unsettled>(db, now, which, more)).values()];
}

/**
 * A problem must show in two heartbeats in a row, though it need not be the same one. Recovery applies immediately, and
 * so does going offline, which has its own timeout.
 */
function needsSecondHeartbeat({ state, conditions }: ObservedNode, next: NodeState): boolean {
  const isWorse = next === 'degraded' || next === 'down' || (state === 'healthy' && next === 'syncing');
  return isWorse && conditions.Connected.status === 'true';
}

/** Events keep the few codes that programs know. */
function reasonFor({ name, conditions, process, shownHealth, syncStatus }: Unsettled, next: NodeState): Reason {
  if (conditions.Connected.reason) return conditions.Connected.reason;
  if (next === 'down') return reason(process === 'running' ? 'crash_looping' : 'component_not_running', { node: name });
  const why = next === 'degraded' && problemOf(conditions);
  const application_health = why && ['misses_often', 'crashed_again'].includes(why.code) ? 'degraded' : shownHealth;
  return reason('health_observed', {
    application_health,
    sync_status: syncStatus,
    ...(why && { why: messageOf(why) }),
  });
}
