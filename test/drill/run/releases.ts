import type { Quality } from '../history/history.ts';

/** `tools/chains/sdk-chain/variant.go` gives a release the behavior of its name. */
export const RELEASES = {
  good: 'good',
  'slow-to-start': 'good',
  'migrates-one-way': 'good',
  'crashes-once': 'flaky',
  'crashes-at-once': 'bad',
  'crashes-later': 'bad',
  'loses-key': 'bad',
  'misses-blocks': 'bad',
  lags: 'bad',
  'refuses-peers': 'bad',
  'old-build': 'wrong',
} as const satisfies Record<string, Quality>;

export type ReleaseKind = keyof typeof RELEASES;

export const ALL_RELEASES = Object.keys(RELEASES) as ReleaseKind[];
/** The old build is only wrong where it has to know a plan. */
export const PATCH_RELEASES = ALL_RELEASES.filter((kind) => kind !== 'old-build');
/** Those that pass a first node's check, so that there is something to roll back. */
export const PASSING_RELEASES: readonly ReleaseKind[] = [
  'good',
  'slow-to-start',
  'migrates-one-way',
  'crashes-later',
  'misses-blocks',
  'refuses-peers',
];
