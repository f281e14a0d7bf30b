import type { HealthReading } from './health-input.ts';

// How fast a node follows its chain, measured in the same way before and after an upgrade. Readings come oldest first.

/** How long a node may stay at one height before it counts as stalled, unless its blocks are slower than that. */
export const STALL_TOLERANCE_MS = 30_000;
/** A lag is worth waiting for from here on. */
export const NOTABLE_LAG = { blocks: 2, ms: 6_000 } as const;

/** Whether a node that has lost that much time to its chain in `STALL_TOLERANCE_MS` still keeps pace. */
export function isKeepingPace(lostMs: number): boolean {
  return lostMs < NOTABLE_LAG.ms / 2;
}

/** Measured up to its last new block, because a node that has halted for a fork has stood still since. */
export function keptPace(readings: readonly HealthReading[]): boolean {
  const grewAt = growthTimes(readings).at(-1);
  const last = readings.find(({ receivedAt }) => receivedAt === grewAt);
  if (!last) return false;
  const life = readings.filter(({ mainPid, height }) => mainPid === last.mainPid && height);
  const since = lookBack(last, STALL_TOLERANCE_MS, life)[0]?.receivedAt ?? 0;
  const recent = life.filter(({ receivedAt }) => receivedAt >= since && receivedAt <= last.receivedAt);
  const withLag = recent.filter(({ lag }) => lag != null);
  const withAge = recent.filter(({ headDelayMs }) => headDelayMs !== undefined);
  const lostBlocks = riseOf(withLag, 'lag');
  const blockMs = riseOf(withLag, 'receivedAt') / (riseOf(withLag, 'height') + lostBlocks);
  const lostMs = lostBlocks > NOTABLE_LAG.blocks ? lostBlocks * blockMs : 0;
  return isKeepingPace(Math.max(lostMs, riseOf(withAge, 'headDelayMs')));
}

function riseOf(readings: readonly HealthReading[], field: 'receivedAt' | 'height' | 'lag' | 'headDelayMs'): number {
  return (readings.at(-1)?.[field] ?? 0) - (readings[0]?.[field] ?? 0);
}

/** Whether a node keeps applying blocks, and they are ever older. That needs no other node, and after a fork there is none. */
export function appliesOlderBlocks(last: HealthReading, earlier: readonly HealthReading[]): boolean {
  const [first, middle] = lookBack(last, STALL_TOLERANCE_MS, earlier);
  const lostMs = (last.headDelayMs ?? 0) - (first?.headDelayMs ?? Number.POSITIVE_INFINITY);
  return heightOf(first) < heightOf(middle) && heightOf(middle) < heightOf(last) && lostMs >= NOTABLE_LAG.ms;
}

/** The readings from that long before one, and from half as long before it. */
export function lookBack(
  from: HealthReading,
  ms: number,
  readings: readonly HealthReading[],
): (HealthReading | undefined)[] {
  return [ms, ms / 2].map((ago) => readings.findLast(({ receivedAt }) => receivedAt <= from.receivedAt - ago));
}

/** NaN if it is unknown, so that no comparison with it holds. */
export function heightOf(one?: HealthReading): number {
  return one?.nodeHeight ?? one?.height ?? Number.NaN;
}

/** When the height rose above all before it, oldest first. A height of 0 is a gauge that was not set yet. */
export function growthTimes(readings: readonly HealthReading[]): number[] {
  const times: number[] = [];
  let best: number | null = null;
  for (const { height, receivedAt } of readings) {
    if (height === null || height === 0) continue;
    if (best !== null && height > best) times.push(receivedAt);
    best = Math.max(best ?? height, height);
  }
  return times;
}
