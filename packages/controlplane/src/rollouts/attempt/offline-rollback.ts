import { isRecovering } from '@hoodcloud/domain/node/silence';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { isoTime } from '@hoodcloud/domain/time/iso-time';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import { type Db, databaseNow } from '../../db/database.ts';
import { openIncident } from '../../incidents/open-incident.ts';
import { isOnline, silenceCountsFrom } from '../../nodes/liveness.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { transitionRolloutNode } from '../store/rollout-node-transition.ts';
import { readRollout } from './latest-attempts.ts';

const ACTOR = 'system:rollout';

/** Whether the node's agent is silent, and no outage of the control plane explains it. */
export async function isOffline(tx: Db, nodeId: string): Promise<boolean> {
  const now = new Date(await databaseNow(tx));
  const node = await tx
    .selectFrom('nodes')
    .select('last_heartbeat_at')
    .where('id', '=', nodeId)
    .executeTakeFirstOrThrow();
  return !isOnline(node.last_heartbeat_at, now) && !isRecovering(await silenceCountsFrom(tx, now), now.getTime());
}

/** Fails a rollback attempt that never reached its offline host, and reports that the node keeps the new version. */
export async function failOfflineRollback(tx: Db, ref: AttemptRef): Promise<Reason> {
  const { rolloutId, nodeId } = ref;
  const { name, last_heartbeat_at: lastSeen } = await tx
    .selectFrom('nodes')
    .select(['name', 'last_heartbeat_at'])
    .where('id', '=', nodeId)
    .executeTakeFirstOrThrow();
  const { target_version: version, recovery_plan: recoveryPlan } = await readRollout(tx, rolloutId);
  const why = reason('agent_offline', { node: name, since: lastSeen === null ? 'ever' : isoTime(lastSeen.getTime()) });
  const facts = { error_message: messageOf(why) };
  await transitionRolloutNode(tx, { ...ref, from: 'in_progress', to: 'failed', reason: why, actor: ACTOR, facts });
  await openIncident(tx, {
    category: 'upgrade_rollback_failed',
    severity: 'critical',
    nodeId,
    rolloutId,
    dedupeKey: attemptIdOf(ref),
    summary: `${name} was not rolled back and stays on ${version}. ${messageOf(why)} When it is back, run: hoodctl rollout retry ${rolloutId} ${name}`,
    recoveryPlan,
    reason: why,
    actor: ACTOR,
  });
  return why;
}
