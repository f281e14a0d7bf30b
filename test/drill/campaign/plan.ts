import { createHash } from 'node:crypto';
import { RELEASES } from '../run/releases.ts';
import type { Catalog, Disturbance, Moment, Operation, Scenario, Strike } from '../run/scenario.ts';
import { isAtSwap, momentsOf, RUNTIMES, TARGETS } from './catalog.ts';

/** Each operation with each release and each disturbance that can meet it. */
export function allPairs({ operations, disturbances }: Catalog): string[] {
  return [...operations].flatMap(([name, operation]) => {
    const meeting = [...disturbances]
      .filter(([, one]) => (one.endsFirst ? name === 'patch' : momentsOf(operation, one).length > 0))
      .map(([key]) => key);
    return [...operation.releases, ...meeting].map((other) => `${name} ${other}`);
  });
}

export function pairsOf({ operation, release, strikes }: Scenario): string[] {
  return [release, ...strikes.map(({ disturbance }) => disturbance)].map((other) => `${operation} ${other}`);
}

/** An order that depends only on the seed and the items. */
export function shuffled<T extends string>(items: Iterable<T>, seed: string): T[] {
  const rank = (item: T): number => createHash('sha256').update(`${seed} ${item}`).digest().readUIntBE(0, 6);
  return Array.from(items, (item) => ({ item, rank: rank(item) }))
    .sort((one, other) => one.rank - other.rank)
    .map(({ item }) => item);
}

/**
 * A scenario with up to two disturbances that covers some of the open pairs. With none open, it is a random one.
 * @param seed differs for each run
 */
export function nextScenario({ operations, disturbances }: Catalog, open: ReadonlySet<string>, seed: string): Scenario {
  const pick = <T extends string>(items: Iterable<T>, salt = ''): T => shuffled(items, seed + salt)[0] as T;
  const name = pick(open.size > 0 ? open : operations.keys()).split(' ')[0] as string;
  const operation = operations.get(name) as Operation;
  const isWanted = (other: string): boolean => open.size === 0 || open.has(`${name} ${other}`);
  const release = pick(operation.releases.filter(isWanted)) ?? 'good';
  // These are undone within seconds.
  const comes = (moment: Moment): boolean =>
    !['start', 'check'].includes(moment) || !/^(crashes-(at-)?once|old-build)$/.test(release);
  const chosen: (Omit<Strike, 'target'> & Pick<Disturbance, 'hits'>)[] = [];
  for (const key of shuffled(disturbances.keys(), seed).filter(isWanted)) {
    const one = disturbances.get(key) as Disturbance;
    const moment = pick(momentsOf(operation, one).filter(comes), key);
    if (moment === undefined || chosen.some(({ hits }) => hits === one.hits) || chosen.length === 2) continue;
    chosen.push({ disturbance: key, moment, hits: one.hits });
  }
  // A bad release or a wait for approval ends a rollout early, and another disturbance may too, or take a node away.
  const goesOn = RELEASES[release] === 'good' && release !== 'migrates-one-way' && chosen.length === 1;
  const strikes = chosen.map(({ disturbance, moment, hits }): Strike => {
    const reachesAll = operation.isFork ? hits === 'host' || chosen.every((one) => one.hits !== 'host') : goesOn;
    const targets = isAtSwap(moment) ? ['first', ...(reachesAll ? ['validator', 'standby'] : [])] : TARGETS;
    return { disturbance, moment, target: operation.only ?? pick(targets, disturbance) };
  });
  return { runtime: pick(RUNTIMES), operation: name, release, strikes };
}

/** Each operation under each runtime, with a good release and no disturbance. */
export function calmScenarios({ operations }: Catalog): Scenario[] {
  return RUNTIMES.flatMap((runtime) =>
    [...operations.keys()].map((operation): Scenario => ({ runtime, operation, release: 'good', strikes: [] })),
  );
}
