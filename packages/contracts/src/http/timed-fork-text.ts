import { oneLine } from '@hoodcloud/domain/text/printable';
import type { ForkGap } from '@hoodcloud/domain/timed-fork/node-standing';
import type { UpcomingUpgradeView } from './upcoming.ts';

export const FORK_GAP_WORDS: Readonly<Record<ForkGap, string>> = {
  missed: 'missed it',
  unaware: 'does not know it',
  differs: 'differs',
  unknown: 'cannot tell',
};

const MOST_NAMED = 10;

/** Such as `rpc-2 (geth does not know it)`; null unless it is a fork by time with such nodes. */
export function unreadyNodesText({ timed_fork: fork }: UpcomingUpgradeView): string | null {
  if (!fork?.not_ready.length) return null;
  return someNames(fork.not_ready.map(({ node_name, reason }) => `${node_name} (${reason})`));
}

/** The first names of a list, and how many more there are. */
export function someNames(names: readonly string[]): string {
  const more = names.length > MOST_NAMED ? ` and ${names.length - MOST_NAMED} more` : '';
  return oneLine(names.slice(0, MOST_NAMED).join(', ')) + more;
}

/** What the operator should do about a fork by time; null if nothing. */
export function timedForkAdvice({ state, timed_fork: fork }: UpcomingUpgradeView): string | null {
  if (!fork?.not_ready.length || state === 'cancelled') return null;
  if (state === 'missed') return 'Its time has passed and nodes are on other rules. Upgrade them now.';
  if (fork.not_ready.every(({ status }) => status === 'unknown')) {
    return 'Some nodes cannot be checked. Fix the reason that each one shows, or check them by hand and dismiss the fork.';
  }
  return 'Roll out a release that knows the fork. It must be running before the time.';
}
