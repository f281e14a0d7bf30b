import { timedForkAdvice } from '@hoodcloud/contracts/http/timed-fork-text';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import type { UpcomingState } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { UpgradeSource } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { localTime } from '../api/local-time.ts';

export const SOURCE_NAMES: Readonly<Record<UpgradeSource, string>> = {
  governance: 'Governance',
  api: 'API',
  registry: 'Chain registry',
  github: 'GitHub',
};

const STATE_TONES: Readonly<Record<UpcomingState, string>> = {
  proposed: 'quiet',
  scheduled: 'warn',
  needs_binary: 'bad',
  ready: 'warn',
  staged: 'warn',
  running: 'busy',
  done: 'good',
  cancelled: 'quiet',
  missed: 'bad',
};

/** `ready` says only that there is a binary, and `staged` that staging has begun. Green means that nothing is left to do. */
export function toneOf(upgrade: Pick<UpcomingUpgradeView, 'state' | 'prepared' | 'height' | 'due_at'>): string {
  const { state, prepared, height, due_at } = upgrade;
  if (prepared && (state === 'scheduled' || state === 'ready' || state === 'staged')) return 'good';
  return state === 'ready' && height === null && due_at === null ? 'quiet' : STATE_TONES[state];
}

/** `in 3 h 10 min` or `2 d ago`. Seconds are shown only in the last ten minutes, because it is an estimate. */
export function countdown(at: string, now: Date): string {
  const ms = Date.parse(at) - now.getTime();
  const span = Math.abs(ms) < 600_000 ? Math.abs(ms) : Math.round(Math.abs(ms) / 60_000) * 60_000;
  return ms < 0 ? `${renderDuration(span)} ago` : `in ${renderDuration(span)}`;
}

/** When it is due, as far as that is known. */
export function whenText({ expected_at, height }: UpcomingUpgradeView, now: Date): string {
  if (expected_at !== null) return countdown(expected_at, now);
  return height === null ? 'no deadline' : 'no estimate yet';
}

/** Splits a list that is sorted by time into the days of the browser's zone. */
export function byDay<Item extends Pick<UpcomingUpgradeView, 'expected_at'>>(
  items: readonly Item[],
  now: Date,
): [day: string, items: Item[]][] {
  const days = new Map<string, Item[]>();
  for (const item of items) {
    const day = item.expected_at === null ? 'Without a date' : dayName(item.expected_at, now);
    days.set(day, [...(days.get(day) ?? []), item]);
  }
  return [...days];
}

function dayName(at: string, now: Date): string {
  const dateOf = (time: string) => Date.parse(localTime(time).slice(0, 10));
  const daysAhead = (dateOf(at) - dateOf(now.toISOString())) / 86_400_000;
  const date = new Date(at).toLocaleDateString('en-GB', { dateStyle: 'full' });
  const near = ['Yesterday', 'Today', 'Tomorrow'][daysAhead + 1];
  return near === undefined ? date : `${near} · ${date}`;
}

/** What the operator should do next; null if nothing. */
export function nextStepOf(upgrade: UpcomingUpgradeView): string | null {
  if (upgrade.timed_fork) return timedForkAdvice(upgrade);
  const { state, draft, prepared, manifests } = upgrade;
  if (state === 'missed') return 'Its time has passed and nodes are behind. Upgrade them now.';
  if (prepared || state === 'done' || state === 'cancelled' || state === 'running') return null;
  if (state === 'proposed') return 'It is still being voted on, and may not happen.';
  if (state === 'staged') return 'Not every node is ready. The rollout lists each one and says why.';
  if (manifests.length > 0) return 'It has a manifest. Plan a rollout and start it.';
  if (draft?.usable) return 'Check the draft below, adopt it, and plan a rollout.';
  if (draft?.files.some(({ checksum }) => checksum === null)) {
    return 'No checksum is published. Accept the hash of a download, or write a manifest.';
  }
  return 'There is no usable binary yet. Announce your own build, or write a manifest.';
}
