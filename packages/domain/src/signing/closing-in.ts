/** A node's newest block, and when it was asked for it. Times are epoch milliseconds. */
export interface HeadSample {
  readonly at: number;
  readonly height: number;
  readonly blockTimeMs: number;
}

/** How one process has gained on its chain. */
export interface Approach {
  readonly first: HeadSample;
  /** The age of its newest block when it last gained; until then, the greatest age. */
  readonly ageMs: number;
  /** It counts as closing in until then; 0 if it has never gained. */
  readonly closingUntil: number;
}

/** At the head, the newest block is one or two intervals old, because its time is that of the commit before it. */
const HEAD_INTERVALS = 3;
const GAIN_LASTS = { ms: 15_000, intervals: 5 } as const;

/**
 * CometBFT leaves block sync some seconds behind the head, and consensus closes the rest slowly. That shows as a newest
 * block that gets younger. Each gain must beat the one before, so no node closes in for ever.
 */
export function approachAfter(before: Approach | null, sample: HeadSample): Approach {
  const ageMs = sample.at - sample.blockTimeMs;
  if (before === null) return { first: sample, ageMs, closingUntil: 0 };
  const { first } = before;
  const intervalMs = (sample.blockTimeMs - first.blockTimeMs) / (sample.height - first.height);
  if (intervalMs > 0 && before.ageMs > HEAD_INTERVALS * intervalMs && ageMs < before.ageMs - intervalMs) {
    return { first, ageMs, closingUntil: sample.at + Math.max(GAIN_LASTS.ms, GAIN_LASTS.intervals * intervalMs) };
  }
  return before.closingUntil === 0 && ageMs > before.ageMs ? { ...before, ageMs } : before;
}
