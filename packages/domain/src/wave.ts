import { MAX_NODES_PER_ANSWER, OFFER_AGAIN_AFTER_MS } from './rollout-decision.ts';
import { isOffered } from './rollout-rows.ts';
import type { RolloutNodeFacts } from './rollout-snapshot.ts';

/** Offers that may be out before the engine has shown its pace: at four nodes a second it takes them all in time. */
const FIRST_WAVE = 100;
/** What the engine began in this time it can begin again, even at half that pace, before an offer lapses. */
const PACE_MS = OFFER_AGAIN_AFTER_MS / 2;

/** A node that begins wakes nobody, so a rollout whose wave is out looks again after so many milliseconds. */
export const NEXT_WAVE_MS = 1_000;

/**
 * How many more nodes of a batch may be offered now. A large batch goes out in waves of the size that the engine
 * bears: an offer that waits in its queue until it lapses costs a workflow and begins nothing. Nodes in flight are not limited.
 * @param now epoch milliseconds
 * @returns 0 until half of the wave is taken, since each answer has its price however few it starts
 */
export function roomInWave(rows: readonly RolloutNodeFacts[], now: number): number {
  const begun = rows.filter(({ startedAt }) => startedAt !== null && now - startedAt < PACE_MS).length;
  const wave = Math.min(MAX_NODES_PER_ANSWER, Math.max(FIRST_WAVE, begun));
  const out = rows.filter((row) => isOffered(row, now)).length;
  return out > wave / 2 ? 0 : wave - out;
}
