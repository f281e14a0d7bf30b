import type { HealthInput } from '@hoodcloud/domain/health/health-input';
import type { HealthVerdict } from '@hoodcloud/domain/health/health-verdict';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import type { Database, Db } from '../db/database.ts';
import { finishCheck, noteStalled } from '../health-checks/check-results.ts';
import { resolveIncidentOf } from '../incidents/incident-service.ts';
import { openIncident } from '../incidents/open-incident.ts';
import { completeActivity, wakeRollout } from '../temporal/temporal-outbox.ts';
import type { OpenValidation } from './open-validations.ts';

const ACTOR = 'system:health-validation';
const WHAT_TO_DO =
  'The node keeps running and the check continues. Read its log, then wait, accept it (force), roll it back (rollback) or leave it as it is (cancel).';

const incidentKey = ({ attemptId }: OpenValidation): string => `upgrade_stalled:${attemptId}`;

/**
 * Finishes the check and notifies Temporal in one transaction.
 * @returns false when another instance did it first
 */
export async function endValidation(
  db: Database,
  validation: OpenValidation,
  verdict: Extract<HealthVerdict, { kind: 'healthy' | 'failed' }>,
  { input, catchUpMs }: { readonly input: HealthInput; readonly catchUpMs: number },
): Promise<boolean> {
  const reasons = verdict.kind === 'failed' ? verdict.reasons : [verdict.reason];
  return db.transaction().execute(async (tx) => {
    const catchUpBy = verdict.kind === 'healthy' && verdict.catchingUp ? new Date(input.now + catchUpMs) : null;
    const status = verdict.kind === 'healthy' ? 'passed' : 'failed';
    if (!(await finishCheck(tx, validation.id, { status, reasons, catchUpBy }))) return false;
    if (verdict.kind === 'failed' && showsLife(input)) {
      await openStalled(tx, validation, reasons, 'runs the new version but did not pass its health check in time');
    }
    if (verdict.kind === 'healthy' && validation.stalledAt !== null) {
      await resolveIncidentOf(tx, incidentKey(validation), { actor: ACTOR, reason: messageOf(verdict.reason) });
    }
    await completeActivity(tx, validation.workflowId, validation.id);
    return true;
  });
}

/** Opens an incident, once, and wakes the rollout so that it pauses. */
export async function markStalled(db: Database, validation: OpenValidation, reasons: readonly Reason[]): Promise<void> {
  await db.transaction().execute(async (tx) => {
    if (!(await noteStalled(tx, validation.id, reasons))) return;
    await openStalled(tx, validation, reasons, 'has neither passed nor failed its health check', WHAT_TO_DO);
    await wakeRollout(tx, validation.rolloutId);
  });
}

/** Whether the wait has elapsed and the process is still running: stuck, not crashed (spec "upgrade_stalled"). */
function showsLife({ readings, commandEndedAt, sessionId, policy, now }: HealthInput): boolean {
  if (now < commandEndedAt + policy.waitMs) return false;
  return readings
    .filter((reading) => reading.receivedAt > commandEndedAt && reading.sessionId === sessionId)
    .toSorted((a, b) => a.receivedAt - b.receivedAt)
    .slice(-1)
    .some((last) => last.active && last.mainPid !== null);
}

async function openStalled(
  tx: Db,
  validation: OpenValidation,
  reasons: readonly Reason[],
  what: string,
  whatToDo = '',
): Promise<void> {
  const why = reasons.map(messageOf).join(' ');
  await openIncident(tx, {
    category: 'upgrade_stalled',
    severity: 'warning',
    nodeId: validation.nodeId,
    rolloutId: validation.rolloutId,
    dedupeKey: incidentKey(validation),
    summary: `${validation.nodeName} ${what}. ${why} ${whatToDo}`.trim(),
    reason: reasons[0] ?? reason('health_failed', { error: why }),
    actor: ACTOR,
    details: { attempt_id: validation.attemptId, reasons },
  });
}
