import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  type Activation,
  EXIT_GRACE_MS,
  evaluateActivation,
  type NodeExit,
  type NodeSight,
  QUIET_MS,
  type SeenPlan,
  UNAPPLIED_MS,
} from './activation-trigger.ts';

const halt: Activation = { height: 500, planName: null, heightMetric: 'height', expiresAtMs: null };
const planned: Activation = { ...halt, planName: 'V19' };
const nothing: NodeSight = {
  height: null,
  exit: null,
  plan: null,
  haltMessage: null,
  unappliedForMs: 0,
  swappedBefore: false,
  switched: false,
};

const exit = (kind: NodeExit['kind'], more: Partial<NodeExit> = {}) => ({
  exit: { kind, downForMs: EXIT_GRACE_MS, duringPause: false, ...more },
});
const plan = (more: Partial<SeenPlan> = {}) => ({
  plan: { path: '/plan', name: 'V19', height: 500, writtenAtMs: 0, isNew: true, isLastWrite: false, ...more },
});
const logged = (height: number, planName = '') => ({ haltMessage: { height, planName } });
const verdictOf = (order: Activation, seen: Partial<NodeSight>, nowMs = 0) =>
  evaluateActivation(order, { ...nothing, ...seen }, nowMs);

type Row = [title: string, seen: Partial<NodeSight>, verdict: string];

describe('a node without a plan is swapped', () => {
  test.each<Row>([
    ['not while the chain pauses before the height', { height: 499 }, 'wait'],
    ['not at the height while it runs: the block may not be applied yet', { height: 500 }, 'wait'],
    ['past the height', { height: 501 }, 'swap'],
    ['when it hangs with its halt message', { height: 499, ...logged(500) }, 'swap'],
    ['not by its halt message when no height was seen', logged(500), 'wait'],
    ['not by that and an exit, which is reported', { ...logged(500), ...exit('looping') }, 'other_plan'],
    [
      'by its halt message when it exits between two polls',
      { height: 497, ...logged(500), ...exit('stopped') },
      'swap',
    ],
    ['when the order gives the last block of the old version', { height: 500, ...logged(501) }, 'swap'],
    ['not by the message of an earlier halt', { height: 499, ...logged(300) }, 'wait'],
    ['not by a halt at another height, which is reported', { height: 449, ...logged(450) }, 'other_plan'],
    ['when it exits at the height', { height: 500, ...exit('restarting') }, 'swap'],
    ['when it exits for good while it makes that block', { height: 499, ...exit('final') }, 'swap'],
    ['when it exits there again and again', { height: 499, ...exit('looping') }, 'swap'],
    ['not by one crash just before the height', { height: 499, ...exit('restarting') }, 'wait'],
    ['not in the middle of a restart', { height: 499, ...exit('final', { downForMs: 500 }) }, 'wait'],
    ['not when somebody stops it at the height', { height: 500, ...exit('stopped') }, 'wait'],
    ['not by a crash during a pause', { height: 499, ...exit('final', { duringPause: true }) }, 'wait'],
    ['not when it exits earlier', { height: 498, ...exit('looping') }, 'wait'],
    ['not when it exits and nobody knows its height', exit('looping'), 'wait'],
    ['when it stored the block and does not apply it', { height: 499, unappliedForMs: UNAPPLIED_MS }, 'swap'],
    ['not while it applies a slow block', { height: 499, unappliedForMs: 2_000 }, 'wait'],
    ['when it stops for a plan at that height after all', { height: 499, ...plan() }, 'swap'],
  ])('%s', (_, seen, verdict) => {
    expect(verdictOf(halt, seen).kind).toBe(verdict);
  });
});

test('an expired request is never acted on, whatever the node shows', () => {
  const lapsing = { ...halt, expiresAtMs: 1_000 };
  expect(verdictOf(lapsing, { height: 501 }, 999).kind).toBe('swap');
  expect(verdictOf(lapsing, { height: 501 }, 1_000).kind).toBe('lapsed');
});

describe('a node with a plan', () => {
  test.each<Row>([
    ['is swapped one block before the height of its file', { height: 499, ...plan() }, 'swap'],
    ['is swapped whatever the case of the name', { height: 499, ...plan({ name: 'v19' }) }, 'swap'],
    ['is swapped when the order gives the block before', { height: 500, ...plan({ height: 501 }) }, 'swap'],
    ['is swapped by its log at the height', { height: 499, ...logged(500, 'V19') }, 'swap'],
    [
      'is swapped by its log and the file that it wrote',
      { ...logged(500, 'V19'), ...plan({ isLastWrite: true }) },
      'swap',
    ],
    ['is not swapped by its log alone', logged(500, 'V19'), 'wait'],
    ['is not swapped by a log that names the height it is at', { height: 35, ...logged(36, 'V19') }, 'other_plan'],
    ['is swapped when it wrote the file and exited', { ...plan({ isLastWrite: true }), ...exit('final') }, 'swap'],
    ['is swapped when it is down after a failed fork', { swappedBefore: true, ...exit('final') }, 'swap'],
    ['is left alone while an earlier binary migrates', { swappedBefore: true, ...plan() }, 'wait'],
    ['is not swapped by a file written ahead', { height: 498, ...plan() }, 'wait'],
    ['is not swapped by a file written ahead and a crash', { ...plan(), ...exit('looping') }, 'wait'],
    ['is not swapped by a file whose height it has passed', { height: 600, ...plan() }, 'wait'],
    ['is not swapped by a pause or an exit without the file', { height: 499, ...exit('final') }, 'wait'],
    ['for another height is reported', { height: 499, ...plan({ height: 700 }) }, 'other_plan'],
    ['for another height is swapped once it stops there', { height: 699, ...plan({ height: 700 }) }, 'swap'],
    ['of the last upgrade, which stays on disk, is no news', plan({ name: 'v18', isNew: false }), 'wait'],
  ])('%s', (_, seen, verdict) => {
    expect(verdictOf(planned, seen).kind).toBe(verdict);
  });

  test('that differs is reported, with both names, and not swapped', () => {
    const verdict = verdictOf(planned, { height: 499, ...plan({ name: 'v20' }) });
    expect(verdict).toMatchObject({ kind: 'other_plan', message: expect.stringMatching(/"v20".*500.*"V19"/) });
  });

  test('and no height metric is swapped once it has written nothing after the file', () => {
    const blind = { ...planned, heightMetric: null };
    expect(verdictOf(blind, plan({ isLastWrite: true }), QUIET_MS - 1).kind).toBe('wait');
    expect(verdictOf(blind, plan({ isLastWrite: true }), QUIET_MS).kind).toBe('swap');
    expect(verdictOf(blind, plan(), QUIET_MS).kind).toBe('wait');
  });
});

describe('for any fork', () => {
  const SEEDED = { seed: 18, numRuns: 2_000 };
  const forks = fc.record({
    height: fc.integer({ min: 100, max: 1e9 }),
    planName: fc.option(fc.string({ minLength: 1 })),
  });
  const exits = fc.record({
    kind: fc.constantFrom('stopped', 'final', 'restarting', 'looping'),
    downForMs: fc.nat(1e6),
    duringPause: fc.boolean(),
  });

  test('a node that has blocks to apply is never swapped, whatever else happens to it', async () => {
    const trouble = fc.record({
      blocksShort: fc.integer({ min: 2, max: 40 }),
      exit: fc.option(exits),
      hasFileAhead: fc.boolean(),
      hasOldMessage: fc.boolean(),
      unappliedForMs: fc.nat(1e6),
    });
    const property = fc.property(forks, trouble, fc.nat(), (fork, { blocksShort, ...node }, nowMs) => {
      const seen = {
        ...node,
        height: fork.height - blocksShort,
        ...(node.hasFileAhead && plan({ name: fork.planName ?? 'next', height: fork.height })),
        ...(node.hasOldMessage && logged(fork.height - 50, fork.planName ?? '')),
      };
      expect(verdictOf({ ...halt, ...fork }, seen, nowMs).kind).not.toBe('swap');
    });
    await fc.assert(property, SEEDED);
  });

  test('nothing in the log swaps a node that is more than three blocks short', async () => {
    const quote = fc.record({ short: fc.integer({ min: 4, max: 90 }), named: fc.integer({ min: -1, max: 90 }) });
    const property = fc.property(forks, quote, fc.option(exits), (fork, { short, named }, exit) => {
      for (const at of [fork.height, fork.height - named, fork.height - short + 1]) {
        const seen = { height: fork.height - short, exit, ...logged(at, fork.planName ?? '') };
        expect(verdictOf({ ...halt, ...fork }, seen).kind).not.toBe('swap');
      }
    });
    await fc.assert(property, SEEDED);
  });

  test('a node that logged its halt is swapped, whether it stops before or at the height, hangs or exits', async () => {
    const stops = fc.record({ short: fc.constantFrom(0, 1), exit: fc.option(exits), early: fc.nat(1) });
    const property = fc.property(forks, stops, (fork, { short, exit, early }) => {
      const height = fork.height - short;
      const order = { ...halt, ...fork, height: fork.height - early };
      expect(verdictOf(order, { height, exit, ...logged(fork.height, fork.planName ?? '') }).kind).toBe('swap');
    });
    await fc.assert(property, SEEDED);
  });
});
