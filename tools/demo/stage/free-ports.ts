import { allFree } from '@hoodcloud/controlplane/embedded/child-server';

const STEP = 20;
/** Stays below the ephemeral port range. */
const LAST = 32_000;

/**
 * The first of `count` consecutive loopback ports that are all free, searching upward from `from`.
 * @throws Error when there are none
 */
export async function freePortRange(count: number, from: number): Promise<number> {
  for (let first = from; first + count < LAST; first += STEP) {
    if (await allFree(Array.from({ length: count }, (_, index) => first + index))) return first;
  }
  throw new Error(
    `Could not find ${count} consecutive free ports between ${from} and ${LAST} on the loopback address.`,
  );
}
