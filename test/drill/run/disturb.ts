import { EventEmitter, once } from 'node:events';
import type { Sample } from '../history/history.ts';
import type { ReleaseKind } from './releases.ts';
import type { Run } from './run.ts';
import { type Disturbance, hitsNodes, type Moment, type Operation, type Strike } from './scenario.ts';

/** The agent watches a new process for ten seconds, and the health check follows that. */
const SECONDS_AFTER_SWAP: Partial<Record<Moment, number>> = { swap: 0, start: 5, check: 14 };

type Planned = Strike & Disturbance;

/**
 * Performs the operation, with each disturbance at its moment, and returns when all have ended.
 * @throws Error if one has missed its moment
 */
export async function disturb(
  run: Run,
  operation: Operation,
  release: ReleaseKind,
  strikes: readonly Planned[],
): Promise<void> {
  const events = new EventEmitter();
  const over = once(events, 'over');
  const tasks: Promise<unknown>[] = [];
  const failures: unknown[] = [];
  const inBackground = (task: Promise<unknown>): number => tasks.push(task.catch((error) => failures.push(error)));
  const struck = new Set<Planned>();
  let isOver = false;

  const strike = async (one: Planned, node: string): Promise<void> => {
    struck.add(one);
    const end = await begin(run, one, node);
    inBackground((one.seconds === undefined ? over : run.wait(one.seconds)).then(end));
  };
  const strikeAtSwap = async (one: Planned, before: Sample): Promise<void> => {
    const field = operation.restarts ?? 'process';
    const candidates = one.target === 'first' ? Object.keys(before.nodes) : [one.target];
    // A restart that another disturbance causes is no swap.
    const isHit = (name: string): boolean =>
      run.history.spans.some(
        ({ circumstance, node, to }) => circumstance !== 'going-back' && node === name && run.now < (to ?? run.now) + 5,
      );
    let node: string | undefined;
    for (let last = before; !isOver && node === undefined; await run.wait(0.05)) {
      const { nodes } = run.latest;
      node = candidates.find(
        (name) => last.nodes[name]?.[field] && nodes[name]?.[field] !== last.nodes[name]?.[field] && !isHit(name),
      );
      last = run.latest;
    }
    await run.wait(SECONDS_AFTER_SWAP[one.moment] ?? 0);
    if (node !== undefined && !isOver) await strike(one, node);
  };

  await operation.perform(run, release, async (moment) => {
    const awaitSwaps = (): void => {
      for (const one of strikes.filter((each) => each.moment in SECONDS_AFTER_SWAP))
        inBackground(strikeAtSwap(one, run.latest));
    };
    // A fork does not wait until a slow disturbance has begun.
    if (moment === 'armed') awaitSwaps();
    for (const one of strikes.filter((each) => each.moment === moment)) await strike(one, one.target);
    if (!operation.isFork) awaitSwaps();
  });
  isOver = true;
  // The properties look at the next sample for the command's result.
  await run.sees(10, () => true);
  events.emit('over');
  for (const task of tasks) await task;
  if (failures.length > 0) throw failures[0];
  const missed = strikes.find((one) => !struck.has(one));
  if (missed) throw new Error(`${missed.disturbance} missed its moment`);
}

/** @returns what ends it */
async function begin(run: Run, one: Planned, node: string): Promise<() => Promise<void>> {
  const scope = hitsNodes(one) ? node : undefined;
  run.note(`${one.disturbance} begins, at ${one.moment} of ${node}`);
  const ends = ['disturbed' as const, ...one.circumstances].map((circumstance) => run.declare(circumstance, scope));
  const undo = await one.begin(run, run.fleet.host(node));
  return async () => {
    await undo?.();
    if (undo) run.note(`${one.disturbance} ends`);
    for (const end of ends) end();
  };
}
