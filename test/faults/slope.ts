/** A measurement at one moment. */
export interface Sample {
  /** Seconds, from wherever they are counted. */
  readonly at: number;
  readonly value: number;
}

/**
 * Growth per hour, by least squares with one slope for all runs of a process and one intercept for each, because a
 * restart resets the value. Null if no run has two samples at different times.
 */
export function hourlySlope(lives: readonly (readonly Sample[])[]): number | null {
  let together = 0;
  let spread = 0;
  for (const samples of lives) {
    const meanAt = mean(samples.map(({ at }) => at));
    const meanValue = mean(samples.map(({ value }) => value));
    for (const { at, value } of samples) {
      together += (at - meanAt) * (value - meanValue);
      spread += (at - meanAt) ** 2;
    }
  }
  return spread === 0 ? null : (together / spread) * 3600;
}

/** The samples after warm-up, of runs that are long enough to tell growth from noise. */
export function settledLives(
  lives: readonly (readonly Sample[])[],
  { warmSeconds, leastSeconds }: { readonly warmSeconds: number; readonly leastSeconds: number },
): (readonly Sample[])[] {
  return lives
    .map((samples) => samples.filter(({ at }) => at >= warmSeconds))
    .filter((samples) => (samples.at(-1)?.at ?? 0) - (samples[0]?.at ?? 0) >= leastSeconds);
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
