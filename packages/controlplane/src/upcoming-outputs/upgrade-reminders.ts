import { unreadyNodesText } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { isPrepared } from '@hoodcloud/contracts/http/upcoming-manifests';
import { areInTransition } from '@hoodcloud/domain/fork/ready-condition';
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
import { type LiveUpgrade, loadLiveUpgrade, withLiveReadiness } from '../upcoming/live-readiness.ts';
import { readUpcoming, readUpcomingUpgrade } from '../upcoming/read-upcoming.ts';
import { CALENDAR_ACTOR as actor, type CalendarIncident, readCalendarIncidents } from './calendar-incidents.ts';

const category = 'upgrade_not_ready';
const HOUR_MS = 3_600_000;
/** Six hours of a fast chain. */
const NEAR_BLOCKS = 50_000;
/** The most nodes that an incident names. */
const MOST_GAPS = 3;
const LONGEST_GAP = 400;

type Upgrade = UpcomingUpgradeView & Omit<LiveUpgrade, 'view'>;

/**
 * Keeps one incident open for each upgrade that is not ready. A more urgent step or a further broken node replaces the
 * incident, so that a pager rings again although the last one was acknowledged. The incidents are the only record of
 * what has been raised.
 * @returns how many reminders were raised or ended
 */
export async function remindOfUpgrades(tx: Db, chains: ChainLimits, now: Date): Promise<number> {
  const unready: Upgrade[] = [];
  for (const stored of await readUpcoming(tx)) {
    const { view, ...live } = await loadLiveUpgrade(tx, chains, stored);
    const upgrade = { ...view, ...live };
    if (isUnready(factsOf(upgrade)) && !isMissedFork(upgrade)) unready.push(upgrade);
  }
  const keys = new Set(unready.flatMap((upgrade) => REMINDER_STEPS.flatMap((step) => keysOf(upgrade, step))));
  const incidents = await readCalendarIncidents(tx, category, [...keys]);
  let changes = 0;
  for (const upgrade of unready) changes += await remind(tx, upgrade, incidents, now.getTime());
  for (const incident of incidents.values()) {
    if (incident.status === 'resolved' || keys.has(incident.dedupe_key)) continue;
    await resolveIncident(tx, { id: incident.id, actor }, { why: await whyEnded(tx, chains, incident) });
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
  const raised = (step: ReminderStep) => keysOf(upgrade, step).flatMap((key) => incidents.get(key) ?? []);
  const reached = REMINDER_STEPS.findLast((step) => raised(step).length > 0);
  const last = reached && raised(reached).sort((a, b) => b.created_at.getTime() - a.created_at.getTime())[0];
  const broken = upgrade.unready.flatMap(({ id, brokeAt }) => (brokeAt === undefined ? [] : id));
  // An incident of an earlier release lists no nodes, and is not repeated for that.
  const listed = (last?.details as { broken_node_ids?: string[] } | undefined)?.broken_node_ids;
  const known = new Set(listed ?? broken);
  const reported = broken.filter((id) => known.has(id));
  const before =
    reached && last ? { ...lastReminder(reached, last), isOutdated: reported.length < broken.length } : null;
  const step = dueReminder(factsOf(upgrade), before, now);
  if (step !== null) {
    const [key, spare] = keysOf(upgrade, step);
    const dedupeKey = before?.open && last?.dedupe_key === key ? spare : key;
    const id = await openIncident(tx, { ...incidentOf(upgrade, step, broken), dedupeKey });
    const why = step === reached ? 'another node is not ready' : 'the upgrade is nearer';
    if (last) await resolveIncident(tx, { id: last.id, actor }, { why, replaced_by: id });
    return 1;
  }
  if (reached && last && last.status !== 'resolved') {
    const current = incidentOf(upgrade, reached, reported);
    if (current.summary !== last.summary || reported.length !== listed?.length)
      await restateIncident(tx, last.id, current);
  }
  return 0;
}

function lastReminder({ level }: ReminderStep, incident: CalendarIncident): LastReminder {
  const { status, created_at, resolved_by, resolved_at } = incident;
  const at = resolved_at?.getTime() ?? null;
  const [clearedAt, silencedAt] = resolved_by === actor ? [at, null] : [null, at];
  return { level, open: status !== 'resolved', openedAt: created_at.getTime(), clearedAt, silencedAt };
}

function factsOf(upgrade: Upgrade): ReminderFacts {
  const { state, height, due_at, expected_at, manifests, rollouts, draft, unready, current_height } = upgrade;
  const breaks = unready.flatMap(({ brokeAt }) => brokeAt ?? []);
  const isFewBlocks = height !== null && current_height !== null && height - current_height <= NEAR_BLOCKS;
  return {
    state,
    prepared: isPrepared(upgrade) && unready.length === 0,
    dated: height !== null || due_at !== null,
    hasBinary:
      // A node that cannot tell is often just restarting, so it is given the time that a staging gets.
      upgrade.timed_fork?.not_ready.every(({ status }) => status === 'unknown') ??
      (state !== 'needs_binary' && (manifests.length > 0 || rollouts.length > 0 || draft?.usable === true)),
    expectedAt: expected_at === null ? null : Date.parse(expected_at),
    mayBeNear: isFewBlocks || (current_height === null && unready.length > 0),
    brokeAt: breaks.length === 0 ? null : breaks.reduce((one, other) => Math.max(one, other)),
    isLeftAtFork: isAtFork(upgrade) && unready.some(({ halts }) => halts),
    isInTransition: areInTransition(unready),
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

/**
 * An upgrade that is moved to another height or deadline starts over. A step has a spare key, because a reminder is
 * opened before the one that it replaces is resolved.
 */
function keysOf({ id, height, due_at }: UpcomingUpgradeView, { level }: ReminderStep): [string, string] {
  const key = `${category}:${id}:${height ?? due_at}:${level}`;
  return [key, `${key}:again`];
}

function incidentOf(upgrade: Upgrade, step: ReminderStep, broken: readonly string[]): Omit<NewIncident, 'dedupeKey'> {
  const { id, name, height, due_at, expected_at, title } = upgrade;
  const at = height === null ? `at ${due_at}` : `at height ${height}`;
  const soon =
    Number.isFinite(step.withinMs) && expected_at !== null ? `within ${step.withinMs / HOUR_MS} h, ${at},` : at;
  const what = { name: oneLine(name), readiness: whatIsMissing(upgrade) };
  const why =
    step === AT_THE_FORK && factsOf(upgrade).isLeftAtFork
      ? reason('fork_reached', { ...what, height: height ?? '?' })
      : reason(category, { ...what, when: isAtFork(upgrade) ? `now, ${at},` : soon });
  const nodes = unreadyNodesText(upgrade);
  const named = nodes === null ? '' : ` Not ready: ${nodes}.`;
  const titled = title === null ? '' : ` Its title: “${oneLine(title)}”`;
  return {
    category,
    severity: step.severity,
    chain: upgrade.chain_profile_id,
    summary: `${upgrade.chain_profile_id}: ${messageOf(why)}${named} See hoodctl upcoming show ${id.slice(0, 8)}.${titled}`,
    reason: why,
    actor,
    details: { upcoming_id: id, chain_profile_id: upgrade.chain_profile_id, broken_node_ids: broken },
  };
}

/** The nodes that broke last come first, so that a repeated reminder names what is new. */
function whatIsMissing({ unready, readiness }: Upgrade): string {
  if (unready.length === 0) return oneLine(readiness);
  const rank = ({ brokeAt, isInTransition }: Upgrade['unready'][number]) => brokeAt ?? (isInTransition ? -2 : -1);
  const named = unready
    .toSorted((one, other) => rank(other) - rank(one))
    .slice(0, MOST_GAPS)
    .flatMap(({ condition }) => condition.reason ?? [])
    .map((why) => oneLine(maskUrlSecrets(messageOf(why)).slice(0, LONGEST_GAP)).replace(/\.$/, ''));
  return [...named, ...(unready.length > MOST_GAPS ? [`and ${unready.length - MOST_GAPS} more`] : [])].join('; ');
}

async function whyEnded(tx: Db, chains: ChainLimits, { details }: CalendarIncident): Promise<string> {
  const upgrade = await readUpcomingUpgrade(tx, (details as { upcoming_id: string }).upcoming_id);
  if (upgrade === null) return 'the upgrade is no longer in the calendar';
  if (isClosed(upgrade.state) || isMissedFork(upgrade)) return `the upgrade is ${upcomingStateText(upgrade.state)}`;
  if (isPrepared(await withLiveReadiness(tx, chains, upgrade))) return 'the upgrade is ready';
  return upgrade.state === 'proposed' ? 'the proposal has changed' : 'the date of the upgrade has changed';
}
