import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ForkPosition } from './fork-position.ts';
import type { ForkNodeFacts, ForkReading } from './fork-readiness.ts';
import { evaluateFork } from './fork-verdict.ts';

const NOW = 1_000_000;
const fork = { height: 100, plan: 'v2' };

type Changes = Partial<Omit<ForkNodeFacts, 'position' | 'reading'>> & {
  position?: Partial<ForkPosition>;
  reading?: Partial<ForkReading>;
};

const votes = (voted: number, more = {}) => ({
  height: 101,
  round: 0,
  votedPower: BigInt(voted),
  totalPower: 100n,
  ownVote: true,
  ...more,
});

/** A swapped node that has waited at the fork for two minutes and sees half of the power. */
function node({ position, reading, ...changes }: Changes = {}): ForkNodeFacts {
  return {
    id: 'id',
    name: 'val-1',
    status: 'validating',
    stageState: 'activated',
    online: true,
    position: {
      height: 100,
      heightGrewAt: NOW - 120_000,
      down: false,
      notice: fork,
      swappedBefore: false,
      ...position,
    },
    reading: { answers: true, peers: 3, votes: votes(50), referenceHeight: null, ...reading },
    ...changes,
  };
}

const armed = (changes: Changes = {}) =>
  node({ status: 'pending', stageState: 'armed', position: { height: 50, notice: null }, ...changes });

function evaluate(nodes: ForkNodeFacts[], bestHeight = 100, stoodMs = 120_000) {
  const chain = { chainProfileId: 'c', bestHeight, heightGrewAt: NOW - stoodMs, maxBlockIntervalMs: 60_000 };
  return evaluateFork({ fork, goal: 'armed', chain, nodes }, NOW);
}

it('a validator that follows the chain after the fork without signing needs attention', () => {
  const after = (isNotSigning) =>
    evaluate([node({ isNotSigning, position: { height: 120, heightGrewAt: NOW }, reading: { votes: null } })], 120, 0)
      .verdict;
  expect(after(false).code).toBe('continued');
  expect(after(true)).toMatchObject({
    severity: 'critical',
    sentence: expect.stringContaining('val-1 is not signing'),
  });
});

it('nodes that have crossed the fork and are behind the chain are not called fine', () => {
  const slow = node({ isSyncing: true, position: { height: 120, heightGrewAt: NOW }, reading: { votes: null } });
  expect(evaluate([slow], 120, 0).verdict).toEqual({
    code: 'swapping',
    severity: 'warning',
    sentence: 'The chain has continued, and val-1 is behind it on the new binary.',
  });
  expect(evaluate([slow, { ...slow, name: 'val-2' }], 120, 0).verdict.sentence).toContain('val-1 (like 1 more) is');
});

describe('before the height', () => {
  it('is ready only when every node is armed and online', () => {
    expect(evaluate([armed(), armed()], 50).verdict.sentence).toBe('Ready for the fork: 2 of 2 nodes armed.');
    expect(evaluate([armed(), armed({ stageState: 'staged' })], 50).verdict.code).toBe('not_ready');
    expect(evaluate([], 50).verdict.code).toBe('not_ready');
    expect(evaluate([armed(), armed({ online: false })], 50).verdict.sentence).toBe(
      'Not ready for the fork: 1 of 2 nodes armed. val-1 has an offline agent.',
    );
  });

  it('names a problem once that many nodes have', () => {
    const paused = Array.from({ length: 4 }, () => armed({ rolloutStatus: 'paused' }));
    expect(evaluate([...paused, armed({ name: 'rpc-1', online: false })], 50).verdict.sentence).toContain(
      'val-1 (like 3 more) will not be swapped while the rollout is paused; rpc-1 has an offline agent.',
    );
  });

  it('goes on counting down when one node says that it has halted', () => {
    const nodes = [armed(), armed(), armed({ position: { height: 99 } })];
    expect(evaluate(nodes, 50)).toMatchObject({ phase: 'before', verdict: { code: 'not_ready' } });
  });

  it('does not take a pause at the block before for the halt', () => {
    const paused = armed({ position: { height: 99, notice: null } });
    expect(evaluate([paused], 99)).toMatchObject({ phase: 'before', votes: null, nodes: [{ stage: 'armed' }] });
  });
});

describe('while the chain is halted', () => {
  it('blames the others when our nodes vote and too little power is back', () => {
    expect(evaluate([node(), node({ reading: { votes: votes(60) } })]).verdict.sentence).toBe(
      'Your nodes are fine; the other validators are late. 50 % of the voting power is back; a block needs more than two thirds.',
    );
    expect(evaluate([node({ reading: { votes: votes(67) } })]).verdict.code).toBe('quorum_back');
  });

  it.each<[string, Changes]>([
    ['offline', { online: false }],
    ['swap_failed', { status: 'failed' }],
    ['down', { position: { down: true } }],
    ['no_peers', { reading: { peers: 0 } }],
    ['not_voting', { reading: { votes: votes(50, { ownVote: false }) } }],
    ['not_swapped', { status: 'pending', stageState: 'staged' }],
    ['staging_failed', { status: 'pending', stageState: 'not_ready' }],
  ])('blames our own node for %s, and still gives the share', (problem, changes) => {
    const { verdict, nodes } = evaluate([node(), node({ ...changes, name: 'val-2' })]);
    expect(nodes.map((one) => one.problem)).toEqual([null, problem]);
    expect(verdict).toMatchObject({ code: 'own_nodes_broken', severity: 'critical' });
    expect(verdict.sentence).toMatch(/val-2 .* 50 % of the voting power is back/);
  });

  it('waits for a node that runs its migration', () => {
    expect(evaluate([node(), node({ reading: { answers: false, votes: null } })]).verdict.code).toBe('swapping');
  });

  it('does not blame the others while our nodes may be connected only to each other', () => {
    const among = (peers: number, voted: number, votingPower: bigint | null = null) =>
      node({ votingPower, reading: { peers, votes: votes(voted) } });
    expect(evaluate([among(1, 10), among(1, 10)])).toMatchObject({
      votes: null,
      verdict: { code: 'unknown', sentence: expect.stringContaining('connected only to each other') },
    });
    expect(evaluate([among(1, 10, 10n), among(1, 10, 0n)]).verdict.code).toBe('unknown');
    expect(evaluate([among(1, 30, 10n), among(1, 30, 0n)]).verdict.code).toBe('others_late');
    expect(evaluate([among(1, 10), among(2, 10)]).verdict.sentence).toMatch(/are late\..* Only val-1 shows this/);
  });

  it('blames the halted sentry, not the others, when a swapped validator sees only itself behind it', () => {
    const sentry = node({ name: 'sentry-1', status: null, stageState: null, reading: { votes: null } });
    expect(evaluate([node({ reading: { peers: 1, votes: votes(10) } }), sentry])).toMatchObject({
      votes: null,
      verdict: { code: 'own_nodes_broken', sentence: expect.stringContaining('sentry-1') },
    });
  });

  it.each<[string, Changes]>([
    ['a height beyond the fork', { position: { height: 330 } }],
    ['a reference beyond the fork', { reading: { referenceHeight: 330 } }],
    ['enough votes', { reading: { votes: votes(90) } }],
  ])('neither believes nor ignores the one node of three that reports %s', (_, changes) => {
    expect(evaluate([node(), node(), node({ ...changes, name: 'rpc-1' })])).toMatchObject({
      phase: 'halted',
      verdict: { code: 'unknown', sentence: expect.stringContaining('rpc-1') },
    });
  });

  it('says unknown without votes', () => {
    expect(evaluate([node({ reading: { votes: null } })])).toMatchObject({ votes: null, verdict: { code: 'unknown' } });
  });

  it.each<[string, Changes]>([
    ['an old binary', { status: 'pending', stageState: 'armed' }],
    ['a node without peers', { reading: { peers: 0 } }],
    ['an offline agent', { online: false }],
    ['an earlier height', { reading: { votes: votes(100, { height: 40 }) } }],
  ])('ignores the votes of %s', (_, changes) => {
    expect(evaluate([node(changes)]).votes).toBeNull();
  });

  it('does not take a replayed block, or a second halt, for a running chain', () => {
    expect(evaluate([node()], 101, 1000).phase).toBe('halted');
    expect(evaluate([node()], 105).phase).toBe('halted');
  });
});

describe('after the fork', () => {
  const following = node({ position: { height: 110, heightGrewAt: NOW } });

  it('names a node that stayed behind', () => {
    expect(evaluate([following], 110, 0).verdict.code).toBe('continued');
    expect(evaluate([following, node()], 110, 0).nodes.map(({ problem }) => problem)).toEqual([null, 'left_behind']);
  });

  it('believes a reference endpoint when all of our nodes stayed behind', () => {
    expect(evaluate([node({ reading: { referenceHeight: 130 } })])).toMatchObject({
      phase: 'after',
      verdict: { code: 'own_nodes_broken' },
    });
  });
});

it('never blames the others while one of our nodes is offline, down, silent or not voting', async () => {
  const flags = fc.record({ online: fc.boolean(), down: fc.boolean(), answers: fc.boolean(), ownVote: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(flags, { minLength: 1, maxLength: 2 }), fc.nat(66), (all, voted) => {
      const nodes = all.map(({ online, down, answers, ownVote }) =>
        node({ online, position: { down }, reading: { answers, votes: votes(voted, { ownVote }) } }),
      );
      const areFine = all.every(({ online, down, answers, ownVote }) => online && !down && answers && ownVote);
      expect(evaluate(nodes).verdict.code === 'others_late').toBe(areFine);
    }),
    { seed: 1, numRuns: 300 },
  );
});
