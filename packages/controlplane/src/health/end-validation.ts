import type { HealthInput } from '@hoodcloud/domain/health/health-input';
import type { HealthVerdict } from '@hoodcloud/domain/health/health-verdict';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { isAbandoned } from '@hoodcloud/domain/rollout/decide/check-controls';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { Database, Db } from '../db/database.ts';
import { finishCheck, noteStalled } from '../health-checks/check-results.ts';
import { resolveIncidentOf } from '../incidents/incident-service.ts';
import { openIncident, restateIncident } from '../incidents/open-incident.ts';
import { completeActivity, wakeRollout } from '../temporal/temporal-outbox.ts';
import type { OpenValidation } from './open-validations.ts';
import { kindOf } from './validation-input.ts';

const ACTOR = 'system:health-validation';
const CONTINUES = 'The node was left as it is, and the check continues.';
const HAS_ENDED =
  'The node was left as it is. Its rollout has finished, so the check ends. Read its log, then resolve this incident or roll out a fix.';

type Stall = Extract<HealthVerdict, { kind: 'stalled' }>;
type Trouble = Omit<Stall, 'kind'>;

/** A stall that turns critical gets an incident of its own, so that it pages someone. */
function incidentKey({ attemptId }: OpenValidation, isCritical: boolean): string {
  return `upgrade_stalled:${attemptId}${isCritical ? ':signing' : ''}`;
}

function isAboutSigning(reasons: readonly Reason[]): boolean {
  return reasons.some(({ code }) =>
    ['stopped_signing', 'keys_changed', 'keys_added', 'waiting_for_signature'].includes(code),
  );
}

/** Such a node is not stuck. */
function worksWorse(reasons: readonly Reason[]): boolean {
  return reasons.some(({ code }) => ['misses_more', 'falls_behind', 'validator_cut_off'].includes(code));
}

function mustPage({ reasons, evidence }: Trouble): boolean {
  // Outside a check, a node that falls behind pages too.
  return evidence === 'worse' || isAboutSigning(reasons) || reasons.some(({ code }) => code === 'falls_behind');
}

/**
 * Finishes the check and notifies Temporal in one transaction.
 * @returns false when another instance did it first
 */
export async function endValidation(
  db: Database,
  validation: OpenValidation,
  verdict: Extract<HealthVerdict, { kind: 'healthy' | 'failed' }>,
  { input, watchMs }: { readonly input: HealthInput; readonly watchMs: number },
): Promise<boolean> {
  const reasons = verdict.kind === 'failed' ? verdict.reasons : [verdict.reason];
  return db.transaction().execute(async (tx) => {
    const catchUpBy =
      verdict.kind === 'healthy' && verdict.catchingUp ? new Date(input.now + input.policy.catchUpMs) : null;
    const status = verdict.kind === 'healthy' ? 'passed' : 'failed';
    const isWatched = status === 'passed' && validation.direction === 'upgrade' && watchMs > 0;
    const watchUntil = isWatched ? new Date(input.now + watchMs) : null;
    if (!(await finishCheck(tx, validation.id, { status, reasons, catchUpBy, watchUntil }))) return false;
    // Keys that appeared at a restart are still on the disk after the rollback.
    if (reasons.some(({ code }) => code === 'keys_added')) {
      await openStalled(
        tx,
        validation,
        { reasons },
        'failed its health check',
        'A rollback does not remove keys: check them now.',
      );
    } else if (isAbandoned(reasons) && validation.stalledAt !== null) {
      await withdrawChoices(tx, validation);
    } else if (verdict.kind === 'failed' && showsLife(input) && !isAboutSigning(reasons) && !worksWorse(reasons)) {
      await openStalled(tx, validation, { reasons }, 'ran the new version but did not pass its health check in time');
    }
    if (verdict.kind === 'healthy' && validation.stalledAt !== null) {
      for (const isCritical of [false, true]) {
        await resolveIncidentOf(tx, incidentKey(validation, isCritical), {
          actor: ACTOR,
          reason: messageOf(verdict.reason),
        });
      }
    }
    await completeActivity(tx, validation.workflowId, validation.id);
    return true;
  });
}

/** Opens an incident, once, and wakes the rollout so that it pauses. */
export async function markStalled(db: Database, validation: OpenValidation, stall: Stall): Promise<void> {
  await db.transaction().execute(async (tx) => {
    if (!(await noteStalled(tx, validation.id, stall.reasons))) return;
    await askOperator(tx, validation, stall);
    await wakeRollout(tx, validation.rolloutId);
  });
}

/** A check that stalled while its chain stood still may later show that the validator does not sign. */
export async function escalateStall(db: Database, validation: OpenValidation, stall: Stall): Promise<void> {
  if (!mustPage(stall)) return;
  const key = incidentKey(validation, true);
  if (await db.selectFrom('incidents').select('id').where('dedupe_key', '=', key).executeTakeFirst()) return;
  await db.transaction().execute((tx) => askOperator(tx, validation, stall));
}

function askOperator(tx: Db, validation: OpenValidation, stall: Stall): Promise<void> {
  const accept = `accept it (hoodctl rollout force ${validation.rolloutId} ${validation.nodeName})`;
  const [what, choices] =
    stall.evidence === 'worse'
      ? [
          'is worse after its upgrade, and was not rolled back because the old version cannot run',
          `${accept}, or cancel the rollout and roll out a fix`,
        ]
      : [
          'has neither passed nor failed its health check',
          kindOf(validation) === 'fork'
            ? `wait, ${accept}, or cancel the rollout and roll out a fix`
            : `wait, ${accept}, roll it back (rollback) or leave it as it is (cancel)`,
        ];
  // A finished rollout takes no answer, so its check ends here.
  const advice = isEndedRollout(validation.rolloutStatus) ? HAS_ENDED : `${CONTINUES} Read its log, then ${choices}.`;
  return openStalled(tx, validation, stall, what, advice);
}

/** The incident of a stall outlasts its check, whose choices are gone. */
async function withdrawChoices(tx: Db, validation: OpenValidation): Promise<void> {
  const open = await tx
    .selectFrom('incidents')
    .select(['id', 'summary', 'details'])
    .where('dedupe_key', 'in', [incidentKey(validation, false), incidentKey(validation, true)])
    .where('status', '<>', 'resolved')
    .execute();
  for (const { id, summary, details } of open) {
    const [trouble, choices] = summary.split(CONTINUES);
    if (choices)
      await restateIncident(tx, id, { summary: trouble + HAS_ENDED, details: details as Record<string, unknown> });
  }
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
  trouble: Trouble,
  what: string,
  whatToDo = '',
): Promise<void> {
  const { reasons } = trouble;
  const why = reasons.map(messageOf).join(' ');
  await openIncident(tx, {
    category: 'upgrade_stalled',
    severity: mustPage(trouble) ? 'critical' : 'warning',
    nodeId: validation.nodeId,
    rolloutId: validation.rolloutId,
    dedupeKey: incidentKey(validation, mustPage(trouble)),
    summary: `${validation.nodeName} ${what}. ${why} ${whatToDo}`.trim(),
    reason: reasons[0] ?? reason('health_failed', { error: why }),
    actor: ACTOR,
    details: { attempt_id: validation.attemptId, reasons },
  });
}
