import { describe, expect, test } from 'vitest';
import { decideNext } from '../rollout/decide/decide-next.ts';
import { reported } from '../testing/decision-line.ts';
import { aNode, aRow, aSnapshot, inFlight } from '../testing/snapshot-builder.ts';
import {
  ARMED_FOR_MS,
  goalToSend,
  REARM_MS,
  STAGE_AGAIN_MS,
  type StagedRollout,
  type StagedRow,
  stageGoal,
} from './staging.ts';

const now = 1_000_000;
const rollout: StagedRollout = { status: 'running', direction: 'upgrade', stage: true, activatesOnHost: false };
const fresh: StagedRow = {
  status: 'pending',
  stageGoal: null,
  stageState: null,
  stageChangedAt: null,
  hasOpenCommand: false,
  online: true,
  mayArm: true,
};
const has = (state: 'staged' | 'armed'): StagedRow => ({
  ...fresh,
  stageGoal: state,
  stageState: state,
  stageChangedAt: now,
});

describe('staging commands', () => {
  test('one is sent once, and not again while the node is staging or ready', () => {
    expect(goalToSend(rollout, fresh, now)).toBe('staged');
    const working = { ...fresh, stageGoal: 'staged', stageState: 'staging', hasOpenCommand: true } as const;
    expect(goalToSend(rollout, working, now)).toBeNull();
    expect(goalToSend(rollout, has('staged'), now)).toBeNull();
  });

  test('a node that was not ready is staged again after a while, if its agent is online', () => {
    const row = { ...has('staged'), stageState: 'not_ready', stageChangedAt: now } as const;
    expect(goalToSend(rollout, row, now + STAGE_AGAIN_MS - 1)).toBeNull();
    expect(goalToSend(rollout, row, now + STAGE_AGAIN_MS)).toBe('staged');
    expect(goalToSend(rollout, { ...row, online: false }, now + STAGE_AGAIN_MS)).toBeNull();
  });

  test('an offline agent is not asked to stage, but is asked to unstage', () => {
    expect(goalToSend(rollout, { ...fresh, online: false }, now)).toBeNull();
    const canceled = { ...rollout, status: 'canceled' } as const;
    expect(goalToSend(canceled, { ...has('armed'), online: false }, now)).toBe('unstaged');
  });

  test.each(['canceled', 'failed', 'completed', 'rolled_back'] as const)(
    'a rollout that is %s unstages what a node has not used',
    (status) => {
      expect(goalToSend({ ...rollout, status }, has('staged'), now)).toBe('unstaged');
      expect(goalToSend({ ...rollout, status }, fresh, now)).toBeNull();
    },
  );

  test('a skipped node and a rollback unstage too', () => {
    expect(goalToSend(rollout, { ...has('staged'), status: 'skipped' }, now)).toBe('unstaged');
    expect(goalToSend({ ...rollout, direction: 'rollback' }, has('staged'), now)).toBe('unstaged');
  });

  test('unstaging is repeated until the agent confirms it', () => {
    const row = { ...has('staged'), stageGoal: 'unstaged' } as const;
    const canceled = { ...rollout, status: 'canceled' } as const;
    expect(goalToSend(canceled, row, now)).toBe('unstaged');
    expect(goalToSend(canceled, { ...row, hasOpenCommand: true }, now)).toBeNull();
    expect(goalToSend(canceled, { ...row, stageState: 'unstaged' }, now)).toBeNull();
  });

  test('none is sent once the attempt has started', () => {
    for (const status of ['in_progress', 'validating', 'succeeded', 'failed', 'rolled_back'] as const) {
      expect(stageGoal({ ...rollout, status: 'canceled' }, { ...has('staged'), status })).toBeNull();
    }
  });

  test('a pause disarms and stages nothing new; a resume arms again', () => {
    const onHost = { ...rollout, activatesOnHost: true };
    const paused = { ...onHost, status: 'paused' } as const;
    expect(goalToSend(onHost, fresh, now)).toBe('armed');
    expect(goalToSend(paused, fresh, now)).toBeNull();
    expect(goalToSend(paused, has('armed'), now)).toBe('staged');
    expect(goalToSend(onHost, has('staged'), now)).toBe('armed');
  });

  test('a hold or time rule disarms, and the node is armed again once it is gone', () => {
    const onHost = { ...rollout, activatesOnHost: true };
    expect(goalToSend(onHost, { ...fresh, mayArm: false }, now)).toBe('staged');
    expect(goalToSend(onHost, { ...has('armed'), mayArm: false, online: false }, now)).toBe('staged');
    expect(goalToSend(onHost, has('staged'), now)).toBe('armed');
  });

  test('a reachable node is armed again long before its arming expires', () => {
    const onHost = { ...rollout, activatesOnHost: true };
    expect(REARM_MS * 2).toBeLessThanOrEqual(ARMED_FOR_MS);
    expect(goalToSend(onHost, has('armed'), now + REARM_MS - 1)).toBeNull();
    expect(goalToSend(onHost, has('armed'), now + REARM_MS)).toBe('armed');
    expect(goalToSend(onHost, { ...has('armed'), online: false }, now + REARM_MS)).toBeNull();
  });

  test('an unanswered disarm is sent again', () => {
    const paused = { ...rollout, activatesOnHost: true, status: 'paused' } as const;
    expect(goalToSend(paused, { ...has('armed'), stageGoal: 'staged' }, now)).toBe('staged');
  });
});

describe('the phase before the first batch', () => {
  const staging = { stage: true, batchSize: 2 } as const;

  test('no node starts until all reachable nodes have reported whether they are ready', () => {
    const nodes = [aRow('a', { stageState: 'staged' }), aRow('b', { stageState: 'not_ready' }), aRow('c')];
    const decision = decideNext(aSnapshot({ rollout: staging, nodes }), now);
    expect(decision).toMatchObject({
      kind: 'wait',
      reasons: [{ code: 'staging_nodes', params: { ready: 1, count: 3, not_ready: 1 } }],
    });
  });

  test('a node of a later batch is waited for too: staging ignores batches', () => {
    const nodes = [aRow('a', { stageState: 'staged' }), aRow('b', { batchIndex: 1, stageState: 'staging' })];
    expect(reported(decideNext(aSnapshot({ rollout: staging, nodes }), now))).toBe('wait staging_nodes (running)');
  });

  test('a node that is not ready or is offline does not block the others', () => {
    const nodes = [aRow('a', { stageState: 'not_ready' }), aRow('b')];
    const fleet = [aNode('b', { online: false })];
    expect(reported(decideNext(aSnapshot({ rollout: staging, nodes, fleet }), now))).toBe('run a#1 b#1 (running)');
  });

  test('at the scheduled height or time it blocks no node', () => {
    const late = { rollout: { ...staging, startAtHeight: 500 }, chain: { bestHeight: 500, heightGrewAt: now } };
    expect(reported(decideNext(aSnapshot({ ...late, nodes: [aRow('a')] }), now))).toBe('run a#1 (running)');
    const timed = aSnapshot({ rollout: { ...staging, startAt: now }, nodes: [aRow('a')] });
    expect(reported(decideNext(timed, now))).toBe('run a#1 (running)');
  });

  test('it resumes from rows alone: nodes in flight stay in flight, whatever was staged', () => {
    const nodes = [inFlight('a'), aRow('b', { stageState: 'staged' })];
    expect(reported(decideNext(aSnapshot({ rollout: staging, nodes }), now))).toMatch(/^run b#1/);
  });
});

describe('where the agents swap by themselves', () => {
  const rollout = { strategy: 'all_at_once', stage: true, activation: 'height', startAtHeight: 500 } as const;
  const at = (bestHeight: number) => ({ bestHeight, heightGrewAt: now });

  test('no node starts before the height, nor at the height until it has reported', () => {
    const nodes = [aRow('a', { stageState: 'armed' }), aRow('b', { stageState: 'armed' })];
    expect(reported(decideNext(aSnapshot({ rollout, chain: at(499), nodes }), now))).toMatch(/armed_for_height/);
    expect(reported(decideNext(aSnapshot({ rollout, chain: at(500), nodes }), now))).toBe(
      'wait armed_for_height (running)',
    );
  });

  test('only the nodes that still wait are counted as armed', () => {
    const nodes = [aRow('a', { stageState: 'armed', status: 'succeeded' }), aRow('b', { stageState: 'armed' })];
    const decision = decideNext(aSnapshot({ rollout, chain: at(500), nodes }), now);
    expect(JSON.stringify(decision)).toContain('"armed":1,"count":1');
  });

  test('a node that reported its swap starts at once, whatever else blocks it', () => {
    const nodes = [aRow('a', { stageState: 'activated' }), aRow('b', { stageState: 'armed' })];
    expect(reported(decideNext(aSnapshot({ rollout, chain: at(499), nodes }), now))).toMatch(/^run a#1/);
  });

  test('past the height, a reachable node that did not swap is upgraded late; an offline one is waited for', () => {
    const nodes = [aRow('a', { stageState: 'not_ready' }), aRow('b', { stageState: 'armed' })];
    const fleet = [aNode('b', { online: false })];
    expect(reported(decideNext(aSnapshot({ rollout, chain: at(501), nodes, fleet }), now))).toBe('run a#1 (running)');
  });

  test('a node that has swapped gets no more staging commands', () => {
    const row = { ...has('armed'), stageState: 'activated' } as const;
    expect(
      goalToSend({ status: 'canceled', direction: 'upgrade', stage: true, activatesOnHost: true }, row, now),
    ).toBeNull();
  });
});
