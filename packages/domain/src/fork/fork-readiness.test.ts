import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { NODE_UPGRADE_STATUSES } from '../state/node-upgrade-status.ts';
import { ROLLOUT_STATUSES } from '../state/rollout-status.ts';
import type { ForkPosition } from './fork-position.ts';
import { type ForkNodeFacts, forkProblemOf, forkStageOf } from './fork-readiness.ts';
import { type ForkSituation, forkReady } from './ready-condition.ts';
import { ARMED_FOR_MS, STAGE_GOALS, STAGE_STATES } from './staging.ts';

const NOW = 1_000_000;
const LONG_AGO = NOW - 120_000;
const fork = { height: 100, plan: 'v2' };
const CHAIN_HEIGHTS = { before: 50, halted: 100, after: 330 } as const;

type Changes = Partial<Omit<ForkNodeFacts, 'position'>> & { position?: Partial<ForkPosition> };

/** An armed node at the chain's height, with these changes. */
function judge(
  phase: ForkSituation['phase'],
  { position, ...changes }: Changes,
  goal: ForkSituation['goal'] = 'armed',
  isReconnecting = false,
) {
  const chainHeight = CHAIN_HEIGHTS[phase];
  const node: ForkNodeFacts = {
    ...{ id: 'id', name: 'val-1', status: 'pending', stageState: 'armed', online: true, reading: null },
    position: { height: chainHeight, heightGrewAt: NOW, down: false, notice: null, swappedBefore: false, ...position },
    ...changes,
  };
  const moment = { fork, chainHeight, hasContinued: phase === 'after', now: NOW };
  const stage = forkStageOf(node, moment);
  const problem = forkProblemOf(node, stage, moment);
  const ready = forkReady(
    { ...node, stage, problem },
    { ...moment, goal, phase, isReconnecting, blockIntervalMs: 6000 },
  );
  return { stage, problem, ...ready, isReady: ready.condition.status === 'true' };
}

const OUTSIDE = { status: null, stageState: null } as const;

describe('a node whose runtime does not answer', () => {
  const unread = (changes: Changes, heightGrewAt = LONG_AGO) => ({
    ...changes,
    isUnreadable: true,
    position: { down: true, height: 99, heightGrewAt },
  });

  it.each<[ForkSituation['phase'], Changes]>([
    ['before', {}],
    ['halted', {}],
    ['halted', { status: 'in_progress' }],
    ['after', { status: 'in_progress' }],
    ['after', { status: 'validating' }],
  ])('is called neither down nor busy with its swap in the phase %s (%j)', (phase, changes) => {
    expect(judge(phase, unread(changes))).toMatchObject({ problem: 'unreadable', isReady: false });
  });

  it('raises no alarm while that is as brief as a restart of Docker', () => {
    expect(judge('before', unread({}, NOW)).isInTransition).toBe(true);
    expect(judge('before', unread({})).isInTransition).toBe(false);
    expect(judge('halted', unread({ status: 'in_progress' }, NOW)).problem).toBeNull();
    expect(judge('before', unread({ isStandby: true })).problem).toBeNull();
  });

  it('keeps a problem that is known without the runtime', () => {
    expect(judge('before', unread({ rolloutStatus: 'paused' })).problem).toBe('paused');
  });
});

it.each([
  ['is ready if it has kept the release', { isStandby: true, hasNewFiles: true }, null],
  ['is not if it is back on the old one', { isStandby: true }, 'swap_failed'],
  ['is not while no other node signs in its place', { hasNewFiles: true }, 'swap_failed'],
])('a validator that has failed its swap and is down %s', (_, changes, problem) => {
  const judged = judge('after', { status: 'failed', position: { down: true }, ...changes });
  expect(judged).toMatchObject({ problem, isReady: problem === null });
});

describe('before the height', () => {
  it('an armed node is ready, also a few blocks behind a slow chain', () => {
    expect(judge('before', {}).isReady).toBe(true);
    expect(judge('before', { position: { height: 49, heightGrewAt: LONG_AGO } }).isReady).toBe(true);
  });

  it.each<[string, Changes]>([
    ['offline', { online: false }],
    ['not_in_rollout', OUTSIDE],
    ['skipped', { status: 'skipped' }],
    ['installed_early', { ...OUTSIDE, runsTarget: true }],
    ['staging_failed', { stageState: 'not_ready' }],
    ['not_started', { rolloutStatus: 'pending', stageState: null }],
    ['paused', { rolloutStatus: 'paused' }],
    ['rollout_ended', { rolloutStatus: 'failed' }],
    ['other_release', { stageState: 'staging', armedWith: 'v2.0.0' }],
    ['held', { isHeld: true }],
    ['armed_with_error', { stageError: 'the node halted for another plan' }],
    ['not_running', { position: { down: true } }],
    ['behind', { position: { height: 20, heightGrewAt: LONG_AGO } }],
    ['behind', { position: { height: 20 }, isSyncing: true }],
  ])('a node is not ready with the problem %s', (problem, changes) => {
    expect(judge('before', changes)).toMatchObject({ problem, isReady: false });
  });

  it.each<[string, Changes]>([
    ['may still be armed', { rolloutStatus: 'canceled', stageGoal: 'unstaged' }],
    ['may still be armed', { rolloutStatus: 'paused', stageGoal: 'staged' }],
    ['is not armed', { stageChangedAt: NOW - ARMED_FOR_MS }],
    ['is not armed', { stageState: 'staged' }],
  ])('a node with an offline agent %s (%#)', (text, changes) => {
    const { condition } = judge('before', { ...changes, online: false });
    expect(condition.reason?.params.what).toBe(`has an offline agent and ${text}`);
  });

  it.each<[string, Changes]>([
    ['is downloading and verifying the release', { stageState: 'staging' }],
    ['has the release but is not armed', { stageState: 'staged' }],
    ['does not have the release yet', { stageState: 'unstaged' }],
    ['is being upgraded by another rollout', { isBusy: true, position: { down: true, binaryChanged: true } }],
    ['is being disarmed', { stageGoal: 'staged' }],
  ])('a node is not ready while it %s', (text, changes) => {
    expect(judge('before', changes)).toMatchObject({ problem: null, isReady: false, text });
  });

  it('a patch of the old version is not taken for the swap', () => {
    expect(judge('before', { position: { binaryChanged: true } })).toMatchObject({ stage: 'armed', isReady: true });
    expect(judge('before', { position: { binaryChanged: true }, runsTarget: true }).isReady).toBe(false);
  });

  it('a staged node is ready if the rollout swaps it, unless that is paused', () => {
    expect(judge('before', { stageState: 'staged' }, 'staged').isReady).toBe(true);
    expect(judge('before', { stageState: 'staged', rolloutStatus: 'paused' }, 'staged').isReady).toBe(false);
  });

  it('no node is ready unless it is online, running and armed by a running rollout', async () => {
    const facts = fc.record({
      status: fc.constantFrom(null, ...NODE_UPGRADE_STATUSES),
      stageState: fc.constantFrom('armed', 'armed', null, ...STAGE_STATES),
      stageGoal: fc.constantFrom('armed', ...STAGE_GOALS),
      rolloutStatus: fc.constantFrom('running', 'running', ...ROLLOUT_STATUSES),
      online: fc.boolean(),
      runsTarget: fc.boolean(),
      position: fc.record({ down: fc.boolean() }),
    });
    await fc.assert(
      fc.property(facts, (node) => {
        const isArmed = node.status === 'pending' && node.stageState === 'armed' && node.stageGoal === 'armed';
        const willSwap = isArmed && node.rolloutStatus === 'running' && node.online && !node.position.down;
        expect(judge('before', node).isReady).toBe(willSwap);
      }),
      { seed: 1, numRuns: 1500 },
    );
  });
});

describe('a node that is not ready', () => {
  const stopped = { down: true, heightGrewAt: LONG_AGO };

  it.each<[boolean, Changes]>([
    [true, { position: { down: true } }],
    [false, { position: stopped }],
    [true, { position: stopped, isRestarting: true }],
    [true, { position: { height: 40 }, isSyncing: true }],
    [false, { position: { height: 20 }, isSyncing: true }],
    [false, { position: { binaryChanged: true }, runsTarget: true }],
    [false, { status: 'failed' }],
  ])('is in transition (%s) with %j', (expected, changes) => {
    expect(judge('before', changes).isInTransition).toBe(expected);
  });

  it('has lost its arming whatever else goes on, and an outage alone breaks nothing', async () => {
    const losses: Changes[] = [
      { stageState: 'staged' },
      { stageGoal: 'staged' },
      { rolloutStatus: 'paused' },
      { status: 'skipped' },
      { stageChangedAt: NOW - ARMED_FOR_MS },
    ];
    const flag = fc.boolean();
    const facts = fc.record({
      online: flag,
      isBusy: flag,
      isRestarting: flag,
      isStandby: flag,
      position: fc.constantFrom({}, stopped),
    });
    const property = fc.property(fc.constantFrom(...losses), facts, flag, (loss, node, isReconnecting) => {
      expect(judge('before', { ...node, ...loss, wasArmed: true }, 'armed', isReconnecting)).toMatchObject({
        condition: { status: 'false' },
        halts: true,
        isInTransition: false,
        brokeAt: expect.any(Number),
      });
      const cutOff = judge('before', { ...node, wasArmed: true, online: false }, 'armed', isReconnecting);
      expect([cutOff.condition.status, cutOff.isInTransition, cutOff.brokeAt]).toEqual([
        'unknown',
        isReconnecting,
        undefined,
      ]);
    });
    await fc.assert(property, { seed: 1, numRuns: 500 });
  });
});

describe('while the chain is halted', () => {
  const silent = { answers: false, peers: null, votes: null, referenceHeight: null };

  it('only a node whose new binary answers is ready', () => {
    expect(judge('halted', { status: 'validating' }).isReady).toBe(true);
    expect(judge('halted', { status: 'validating', reading: silent }).isReady).toBe(false);
    expect(judge('halted', {}).isReady).toBe(false);
  });

  it('an old binary that has just exited is no problem yet', () => {
    expect(judge('halted', { position: { down: true } }).problem).toBeNull();
  });

  it('a node outside the rollout is a problem until someone swaps it', () => {
    expect(judge('halted', { ...OUTSIDE, position: { notice: fork } }).problem).toBe('not_in_rollout');
    expect(judge('halted', { ...OUTSIDE, runsTarget: true })).toMatchObject({ stage: 'swapped', isReady: true });
  });

  it('a skipped node with some other new binary has not swapped', () => {
    expect(judge('halted', { status: 'skipped', position: { binaryChanged: true } }).problem).toBe('skipped');
  });
});

describe('after the fork', () => {
  it('a node is ready once it has passed the height, whoever swapped it', () => {
    expect(judge('after', { status: 'succeeded' }).text).toBe('has crossed the fork');
    expect(judge('after', OUTSIDE).isReady).toBe(true);
    expect(judge('after', { status: 'failed', runsTarget: true, position: { binaryChanged: true } }).isReady).toBe(
      true,
    );
  });

  it('a node that has crossed and is behind says so', () => {
    expect(judge('after', { status: 'succeeded', isSyncing: true }).text).toBe(
      'has crossed the fork, but is behind the chain',
    );
  });

  it('a node that stopped a few blocks after the fork is not', () => {
    const position = { height: 103, heightGrewAt: LONG_AGO };
    expect(judge('after', { status: 'succeeded', position })).toMatchObject({ problem: 'stalled', isReady: false });
  });

  it('a node that stands at the fork is not', () => {
    expect(judge('after', { status: 'succeeded', position: { height: 100 } }).isReady).toBe(false);
    expect(judge('after', { ...OUTSIDE, position: { height: 100 } }).problem).toBe('not_in_rollout');
  });
});
