/** Delays that double up to a cap, in milliseconds. */
export interface Backoff {
  readonly firstMs: number;
  readonly capMs: number;
  /** The share of each delay that is random: 0 (the default) for none, 0.5 for the upper half, 1 for all of it. */
  readonly jitter?: number;
}

/**
 * The delay before the next try.
 * @param doublings 0 for the first delay
 * @param random in [0, 1); needed only with jitter
 */
export function backoffMs({ firstMs, capMs, jitter = 0 }: Backoff, doublings: number, random = 1): number {
  // The exponent is limited so that a first delay of 0 is never multiplied by infinity.
  const ceiling = Math.min(capMs, firstMs * 2 ** Math.min(doublings, 64));
  return ceiling * (1 - jitter + jitter * random);
}
