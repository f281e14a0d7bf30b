import { unreadyNodesText } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { isPrepared } from '@hoodcloud/contracts/http/upcoming-manifests';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';
import { oneLine } from '@hoodcloud/domain/text/printable';
import {
  AT_THE_FORK,
  dueReminder,
  isUnready,
  type LastReminder,
  REMINDER_STEPS,
  type ReminderFacts,
  type ReminderStep,
} from '@hoodcloud/domain/upcoming/reminder';
import { isClosed, upcomingStateText } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { Db } from '../db/database.ts';
import { resolveIncident } from '../incidents/incident-service.ts';
import { type NewIncident, openIncident, restateIncident } from '../incidents/open-incident.ts';
import type { ChainLimits } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { readUpcoming, readUpcomingUpgrade } from '../upcoming/read-upcoming.ts';
import { CALENDAR_ACTOR as actor, type CalendarIncident, readCalendarIncidents } from './calendar-incidents.ts';
import { type ArmingGaps, loadArmingGaps } from './load-arming-gaps.ts';

const category = 'upgrade_not_ready';
const HOUR_MS = 3_600_000;
/** Six hours of a fast chain. */
const NEAR_BLOCKS = 50_000;
/** The most nodes that an incident names. */
const MOST_GAPS = 3;
const LONGEST_GAP = 400;

type Upgrade = UpcomingUpgradeView & ArmingGaps;

/**
 * Keeps one incident open for each upgrade that is not ready. A more urgent step replaces the incident, so that a pager
 * rings again although the last one was acknowledged. The incidents are the only record of what has been raised.
 * @returns how many reminders were raised or ended
 */
export async function remindOfUpgrades(tx: Db, chains: ChainLimits, now: Date): Promise<number> {
  const unready: Upgrade[] = [];
  for (const view of await readUpcoming(tx)) {
    const upgrade = { ...view, ...(await loadArmingGaps(tx, chains, view)) };
    if (isUnready(factsOf(upgrade)) && !isMissedFork(upgrade)) unready.push(upgrade);
  }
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
  upgrade: Upgrade,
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
  const at = resolved_at?.getTime() ?? null;
  const [clearedAt, silencedAt] = resolved_by === actor ? [at, null] : [null, at];
  return { level, open: status !== 'resolved', clearedAt, silencedAt };
}

function factsOf(upgrade: Upgrade): ReminderFacts {
  const { state, height, due_at, expected_at, manifests, rollouts, draft, gaps, current_height } = upgrade;
  const breaks = gaps.flatMap(({ brokeAt }) => brokeAt ?? []);
  const isFewBlocks = height !== null && current_height !== null && height - current_height <= NEAR_BLOCKS;
  return {
    state,
    prepared: isPrepared(upgrade) && gaps.length === 0,
    dated: height !== null || due_at !== null,
    hasBinary:
      // A node that cannot tell is often just restarting, so it is given the time that a staging gets.
      upgrade.timed_fork?.not_ready.every(({ status }) => status === 'unknown') ??
      (state !== 'needs_binary' && (manifests.length > 0 || rollouts.length > 0 || draft?.usable === true)),
    expectedAt: expected_at === null ? null : Date.parse(expected_at),
    mayBeNear: isFewBlocks || (current_height === null && gaps.length > 0),
    brokeAt: breaks.length === 0 ? null : breaks.reduce((one, other) => Math.max(one, other)),
    isLeftAtFork: isAtFork(upgrade) && gaps.some(({ halts }) => halts),
    changedAt: Math.max(Date.parse(upgrade.updated_at), upgrade.startedAt),
    stateChangedAt: Date.parse(upgrade.state_changed_at),
  };
}

/** An old binary may stop one block before the height. A rollout for a height alone is no fork. */
function isAtFork({ height, current_height, fork_release }: UpcomingUpgradeView): boolean {
  return Boolean(fork_release) && height !== null && (current_height ?? 0) >= height - 1;
}

/** It has an incident of its own. */
function isMissedFork({ state, timed_fork }: UpcomingUpgradeView): boolean {
  return state === 'missed' && timed_fork !== undefined;
}

/** An upgrade that is moved to another height or deadline starts over. */
function keyOf({ id, height, due_at }: UpcomingUpgradeView, { level }: ReminderStep): string {
  return `${category}:${id}:${height ?? due_at}:${level}`;
}

function incidentOf(upgrade: Upgrade, step: ReminderStep): NewIncident {
  const { id, name, height, due_at, expected_at, title } = upgrade;
  const at = height === null ? `at ${due_at}` : `at height ${height}`;
  const soon =
    Number.isFinite(step.withinMs) && expected_at !== null ? `within ${step.withinMs / HOUR_MS} h, ${at},` : at;
  const what = { name: oneLine(name), readiness: whatIsMissing(upgrade) };
  const why =
    step === AT_THE_FORK
      ? reason('fork_reached', { ...what, height: height ?? '?' })
      : reason(category, { ...what, when: isAtFork(upgrade) ? `now, ${at},` : soon });
  const nodes = unreadyNodesText(upgrade);
  const named = nodes === null ? '' : ` Not ready: ${nodes}.`;
  const titled = title === null ? '' : ` Its title: “${oneLine(title)}”`;
  return {
    category,
    severity: step.severity,
    chain: upgrade.chain_profile_id,
    dedupeKey: keyOf(upgrade, step),
    summary: `${upgrade.chain_profile_id}: ${messageOf(why)}${named} See hoodctl upcoming show ${id.slice(0, 8)}.${titled}`,
    reason: why,
    actor,
    details: { upcoming_id: id, chain_profile_id: upgrade.chain_profile_id },
  };
}

function whatIsMissing({ gaps, readiness }: Upgrade): string {
  if (gaps.length === 0) return oneLine(readiness);
  const named = gaps
    .slice(0, MOST_GAPS)
    .map(({ text }) => oneLine(maskUrlSecrets(text).slice(0, LONGEST_GAP)).replace(/\.$/, ''));
  return [...named, ...(gaps.length > MOST_GAPS ? [`and ${gaps.length - MOST_GAPS} more`] : [])].join('; ');
}

async function whyEnded(tx: Db, { details }: CalendarIncident): Promise<string> {
  const upgrade = await readUpcomingUpgrade(tx, (details as { upcoming_id: string }).upcoming_id);
  if (upgrade === null) return 'the upgrade is no longer in the calendar';
  if (isClosed(upgrade.state) || isMissedFork(upgrade)) return `the upgrade is ${upcomingStateText(upgrade.state)}`;
  if (isPrepared(upgrade)) return 'the upgrade is ready';
  return upgrade.state === 'proposed' ? 'the proposal has changed' : 'the date of the upgrade has changed';
}
