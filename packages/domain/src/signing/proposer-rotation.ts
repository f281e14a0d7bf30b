/** A member of a CometBFT validator set. Its numbers can exceed 2^53. */
export interface RotatingValidator {
  /** In upper-case hex. */
  readonly address: string;
  readonly power: bigint;
  readonly priority: bigint;
}

export function totalPower(validators: readonly RotatingValidator[]): bigint {
  return validators.reduce((sum, { power }) => sum + power, 0n);
}

/**
 * Who proposes the blocks after the one that this set belongs to, as CometBFT's `IncrementProposerPriority` decides it.
 * It holds while the voting powers stay the same. A failed round does not shift later blocks.
 * @param validators at least one, each with power
 */
export function nextProposers(validators: readonly RotatingValidator[], count: number): string[] {
  const total = totalPower(validators);
  // The lower address wins a tie.
  const set = validators.map((one) => ({ ...one })).sort((one, other) => (one.address < other.address ? -1 : 1));
  const highest = () => set.reduce((best, one) => (one.priority > best.priority ? one : best));
  const lowest = () => set.reduce((best, one) => (one.priority < best.priority ? one : best));
  return Array.from({ length: count }, () => {
    const [spread, limit] = [highest().priority - lowest().priority, 2n * total];
    if (spread > limit) for (const one of set) one.priority /= (spread + limit - 1n) / limit;
    const sum = set.reduce((all, { priority }) => all + priority, 0n);
    const average = floorDivide(sum, BigInt(set.length));
    for (const one of set) one.priority += one.power - average;
    const proposer = highest();
    proposer.priority -= total;
    return proposer.address;
  });
}

function floorDivide(dividend: bigint, divisor: bigint): bigint {
  return dividend / divisor - (dividend % divisor < 0n ? 1n : 0n);
}
