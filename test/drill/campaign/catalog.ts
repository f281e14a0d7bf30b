import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import type { Catalog, Disturbance, Moment, Operation, Scenario } from '../run/scenario.ts';

export const RUNTIMES = ['systemd', 'compose'] as const;
export const TARGETS = ['validator', 'standby', 'sentry-1', 'rpc'];

/** An operation or a disturbance is named after its file. */
export async function loadCatalog(): Promise<Catalog> {
  return { operations: await load('operation'), disturbances: await load('disturbance') };
}

async function load<T>(kind: string): Promise<Map<string, T>> {
  const folder = new URL(`../${kind}s/`, import.meta.url);
  const entry = async (file: string): Promise<[string, T]> => [
    basename(file, '.ts'),
    (await import(new URL(file, folder).href))[kind],
  ];
  return new Map(await Promise.all(readdirSync(folder).sort().map(entry)));
}

/** When the two can meet; never if there is no such moment. */
export function momentsOf(operation: Operation, disturbance: Disturbance): Moment[] {
  if (disturbance.needsRollout && operation.hasNoRollout) return [];
  if (disturbance.forkOnly && !operation.isFork) return [];
  if (disturbance.needsHaltHeight && !operation.setsHaltHeight) return [];
  return disturbance.moments.filter((moment) => moment !== 'armed' || operation.isFork);
}

/** The reverse of `nameOf`. @throws Error that names the wrong part and its choices */
export function scenarioNamed(name: string, { operations, disturbances }: Catalog): Scenario {
  const oneOf = <T extends string>(what: string, given: string | undefined, choices: Iterable<T>): T => {
    const all = [...choices];
    if (all.includes(given as T)) return given as T;
    throw new Error(`${name}: the ${what} "${given ?? ''}" is not possible here. Choose from: ${all.join(', ')}.`);
  };
  const [runtime, given, release, ...strikes] = name.split(',');
  const chosen = {
    runtime: oneOf('runtime', runtime, RUNTIMES),
    operation: oneOf('operation', given, operations.keys()),
  };
  const operation = operations.get(chosen.operation) as Operation;
  const possible = [...disturbances].filter(([, one]) => momentsOf(operation, one).length > 0).map(([key]) => key);
  return {
    ...chosen,
    release: oneOf('release', release, operation.releases),
    strikes: strikes.map((text) => {
      const [what, when, where] = text.split(/[@:]/);
      const disturbance = oneOf('disturbance', what, possible);
      const moment = oneOf('moment', when, momentsOf(operation, disturbances.get(disturbance) as Disturbance));
      return {
        disturbance,
        moment,
        target: oneOf('target', where, isAtSwap(moment) ? [...TARGETS, 'first'] : TARGETS),
      };
    }),
  };
}

export function isAtSwap(moment: Moment): boolean {
  return moment !== 'before' && moment !== 'armed';
}
