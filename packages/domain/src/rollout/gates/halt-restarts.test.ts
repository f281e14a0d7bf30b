import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { beforeRestart } from '../../fork/staging.ts';
import { aNode, aRow, aSnapshot } from '../../testing/snapshot-builder.ts';
import { decisionContext } from '../snapshot/decision-context.ts';
import { type OpenRestart, restartTurn } from './halt-restarts.ts';

const NOW = 1e9;
const SEEDED = { seed: 20, numRuns: 100 };
const goals = fc.constantFrom('armed', 'unstaged');

/** Node `a` is held, and `b` is free. */
function turn(goal, minutesLeft: number, open: Partial<OpenRestart>[] = [], ids = ['a', 'b']) {
  const snapshot = aSnapshot({
    rollout: { startAtHeight: 1 + minutesLeft },
    chain: { bestHeight: 1, heightGrewAt: NOW, blockIntervalMs: 60_000 },
    nodes: ids.map((id) => aRow(id)),
    fleet: [aNode('a', { hold: { actor: 'key:test', reason: 'its disk', until: 2 * NOW } }), aNode('b')],
  });
  const restarts = open.map((one) => ({ nodeId: 'c', beganAt: 0, online: true, failure: 'It is down.', ...one }));
  return restartTurn(
    snapshot.nodes.map((row) => ({ row, goal })),
    restarts,
    decisionContext(snapshot, NOW),
  );
}

it('never restarts a node while the agent of another is restarting it', async () => {
  await fc.assert(
    fc.property(goals, fc.nat(120), (goal, left) => turn(goal, left, [{ status: 'restarting' }]).next === null),
    SEEDED,
  );
});

it('restarts a held node last, and only in the last hour', async () => {
  const property = fc.property(goals, fc.nat(120), (goal, left) => {
    expect(turn(goal, left).next?.row.nodeId).toBe('b');
    expect(turn(goal, left, [], ['a']).next !== null).toBe(left <= 60);
  });
  await fc.assert(property, SEEDED);
});

it('waits for a check without limit, and near the height for its share of the time', async () => {
  const statuses = fc.constantFrom('checking', 'failed');
  const property = fc.property(goals, statuses, fc.nat(120), fc.nat(30), (goal, status, left, took) => {
    const { next } = turn(goal, left, [{ status, beganAt: NOW - took * 60_000 }]);
    expect(next !== null).toBe(left <= 60 && 3 * took >= left);
  });
  await fc.assert(property, SEEDED);
});

it('lets a node that has failed its check restart again', () => {
  expect(turn('unstaged', 600, [{ nodeId: 'b', status: 'failed' }]).next?.row.nodeId).toBe('b');
});

it('disarms a node again if its agent missed the first command', () => {
  const missed = { stageGoal: 'staged', stageState: 'armed', hasOpenCommand: false, online: true } as const;
  expect(beforeRestart('unstaged', missed)).toBe('staged');
});

it.each([
  ['a duty', { fleet: [aNode('a', { duties: [{ name: 'leader', free: false, waitSeconds: null, missing: [] }] })] }],
  ['a drained node', { awaitedInRotation: new Map([['a', { nodeId: 'b', why: 'syncing', since: 0 }]]) }],
])('waits for %s until the last hour', (_, facts) => {
  const restarts = (minutesLeft: number): boolean => {
    const row = aRow('a');
    const chain = { bestHeight: 1, heightGrewAt: NOW, blockIntervalMs: 60_000 };
    const snapshot = aSnapshot({ rollout: { startAtHeight: 1 + minutesLeft }, chain, nodes: [row], ...facts });
    return restartTurn([{ row, goal: 'armed' }], [], decisionContext(snapshot, NOW)).next !== null;
  };
  expect([restarts(61), restarts(60)]).toEqual([false, true]);
});
