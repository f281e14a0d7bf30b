import { unreadyNodesText } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { isPrepared } from '@hoodcloud/contracts/http/upcoming-readiness';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { oneLine } from '@hoodcloud/domain/text/printable';
import {
  dueReminder,
  isUnready,
  type LastReminder,
  REMINDER_STEPS,
  type ReminderFacts,
  type ReminderStep,
} from '@hoodcloud/domain/upcoming/reminder';
import { isClosed } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { Db } from '../db/database.ts';
import { resolveIncident } from '../incidents/incident-service.ts';
import { type NewIncident, openIncident, restateIncident } from '../incidents/open-incident.ts';
import { readUpcoming, readUpcomingUpgrade } from '../upcoming/read-upcoming.ts';
import { CALENDAR_ACTOR as actor, type CalendarIncident, readCalendarIncidents } from './calendar-incidents.ts';

const category = 'upgrade_not_ready';
const HOUR_MS = 3_600_000;

/**
 * Keeps one incident open for each upgrade that is not ready. A more urgent step replaces the incident, so that a pager
 * rings again although the last one was acknowledged. The incidents are the only record of what has been raised.
 * @returns how many reminders were raised or ended
 */
export async function remindOfUpgrades(tx: Db, now: Date): Promise<number> {
  const unready = (await readUpcoming(tx)).filter((upgrade) => isUnready(factsOf(upgrade)) && !isMissedFork(upgrade));
  const keys = new Set(unready.flatMap((upgrade) => REMINDER_STEPS.map((step) => keyOf(upgrade, step))));
  const incidents = await readCalendarIncidents(tx, category, [...keys]);
  let changes = 0;
  for (const upgrade of unready) changes += await remind(tx, upgrade, incidents, now.getTime());
  for (const incident of incidents.values()) {
    if (incident.status === 'resolved' || keys.has(incident.dedupe_key)) continue;
    await resolveIncident(tx, { id: incident.id, actor }, { why: await whyEnded(tx, incident) });
    changes += 1;
  }
  return changes;
}

async function remind(
  tx: Db,
  upgrade: UpcomingUpgradeView,
  incidents: ReadonlyMap<string, CalendarIncident>,
  now: number,
): Promise<number> {
  const reached = REMINDER_STEPS.findLast((step) => incidents.has(keyOf(upgrade, step)));
  const last = reached && incidents.get(keyOf(upgrade, reached));
  const step = dueReminder(factsOf(upgrade), reached && last ? lastReminder(reached, last) : null, now);
  if (step !== null) {
    const id = await openIncident(tx, incidentOf(upgrade, step));
    if (last) await resolveIncident(tx, { id: last.id, actor }, { why: 'the upgrade is nearer', replaced_by: id });
    return 1;
  }
  if (reached && last && last.status !== 'resolved') {
    const current = incidentOf(upgrade, reached);
    if (current.summary !== last.summary) await restateIncident(tx, last.id, current);
  }
  return 0;
}

function lastReminder({ level }: ReminderStep, { status, resolved_by, resolved_at }: CalendarIncident): LastReminder {
  const clearedAt = resolved_by === actor ? (resolved_at?.getTime() ?? null) : null;
  return { level, open: status !== 'resolved', clearedAt };
}

function factsOf(upgrade: UpcomingUpgradeView): ReminderFacts {
  const { state, height, due_at, expected_at, manifests, rollouts, draft } = upgrade;
  return {
    state,
    prepared: isPrepared(upgrade),
    dated: height !== null || due_at !== null,
    hasBinary:
      // A node that cannot tell is often just restarting, so it is given the time that a staging gets.
      upgrade.timed_fork?.not_ready.every(({ status }) => status === 'unknown') ??
      (state !== 'needs_binary' && (manifests.length > 0 || rollouts.length > 0 || draft?.usable === true)),
    expectedAt: expected_at === null ? null : Date.parse(expected_at),
    changedAt: Date.parse(upgrade.updated_at),
    stateChangedAt: Date.parse(upgrade.state_changed_at),
  };
}

/** It has an incident of its own. */
function isMissedFork({ state, timed_fork }: UpcomingUpgradeView): boolean {
  return state === 'missed' && timed_fork !== undefined;
}

/** An upgrade that is moved to another height or deadline starts over. */
function keyOf({ id, height, due_at }: UpcomingUpgradeView, { level }: ReminderStep): string {
  return `${category}:${id}:${height ?? due_at}:${level}`;
}

function incidentOf(upgrade: UpcomingUpgradeView, step: ReminderStep): NewIncident {
  const { id, name, height, due_at, readiness, title } = upgrade;
  const at = height === null ? `at ${due_at}` : `at height ${height}`;
  const when = Number.isFinite(step.withinMs) ? `within ${step.withinMs / HOUR_MS} h, ${at},` : at;
  const why = reason(category, { name: oneLine(name), when, readiness: oneLine(readiness) });
  const nodes = unreadyNodesText(upgrade);
  const named = nodes === null ? '' : ` Not ready: ${nodes}.`;
  const titled = title === null ? '' : ` Its title: “${oneLine(title)}”`;
  return {
    category,
    severity: step.severity,
    nodeId: null,
    rolloutId: null,
    chain: upgrade.chain_profile_id,
    dedupeKey: keyOf(upgrade, step),
    summary: `${upgrade.chain_profile_id}: ${messageOf(why)}${named} See hoodctl upcoming show ${id.slice(0, 8)}.${titled}`,
    reason: why,
    actor,
    details: { upcoming_id: id, chain_profile_id: upgrade.chain_profile_id },
  };
}

async function whyEnded(tx: Db, { details }: CalendarIncident): Promise<string> {
  const upgrade = await readUpcomingUpgrade(tx, (details as { upcoming_id: string }).upcoming_id);
  if (upgrade === null) return 'the upgrade is no longer in the calendar';
  if (isClosed(upgrade.state) || isMissedFork(upgrade)) return `the upgrade is ${upgrade.state}`;
  if (isPrepared(upgrade)) return 'the upgrade is ready';
  return upgrade.state === 'proposed' ? 'the proposal has changed' : 'the date of the upgrade has changed';
}
