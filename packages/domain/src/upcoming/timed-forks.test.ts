import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ForkAnswer, ForkLayer, KnownFork } from '../timed-fork/fork-schedule.ts';
import type { ForkClient } from '../timed-fork/node-standing.ts';
import { type StoredFork, type TimedFork, timedForks } from './timed-forks.ts';

const HOUR = 3_600_000;
const AT = Date.UTC(2026, 5, 1);
const [BEFORE, AFTER] = [AT - HOUR, AT + 600_000];

const fork = (at: number, max = '9'): KnownFork => ({ at, id: `id${at}`, name: '', parameters: { blobSchedule: max } });
const OLD = fork(0);
const KNOWS = { current: OLD, next: fork(AT) };
const UNAWARE = { current: OLD, next: null };
const OTHER_BLOBS = { current: OLD, next: fork(AT, '15') };
const LATER = { current: OLD, next: fork(AT + HOUR) };
const CROSSED = { current: fork(AT), next: null };
const SYNCING = { unknown: 'is syncing' };

function client(node: string, answer: ForkAnswer, layer: ForkLayer = 'execution', binary?: string): ForkClient {
  return { nodeId: node, nodeName: node, binary: binary ?? (layer === 'execution' ? 'geth' : 'teku'), layer, answer };
}
const fleet = (...answers: ForkAnswer[]) => answers.map((answer, at) => client(`n${at}`, answer));
const forksAt = (now: number, clients: readonly ForkClient[], stored: readonly StoredFork[] = []) =>
  timedForks({ now, clients, stored });
const gaps = (one: TimedFork | undefined) =>
  one?.unready.map((node) => `${node.nodeName} ${node.status}: ${node.reason}`);

describe('before its time', () => {
  it('a fork is ready only when every node knows it', () => {
    const [partly] = forksAt(BEFORE, fleet(KNOWS, KNOWS, SYNCING, UNAWARE));
    expect(partly).toMatchObject({ state: 'scheduled', readiness: '2 of 4 nodes know it, cannot tell for 1' });
    expect(gaps(partly)).toEqual(['n3 unaware: geth does not know it', 'n2 unknown: geth is syncing']);
    expect(forksAt(BEFORE, fleet(KNOWS, KNOWS))).toMatchObject([{ state: 'ready', problems: [] }]);
    expect(forksAt(BEFORE, fleet(UNAWARE, SYNCING))).toEqual([]);
  });

  it('a node needs both of its clients to know it, and one host confirms nothing', () => {
    const fulu = { current: OLD, next: { ...fork(AT, 'its own kind'), name: 'Fulu' } };
    const clients = [client('a', KNOWS), client('a', fulu, 'consensus'), client('b', UNAWARE, 'consensus')];
    const [one] = forksAt(BEFORE, clients);
    expect(one).toMatchObject({ name: 'Fulu', readiness: '1 of 2 nodes know it, unconfirmed' });
    expect(one?.problems.map(({ message }) => message)).toEqual([expect.stringContaining('Only a has named')]);
    const [mixed] = forksAt(BEFORE, [...clients, client('b', KNOWS, 'execution', 'reth')]);
    expect(mixed?.onlyNode).toBeNull();
    expect(gaps(mixed)).toEqual(['b unaware: teku does not know it']);
  });

  it('a fork is not ready on a chain that has no node left', () => {
    const [left] = forksAt(BEFORE, [], forksAt(BEFORE, fleet(KNOWS, KNOWS)));
    expect(left).toMatchObject({
      state: 'scheduled',
      readiness: 'no node to ask',
      problems: [{ code: 'fork_forgotten' }],
    });
  });

  it('an execution client must know every fork but those of the beacon chain alone', () => {
    const pair = (name: string) => [
      client('a', UNAWARE),
      client('a', { current: OLD, next: { ...fork(AT), name } }, 'consensus'),
    ];
    expect(forksAt(BEFORE, pair('Altair'))).toMatchObject([{ state: 'ready', unready: [] }]);
    expect(gaps(forksAt(BEFORE, pair('Fulu'))[0])).toEqual(['a unaware: geth does not know it']);
    // A test network may schedule a fork of the execution layer for the same moment.
    const [both] = forksAt(BEFORE, [...pair('Altair'), client('b', KNOWS)]);
    expect(gaps(both)).toEqual(['a unaware: geth does not know it']);
  });

  it('the majority decides on parameters, and a tie leaves nobody ready', () => {
    const differs = 'differs: geth differs from other nodes in blobSchedule';
    expect(gaps(forksAt(BEFORE, fleet(OTHER_BLOBS, KNOWS, KNOWS))[0])).toEqual([`n0 ${differs}`]);
    expect(gaps(forksAt(BEFORE, fleet(OTHER_BLOBS, KNOWS))[0])).toEqual([`n0 ${differs}`, `n1 ${differs}`]);
  });

  it('two times are two forks, until the nodes agree', () => {
    const both = forksAt(BEFORE, fleet(KNOWS, KNOWS, LATER));
    expect(both.map(({ readiness }) => readiness)).toEqual([
      '2 of 3 nodes know it',
      '1 of 3 nodes know it, unconfirmed',
    ]);
    expect(gaps(both[0])).toEqual(['n2 differs: geth has its next fork at 2026-06-01T01:00:00Z']);
    const agreed = forksAt(BEFORE, fleet(KNOWS, KNOWS, KNOWS), both);
    expect(agreed).toMatchObject([{ state: 'ready' }, { state: 'cancelled', cancelCause: 'replaced' }]);
    expect(forksAt(BEFORE, fleet(LATER, LATER, LATER), agreed)).toMatchObject([
      { state: 'cancelled' },
      { state: 'ready' },
    ]);
  });

  it('a fork stays when the only node that knew it is rolled back or silent', () => {
    const stored = forksAt(BEFORE, fleet(KNOWS, UNAWARE));
    for (const answer of [UNAWARE, SYNCING]) {
      const [kept] = forksAt(BEFORE, fleet(answer, UNAWARE), stored);
      expect(kept).toMatchObject({ state: 'scheduled', readiness: expect.stringMatching(/^0 of 2/) });
    }
  });

  it('a dismissed fork returns when a second node confirms it, and not again', () => {
    const dismiss = (forks: TimedFork[]) => forks.map((one) => ({ ...one, dismissedBy: 'ann' }));
    const dismissed = forksAt(BEFORE, fleet(KNOWS, UNAWARE), dismiss(forksAt(BEFORE, fleet(KNOWS, UNAWARE))));
    expect(dismissed).toMatchObject([{ cancelCause: 'dismissed' }]);
    const confirmed = forksAt(BEFORE, fleet(KNOWS, KNOWS), dismissed);
    expect(confirmed).toMatchObject([{ state: 'ready', dismissedBy: null }]);
    expect(forksAt(BEFORE, fleet(KNOWS, KNOWS), dismiss(confirmed))).toMatchObject([{ cancelCause: 'dismissed' }]);
  });
});

describe('after its time', () => {
  const stored = forksAt(BEFORE, fleet(KNOWS, KNOWS));

  it('a synced node on the old rules has missed it until it follows, even if it is stopped', () => {
    const missed = forksAt(AT + 1, fleet(CROSSED, UNAWARE), stored);
    expect(missed).toMatchObject([{ state: 'missed', readiness: '1 of 2 nodes follow it, 1 missed it' }]);
    expect(forksAt(AFTER, fleet(CROSSED, SYNCING), missed)).toMatchObject([{ state: 'missed' }]);
    expect(forksAt(AFTER, fleet(CROSSED, CROSSED), missed)).toMatchObject([{ state: 'done' }]);
  });

  it('a node that knows it has two minutes for its first block', () => {
    expect(forksAt(AT + 60_000, fleet(CROSSED, KNOWS), stored)).toMatchObject([{ state: 'running' }]);
    expect(forksAt(AFTER, fleet(CROSSED, KNOWS), stored)).toMatchObject([{ state: 'missed' }]);
  });

  it('a node that cannot tell has neither missed it nor lets it be done', () => {
    expect(forksAt(AFTER, fleet(CROSSED, SYNCING), stored)).toMatchObject([{ state: 'running' }]);
  });

  it('a node that forks an hour late has still missed it', () => {
    const missed = forksAt(AFTER, fleet(CROSSED, LATER), stored);
    const [first] = forksAt(AT + 2 * HOUR, fleet(CROSSED, { current: fork(AT + HOUR), next: null }), missed);
    expect(gaps(first)).toEqual(['n1 missed: geth forked at 2026-06-01T01:00:00Z instead']);
  });

  it('a fork that is done, or was never seen, is news only if a node is on other rules', () => {
    for (const known of [[], forksAt(AFTER, fleet(CROSSED, CROSSED), stored)]) {
      expect(forksAt(AFTER, fleet(CROSSED, CROSSED, SYNCING, KNOWS), known)).toEqual([]);
      expect(forksAt(AFTER, fleet(CROSSED, CROSSED, UNAWARE), known)).toMatchObject([{ state: 'missed' }]);
    }
  });
});

describe('whatever nodes answer', () => {
  const RUNS = { seed: 8, numRuns: 500 };
  const anyFork = fc.tuple(fc.constantFrom(0, AT - 2 * HOUR, AT, AT + HOUR), fc.constantFrom('9', '9', '15'));
  const some = anyFork.map(([at, max]) => fork(at, max));
  const answer = fc.oneof(
    fc.constantFrom<ForkAnswer>(KNOWS, KNOWS, CROSSED, SYNCING),
    fc.record({ current: some, next: fc.option(some) }),
  );
  const history = fc.array(fc.tuple(answer, answer, answer), { minLength: 1, maxLength: 4 });
  const replay = (now: number, steps: readonly (readonly ForkAnswer[])[]) =>
    steps.reduce<TimedFork[]>((stored, answers) => forksAt(now, fleet(...answers), stored), []);

  it('a fork is ready only if all of them name it with equal parameters', async () => {
    const property = fc.property(history, (steps) => {
      for (const { at } of replay(BEFORE, steps).filter(({ state }) => state === 'ready')) {
        const named = steps
          .at(-1)
          ?.map((one) => ('unknown' in one ? undefined : [one.current, one.next].find((it) => it?.at === at)));
        expect(named).toEqual(Array(3).fill(named?.[0] ?? 'the fork'));
      }
    });
    await fc.assert(property, RUNS);
  });

  it('one node can neither hide the fork that two others know, nor make them look unready', async () => {
    const property = fc.property(history, answer, fc.boolean(), (steps, last, isPast) => {
      const [now, honest] = isPast ? [AFTER, CROSSED] : [BEFORE, KNOWS];
      const stored = replay(BEFORE, [...steps.map(([one]) => [one, KNOWS, KNOWS])]);
      const found = forksAt(now, fleet(last, honest, honest), stored).find(({ at }) => at === AT);
      expect(found).toMatchObject({ cancelCause: null, onlyNode: null });
      expect(found?.unready.filter(({ nodeId }) => nodeId !== 'n0')).toEqual([]);
    });
    await fc.assert(property, RUNS);
  });

  it('the order of the nodes does not matter', async () => {
    const property = fc.property(fc.array(answer, { maxLength: 5 }), fc.constantFrom(BEFORE, AFTER), (answers, now) => {
      expect(forksAt(now, fleet(...answers).toReversed())).toEqual(forksAt(now, fleet(...answers)));
    });
    await fc.assert(property, RUNS);
  });
});
