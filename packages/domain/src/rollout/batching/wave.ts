import { isOffered } from '../snapshot/decision-context.ts';
import { MAX_NODES_PER_ANSWER, OFFER_AGAIN_AFTER_MS } from '../snapshot/rollout-decision.ts';
import type { RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';

/** Outstanding offers allowed until Temporal's pace is known. At four nodes a second it takes them all in time. */
const FIRST_WAVE = 100;
/** Temporal can repeat the starts of this period before an offer expires, even at half the pace. */
export const PACE_MS = OFFER_AGAIN_AFTER_MS / 2;

/** An evaluation scans every row, so large rollouts are evaluated less often: at most every 2 s for 10,000 nodes. */
export function gatherTimeMs(nodes: number): number {
  return nodes < 50 ? 0 : Math.min(2_000, Math.ceil(nodes / 5));
}

/** A node that starts does not wake the rollout, so it polls at this interval in milliseconds during a wave. */
export function nextWaveMs(nodes: number): number {
  return Math.max(1_000, 1.5 * gatherTimeMs(nodes));
}

/**
 * How many more nodes of a batch may be offered now. A large batch is offered in waves that Temporal can handle, since
 * an offer that expires in its queue costs a workflow and starts nothing. Nodes in flight are not limited.
 * @param now epoch milliseconds
 * @returns 0 until half of the wave is taken, since each decision has a fixed cost however few nodes it starts
 */
export function roomInWave(rows: readonly RolloutNodeFacts[], now: number): number {
  const begun = rows.filter(({ startedAt }) => startedAt !== null && now - startedAt < PACE_MS).length;
  return roomAtPace(begun, rows.filter((row) => isOffered(row, now)).length);
}

/**
 * @param taken how many workflows began within `PACE_MS`
 * @param out how many offers are outstanding
 */
export function roomAtPace(taken: number, out: number): number {
  const wave = Math.min(MAX_NODES_PER_ANSWER, Math.max(FIRST_WAVE, taken));
  return out > wave / 2 ? 0 : wave - out;
}
