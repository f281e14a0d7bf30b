import { createHash } from 'node:crypto';
import { RELEASES } from '../run/releases.ts';
import {
  type Catalog,
  type Disturbance,
  hitsNodes,
  type Moment,
  type Operation,
  type Scenario,
  type Strike,
} from '../run/scenario.ts';
import { isAtSwap, momentsOf, RUNTIMES, TARGETS } from './catalog.ts';

/** Each operation with each release and each disturbance that can meet it. */
export function allPairs({ operations, disturbances }: Catalog): string[] {
  return [...operations].flatMap(([name, operation]) => {
    const meeting = [...disturbances]
      .filter(([, one]) => (one.patchOnly ? name === 'patch' : momentsOf(operation, one).length > 0))
      .map(([key]) => key);
    return [...operation.releases, ...meeting].map((other) => `${name} ${other}`);
  });
}

/** That of the release comes first. */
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
  const candidates = shuffled(disturbances.keys(), seed)
    .filter(isWanted)
    .map((key): Candidate => {
      const one = disturbances.get(key) as Disturbance;
      return { ...one, name: key, moments: momentsOf(operation, one).filter(comes) };
    })
    .filter(({ moments }) => moments.length > 0);
  const chosen = firstWithPartner(operation, open.size > 0 ? hardestToPairFirst(candidates) : candidates);
  // A bad release or a wait for approval ends a rollout early, and another disturbance may too, or take a node away.
  const goesOn = RELEASES[release] === 'good' && release !== 'migrates-one-way' && chosen.length === 1;
  const awaitsSwap = chosen.some((one) => isAtSwap(pick(one.moments, one.name)));
  const strikes = chosen.map((one): Strike => {
    // A fork that is called off while it is armed has no swap for the other disturbance.
    const leavesSwap = (when: Moment): boolean => when !== 'armed' || !one.needsRollout || !awaitsSwap;
    const moment = pick(one.moments.filter(leavesSwap), one.name);
    const reachesAll = operation.isFork ? hitsNodes(one) || !chosen.some(hitsNodes) : goesOn;
    const targets = isAtSwap(moment) ? ['first', ...(reachesAll ? ['validator', 'standby'] : [])] : TARGETS;
    return { disturbance: one.name, moment, target: operation.only ?? pick(one.targets ?? targets, one.name) };
  });
  return { runtime: pick(RUNTIMES), operation: name, release, strikes };
}

/** A disturbance, with what a run leaves to choose. */
interface Candidate extends Pick<Disturbance, 'hits' | 'moments' | 'needsRollout'> {
  readonly name: string;
  readonly targets?: readonly string[];
}

/** Those that are left over at the end would each need a run of their own. */
function hardestToPairFirst(candidates: readonly Candidate[]): Candidate[] {
  const rivals = (one: Candidate): number =>
    candidates.filter((other) => clash(one, other) || (hitsNodes(other) && !one.moments.includes('before'))).length;
  const [first, ...rest] = candidates.filter(hitsNodes).sort((one, other) => rivals(other) - rivals(one));
  return [...(first ? [first] : []), ...candidates.filter((one) => !hitsNodes(one)), ...rest];
}

function clash(one: Candidate, other: Candidate): boolean {
  return one.hits.some((part) => other.hits.includes(part));
}

function firstWithPartner(operation: Operation, [first, ...rest]: readonly Candidate[]): Candidate[] {
  if (first === undefined) return [];
  const pairs = rest
    .filter((other) => !clash(first, other))
    .map((other) => [first, other])
    .map((pair) => (pair.every(hitsNodes) ? pair.map((one) => keptApart(operation, one)) : pair));
  return pairs.find((pair) => pair.every(({ moments }) => moments.length > 0)) ?? [first];
}

/** Beside a failover, only another node can be hit, and only a fork is sure to swap that one. */
function keptApart({ isFork, only }: Operation, one: Candidate): Candidate {
  return {
    ...one,
    moments: only === undefined ? one.moments.filter((moment) => isFork || !isAtSwap(moment)) : [],
    targets: one.hits.includes('key') ? ['validator'] : ['sentry-1', 'rpc'],
  };
}

/** Each operation under each runtime, with a good release and no disturbance. */
export function calmScenarios({ operations }: Catalog): Scenario[] {
  return RUNTIMES.flatMap((runtime) =>
    [...operations.keys()].map((operation): Scenario => ({ runtime, operation, release: 'good', strikes: [] })),
  );
}
