import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { ChainFacts } from '../health/chain-height.ts';
import { decideNext } from '../rollout/decide/decide-next.ts';
import type { RolloutFacts, RolloutNodeFacts } from '../rollout/snapshot/rollout-snapshot.ts';
import { reported } from '../testing/decision-line.ts';
import { aNode, aRow, aSnapshot } from '../testing/snapshot-builder.ts';
import type { ForkPosition } from './fork-position.ts';

const now = 1_000_000;
const LONG_AGO = 0;
const H = 500;
const STARTS = 'run a#1 (running)';
const plan = { height: H, plan: 'V2 Lambda' };
const haltMessage = { height: H, plan: null };
const BY_PLAN = { stage: true, activation: 'plan', forkPlan: 'V2 Lambda' } as const;

interface Scene {
  readonly rollout?: Partial<RolloutFacts>;
  readonly chain?: Partial<ChainFacts>;
  readonly row?: Partial<RolloutNodeFacts>;
}

function position(differs: Partial<ForkPosition>): ForkPosition {
  return { height: H - 1, heightGrewAt: now, down: false, notice: null, swappedBefore: false, ...differs };
}

/** The decision for one node of a rollout at height H. By default the node is the chain's best. */
function decide(differs: Partial<ForkPosition>, { rollout, chain, row }: Scene = {}): string {
  const fork = position(differs);
  const snapshot = aSnapshot({
    rollout: { strategy: 'all_at_once', startAtHeight: H, ...rollout },
    chain: {
      bestHeight: fork.height,
      heightGrewAt: now,
      haltNoticeHeights: fork.notice ? [fork.notice.height] : [],
      ...chain,
    },
    nodes: [aRow('a', { stageState: rollout?.stage ? 'not_ready' : null, ...row })],
    fleet: [aNode('a', { fork })],
  });
  return reported(decideNext(snapshot, now));
}

describe('a rollout with a height alone', () => {
  test.each([
    ['has its plan file and hangs at the block before', { notice: plan }],
    ['has its plan file and counts the height itself', { notice: plan, height: H }],
    ['logged its halt height', { notice: haltMessage }],
    ['exited at its plan between two heartbeats', { notice: plan, height: H - 9, down: true }],
    ['logged its halt height and exited between two heartbeats', { notice: haltMessage, height: H - 9, down: true }],
  ])('starts a node that %s', (_, node) => {
    expect(decide(node)).toBe(STARTS);
  });

  test.each([
    ['merely pauses before the height', { heightGrewAt: LONG_AGO }],
    [
      'has the halt message in its log and is down far from the height',
      { notice: haltMessage, height: 35, down: true },
    ],
    ['crashed just before the height', { down: true }],
    ['has a plan file that was written ahead', { notice: plan, height: H - 2 }],
    ['has a plan file that was written ahead, and crashed early', { notice: plan, height: 100, down: true }],
    ['has the plan file of an earlier fork', { notice: { height: 300, plan: 'v1' }, down: true }],
    ['has halted for an earlier fork', { notice: { height: 300, plan: 'v1' }, height: 299 }],
    ['has the plan file of a later fork', { notice: { height: 900, plan: 'v3' } }],
  ])('does not start a node that %s', (_, node) => {
    expect(decide(node)).toBe('wait waiting_for_height (running)');
  });

  test('waits for a node that lags behind a fork, even if it is stuck', () => {
    const chain = { bestHeight: 600, haltNoticeHeights: [H, 9000] };
    expect(decide({ height: 400 }, { chain })).toBe('wait node_before_height (running)');
    expect(decide({ height: 400, heightGrewAt: LONG_AGO }, { chain })).toBe('wait node_before_height (running)');
    expect(decide({ notice: plan }, { chain })).toBe(STARTS);
  });

  test('without a sign of a fork, waits for a node that catches up but not for one that is stuck', () => {
    const chain = { bestHeight: 600 };
    expect(decide({ height: 400 }, { chain })).toBe('wait node_before_height (running)');
    expect(decide({ height: 400, heightGrewAt: LONG_AGO }, { chain })).toBe(STARTS);
  });

  test('never starts a running node that is two or more blocks before an announced fork', async () => {
    const notices = fc.constantFrom(null, plan, haltMessage);
    const rollouts = fc.constantFrom({}, BY_PLAN, { stage: true, activation: 'height' } as const);
    const node = fc.record({
      height: fc.integer({ min: 1, max: H - 2 }),
      heightGrewAt: fc.integer({ min: 0, max: now }),
      notice: notices,
      swappedBefore: fc.boolean(),
    });
    const property = fc.property(node, rollouts, fc.nat(2 * H), (fork, rollout, ahead) => {
      const chain = { bestHeight: fork.height + ahead, haltNoticeHeights: [H] };
      expect(decide(fork, { rollout, chain })).toMatch(/^wait /);
    });
    await fc.assert(property, { seed: 18, numRuns: 500 });
  });
});

describe('a rollout that a plan activates', () => {
  const rollout = BY_PLAN;

  test('swaps a halted node that was not armed, whatever the case of the name', () => {
    expect(decide({ notice: { height: H, plan: 'v2 lambda' } }, { rollout })).toBe(STARTS);
    expect(decide({ notice: { height: H, plan: 'v3' } }, { rollout })).toMatch(/^wait /);
  });

  test('does not believe a log without a height, or one that names the plan for the height at which the node is', () => {
    expect(decide({ notice: haltMessage, height: null, down: true }, { rollout })).toMatch(/^wait /);
    expect(decide({ notice: { ...plan, height: 36 }, height: 35 }, { rollout })).toMatch(/^wait /);
  });

  test('still works with the height of the block before', () => {
    expect(decide({ notice: plan }, { rollout: { ...rollout, startAtHeight: H - 1 } })).toBe(STARTS);
  });

  test('leaves an armed node to its agent, and steps in when nothing has happened for a minute', () => {
    const row = { stageState: 'armed' } as const;
    expect(decide({ notice: plan }, { rollout, row })).toBe('wait armed_for_height (running)');
    expect(decide({ notice: plan, heightGrewAt: now - 60_000 }, { rollout, row })).toBe(STARTS);
  });

  test('swaps nothing when the plan was canceled and the old binary runs past the height', () => {
    expect(decide({ height: H }, { rollout })).toMatch(/^wait node_before_height/);
    expect(decide({ height: H + 1 }, { rollout })).toBe('wait no_halt_at_height (running)');
    expect(decide({ height: H + 20, notice: plan }, { rollout })).toBe('wait no_halt_at_height (running)');
  });

  test('takes the result of a node that is past the fork on a new binary before its agent has reported the swap', () => {
    const row = { stageState: 'armed' } as const;
    expect(decide({ height: H + 4, notice: plan, binaryChanged: true }, { rollout, row })).toBe(STARTS);
    expect(decide({ height: H + 4, binaryChanged: true }, { rollout, row })).toBe('wait no_halt_at_height (running)');
  });

  test('upgrades a node that an earlier rollout took across the fork', () => {
    expect(decide({ height: H + 20, notice: plan, swappedBefore: true }, { rollout })).toBe(STARTS);
  });

  test('swaps a node without a notice once the chain has left it behind at the fork', () => {
    const chain = { bestHeight: H + 20 };
    expect(decide({}, { rollout, chain })).toMatch(/^wait /);
    expect(decide({ heightGrewAt: LONG_AGO }, { rollout, chain })).toBe(STARTS);
  });
});

describe('a fixed binary after a failed fork', () => {
  test('starts on a node whose last height is old, or which has lost its notice', () => {
    const failed = { down: true, swappedBefore: true };
    expect(decide({ ...failed, notice: plan, height: 100 }, { rollout: BY_PLAN })).toBe(STARTS);
    expect(decide(failed, { rollout: BY_PLAN })).toBe(STARTS);
  });

  test.each([H, null])('is held neither by the halted chain nor by quorum or duties (height %s)', (startAtHeight) => {
    const ids = ['a', 'b', 'c', 'd'];
    const duties = [{ name: 'proposal', free: null, waitSeconds: null, missing: [] }];
    const snapshotWith = (fork: ForkPosition) =>
      aSnapshot({
        rollout: { strategy: 'rolling', batchSize: 4, startAtHeight },
        chain: { bestHeight: H - 1, heightGrewAt: LONG_AGO, maxBlockIntervalMs: 60_000 },
        nodes: ids.map((id) => aRow(id)),
        fleet: ids.map((id) => aNode(id, { votingPower: 10n, state: 'degraded', duties, fork })),
        quorum: {},
      });
    expect(reported(decideNext(snapshotWith(position({ notice: plan })), now))).toBe('run a#1 b#1 c#1 d#1 (running)');
    expect(reported(decideNext(snapshotWith(position({})), now))).toMatch(/^pause chain_halted/);
  });
});
