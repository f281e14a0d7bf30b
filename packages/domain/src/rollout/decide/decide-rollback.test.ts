import { describe, expect, test } from 'vitest';
import { reported } from '../../testing/decision-line.ts';
import { aControl, aNode, aRow, aSnapshot, ended, inFlight } from '../../testing/snapshot-builder.ts';
import { decideNext } from './decide-next.ts';

const now = 10_000;
const ordered = aControl('rollback', 2_000);
const back = { direction: 'rollback', batchSize: 2 } as const;
/** A succeeded row whose rollback is requested. */
const due = (nodeId: string, durationMs: number, over = {}) =>
  ended(nodeId, 'succeeded', { requestedAttempt: 2, attemptDirection: 'rollback', durationMs, ...over });
const returned = (nodeId: string, status: 'rolled_back' | 'failed') =>
  ended(nodeId, status, {
    attemptCount: 2,
    requestedAttempt: 2,
    attemptDirection: 'rollback',
    endedAt: 4_000,
    durationMs: 5,
  });

describe('a requested rollback', () => {
  test('begins when what runs has ended, and nothing new starts meanwhile', () => {
    const nodes = [ended('a', 'succeeded'), inFlight('b'), aRow('c')];
    const draining = aSnapshot({ rollout: { batchSize: 9 }, nodes, controls: [ordered] });
    expect(reported(decideNext(draining, now))).toBe('wait rollback_draining nodes_in_flight (running)');
    const drained = aSnapshot({ nodes: [ended('a', 'succeeded'), aRow('c')], controls: [ordered] });
    expect(reported(decideNext(drained, now))).toBe('roll_back rollback_by_operator');
  });

  test.each(['paused', 'completed', 'failed', 'canceled'] as const)('begins from %s too', (status) => {
    const snapshot = aSnapshot({
      rollout: { status, statusChangedAt: 1_500 },
      nodes: [ended('a', 'succeeded')],
      controls: [aControl('cancel', 1_400), ordered],
    });
    expect(reported(decideNext(snapshot, now))).toBe('roll_back rollback_by_operator');
  });

  test('is withdrawn by a cancel that comes before it has started: the last control wins', () => {
    const snapshot = aSnapshot({ nodes: [ended('a', 'succeeded')], controls: [ordered, aControl('cancel', 2_500)] });
    expect(reported(decideNext(snapshot, now))).toBe('finish canceled canceled_by_operator');
  });

  test('clears a pause', () => {
    const snapshot = aSnapshot({
      rollout: { ...back, status: 'running' },
      nodes: [due('a', 5)],
      controls: [aControl('pause', 1_000), ordered],
    });
    expect(reported(decideNext(snapshot, now))).toBe('run a#2 (running)');
  });
});

describe('a running rollback', () => {
  test('goes in batches of batch_size, fastest first', () => {
    const nodes = [due('slow', 900), due('b', 100), due('a', 100), due('unknown', 0, { durationMs: null })];
    expect(reported(decideNext(aSnapshot({ rollout: back, nodes, controls: [ordered] }), now))).toBe(
      'run a#2 b#2 (running)',
    );
  });

  test.each([
    ['waits for a sentry, which may have cut it off', {}, 'sentry#2'],
    ['does not wait for a sentry that is offline', { online: false }, 'standby#2 sentry#2'],
    ['does not wait for a sentry that a gate blocks', { busyWithRolloutId: 'other' }, 'standby#2'],
  ])('of a node %s', (_, sentry, started) => {
    const fleet = [aNode('sentry', { nodeType: 'sentry', ...sentry })];
    const nodes = [due('standby', 100), due('sentry', 900)];
    const snapshot = aSnapshot({ rollout: back, nodes, fleet, controls: [ordered] });
    expect(reported(decideNext(snapshot, now))).toMatch(`run ${started} `);
  });

  test.each([
    [1_000, /^wait /],
    [30_000, /^run validator#2 /],
  ])('lets no other node overtake a sentry %d ms after the last sentry is back', (ago, expected) => {
    const fleet = [aNode('one', { nodeType: 'sentry' }), aNode('two', { nodeType: 'sentry', busyWithRolloutId: 'x' })];
    const nodes = [returned('one', 'rolled_back'), due('two', 900), due('validator', 100)];
    const decision = decideNext(aSnapshot({ rollout: back, nodes, fleet, controls: [ordered] }), 4_000 + ago);
    expect(reported(decision)).toMatch(expected);
    if (decision.kind === 'wait') expect(decision.until).toBe(34_000);
  });

  test('begins the next batch when the one before has ended, healthy again', () => {
    const validating = inFlight('b', { status: 'validating', attemptCount: 2, requestedAttempt: 2, startedAt: 3_000 });
    const nodes = [returned('a', 'rolled_back'), validating, due('c', 200)];
    expect(reported(decideNext(aSnapshot({ rollout: back, nodes, controls: [ordered] }), now))).toBe(
      'wait nodes_in_flight (running)',
    );
    const after = [returned('a', 'rolled_back'), returned('b', 'rolled_back'), due('c', 200)];
    expect(reported(decideNext(aSnapshot({ rollout: back, nodes: after, controls: [ordered] }), now))).toBe(
      'run c#2 (running)',
    );
  });

  test('has no canaries, no observation and no approval', () => {
    const rollout = { ...back, strategy: 'canary', migrationType: 'breaking' } as const;
    const nodes = [due('a', 5, { batchIndex: 0 }), due('b', 4, { batchIndex: 1 })];
    expect(reported(decideNext(aSnapshot({ rollout, nodes, controls: [ordered] }), now))).toBe('run b#2 a#2 (running)');
  });

  test('is not held by a halted chain', () => {
    const chain = { bestHeight: 7, heightGrewAt: 0, maxBlockIntervalMs: 1_000 };
    const nodes = [returned('a', 'rolled_back'), due('b', 4)];
    expect(reported(decideNext(aSnapshot({ rollout: back, chain, nodes, controls: [ordered] }), now))).toBe(
      'run b#2 (running)',
    );
  });

  test('obeys max_in_flight', () => {
    const nodes = [due('a', 1), due('b', 2)];
    const rollout = { ...back, maxInFlight: 1 };
    expect(reported(decideNext(aSnapshot({ rollout, nodes, controls: [ordered] }), now))).toBe('run a#2 (running)');
  });

  test('a node that a gate blocks does not block the rollback of others', () => {
    const nodes = [due('a', 1), due('b', 2), due('c', 3)];
    const fleet = [aNode('a', { busyWithRolloutId: 'r2' })];
    const snapshot = aSnapshot({ rollout: back, nodes, fleet, controls: [ordered] });
    expect(reported(decideNext(snapshot, now))).toBe('run b#2 c#2 (running)');
    const left = aSnapshot({
      rollout: back,
      nodes: [due('a', 1), returned('b', 'rolled_back')],
      fleet,
      controls: [ordered],
    });
    expect(reported(decideNext(left, now))).toBe('wait node_busy (running)');
  });

  test('an expired offer is repeated within its batch, and no other node joins the batch', () => {
    const taken = inFlight('a', { attemptCount: 2, requestedAttempt: 2 });
    const nodes = [taken, due('b', 2, { offeredAt: now - 60_000 }), due('c', 3)];
    expect(reported(decideNext(aSnapshot({ rollout: back, nodes, controls: [ordered] }), now))).toBe(
      'run b#2 (running)',
    );
  });

  test('a retry that was requested earlier no longer starts', () => {
    const nodes = [ended('f', 'failed', { requestedAttempt: 2 }), returned('a', 'rolled_back')];
    expect(reported(decideNext(aSnapshot({ rollout: back, nodes, controls: [ordered] }), now))).toBe(
      'finish rolled_back rollback_completed',
    );
  });

  test('rows that never ran are left alone', () => {
    const nodes = [aRow('p'), ended('f', 'failed'), returned('a', 'rolled_back')];
    expect(reported(decideNext(aSnapshot({ rollout: back, nodes, controls: [ordered] }), now))).toBe(
      'finish rolled_back rollback_completed',
    );
  });

  test('can be paused and resumed', () => {
    const nodes = [inFlight('a', { attemptCount: 2, requestedAttempt: 2 }), due('b', 2)];
    const controls = [ordered, aControl('pause', 5_000)];
    expect(reported(decideNext(aSnapshot({ rollout: back, nodes, controls }), now))).toBe(
      'wait pausing paused_by_operator nodes_in_flight (running)',
    );
    const still = [returned('a', 'rolled_back'), due('b', 2)];
    expect(reported(decideNext(aSnapshot({ rollout: back, nodes: still, controls }), now))).toBe(
      'pause paused_by_operator',
    );
    const paused = { ...back, status: 'paused', statusReason: 'paused_by_operator', statusChangedAt: 6_000 } as const;
    const resumed = aSnapshot({ rollout: paused, nodes: still, controls: [...controls, aControl('resume', 7_000)] });
    expect(reported(decideNext(resumed, now))).toBe('run b#2 (running)');
  });

  test('can be canceled, and requested again afterwards', () => {
    const nodes = [returned('a', 'rolled_back'), due('b', 2)];
    const controls = [ordered, aControl('cancel', 5_000)];
    expect(reported(decideNext(aSnapshot({ rollout: back, nodes, controls }), now))).toBe(
      'finish canceled canceled_by_operator',
    );
    const over = { ...back, status: 'canceled', statusChangedAt: 6_000 } as const;
    expect(reported(decideNext(aSnapshot({ rollout: over, nodes, controls }), now))).toBe(
      'finish canceled canceled_by_operator',
    );
    const again = aSnapshot({ rollout: over, nodes, controls: [...controls, aControl('rollback', 7_000)] });
    expect(reported(decideNext(again, now))).toBe('roll_back rollback_by_operator');
  });
});

describe('a node that fails its rollback', () => {
  const failed = returned('a', 'failed');
  const paused = { ...back, status: 'paused', statusReason: 'rollback_failed', statusChangedAt: 5_000 } as const;
  const decide = (over: Parameters<typeof aSnapshot>[0]) =>
    reported(decideNext(aSnapshot({ rollout: back, nodes: [failed, due('b', 4)], controls: [ordered], ...over }), now));

  test('pauses the rollback, whatever failures the upgrade tolerated', () => {
    const rollout = { ...back, failureThreshold: 1, forceContinue: true };
    expect(decide({ rollout, controls: [aControl('force', 1_000), ordered] })).toBe('pause rollback_failed');
  });

  test('lets the rest of its batch finish first', () => {
    const nodes = [failed, inFlight('b', { attemptCount: 2, requestedAttempt: 2 }), due('c', 4)];
    expect(decide({ nodes })).toBe('wait pausing rollback_failed nodes_in_flight (running)');
  });

  test('is acknowledged by a resume, and the next failure pauses again unless the rollback was forced', () => {
    const nodes = [failed, { ...returned('b', 'failed'), endedAt: 7_000 }, due('c', 4)];
    for (const kind of ['resume', 'force'] as const) {
      const controls = [ordered, aControl(kind, 6_000)];
      expect(decide({ rollout: paused, controls })).toBe('run b#2 (running)');
      expect(decide({ nodes, controls })).toBe(kind === 'force' ? 'run c#2 (running)' : 'pause rollback_failed');
    }
  });

  test('can be retried during the pause, which lasts until the resume', () => {
    expect(decide({ rollout: paused, nodes: [{ ...failed, requestedAttempt: 3 }, due('b', 4)] })).toBe(
      'run a#3 (paused)',
    );
    expect(decide({ rollout: paused, nodes: [returned('a', 'rolled_back'), due('b', 4)] })).toBe(
      'pause rollback_failed',
    );
  });

  test('does not pause if it was offline, or failed before this rollback was requested', () => {
    expect(decide({ nodes: [{ ...failed, statusReason: 'agent_offline' }, due('b', 4)] })).toBe('run b#2 (running)');
    expect(decide({ controls: [ordered, aControl('rollback', 6_000)] })).toBe('run b#2 (running)');
  });

  test('is not retried after a cancel that arrived as the rollback ended', () => {
    const rollout = { ...back, status: 'failed', statusReason: 'rollback_incomplete' } as const;
    const controls = [ordered, aControl('cancel', 6_000)];
    expect(decide({ rollout, controls, nodes: [{ ...failed, requestedAttempt: 3 }] })).toBe(
      'finish failed rollback_incomplete',
    );
  });
});

describe('the end of a rollback', () => {
  test('is rolled_back when every node was rolled back; a node whose upgrade failed does not count', () => {
    const nodes = [returned('a', 'rolled_back'), ended('up', 'failed'), ended('undone', 'rolled_back')];
    expect(decideNext(aSnapshot({ rollout: back, nodes, controls: [ordered] }), now)).toEqual({
      kind: 'finish',
      status: 'rolled_back',
      reason: { code: 'rollback_completed', params: { count: 1 } },
    });
  });

  test.each(['health_check_abandoned', 'failed_rollback', 'agent_unreachable'])(
    'is failed while an upgrade that ended as %s is not undone',
    (statusReason) => {
      const nodes = [returned('a', 'rolled_back'), ended('left', 'failed', { statusReason })];
      const failed = { ...back, status: 'failed', statusReason: 'rollback_incomplete', statusChangedAt: 9_000 };
      for (const rollout of [back, failed]) {
        expect(decideNext(aSnapshot({ rollout, nodes, controls: [ordered] }), now)).toMatchObject({
          status: 'failed',
          reason: { params: { count: 1, detail: 'May be on the new version: left.' }, nodeIds: ['left'] },
        });
      }
    },
  );

  test('is failed, and names the nodes that were not rolled back', () => {
    const nodes = [returned('a', 'rolled_back'), returned('b', 'failed')];
    expect(decideNext(aSnapshot({ rollout: back, nodes, controls: [ordered] }), now)).toMatchObject({
      kind: 'finish',
      status: 'failed',
      reason: { code: 'rollback_incomplete', params: { count: 1 }, nodeIds: ['b'] },
    });
  });

  test('is not restarted by the control that started it', () => {
    const rollout = { ...back, status: 'rolled_back', statusChangedAt: 9_000 } as const;
    const snapshot = aSnapshot({ rollout, nodes: [returned('a', 'rolled_back')], controls: [ordered] });
    expect(reported(decideNext(snapshot, now))).toBe('finish rolled_back rollback_completed');
  });
});

test('retries of a rollback that has ended keep to the batch size', () => {
  const retried = { status: 'failed', attemptDirection: 'rollback', attemptCount: 2, requestedAttempt: 3 } as const;
  const nodes = ['a', 'b', 'c'].map((nodeId) => aRow(nodeId, retried));
  const snapshot = aSnapshot({ rollout: { status: 'failed', direction: 'rollback', batchSize: 2 }, nodes });
  expect(decideNext(snapshot, 0)).toMatchObject({ kind: 'run', nodes: [{ nodeId: 'a' }, { nodeId: 'b' }] });
});
