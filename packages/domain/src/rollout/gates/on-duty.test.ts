import { describe, expect, test } from 'vitest';
import type { NodeDuty } from '../../node/node-duty.ts';
import { reported } from '../../testing/decision-line.ts';
import { aNode, aRow, aSnapshot, ended, type SnapshotParts } from '../../testing/snapshot-builder.ts';
import { decideNext } from '../decide/decide-next.ts';
import type { FleetNodeFacts, RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';

const now = 10_000;
const duty = (over: Partial<NodeDuty> = {}): NodeDuty => ({
  name: 'proposer',
  free: false,
  waitSeconds: null,
  missing: [],
  ...over,
});

function decided(node: Partial<FleetNodeFacts>, row: RolloutNodeFacts = aRow('a'), over: SnapshotParts = {}) {
  return decideNext(aSnapshot({ nodes: [row], fleet: [aNode('a', node)], ...over }), now);
}

describe('a node that has a duty', () => {
  test('is not stopped, and says how long until its next free window', () => {
    const decision = decided({ duties: [duty({ waitSeconds: 42 })] });
    expect(reported(decision)).toBe('wait on_duty (running)');
    const next = 'its next free window starts in about 42 s';
    expect(decision).toMatchObject({ until: now + 42_000, reasons: [{ params: { duty: 'proposer', next } }] });
  });

  test('is checked again in ten seconds without an estimate, and at least every minute', () => {
    expect(decided({ duties: [duty()] })).toMatchObject({ until: now + 10_000 });
    expect(decided({ duties: [duty({ waitSeconds: 3_600 })] })).toMatchObject({ until: now + 60_000 });
    expect(decided({ duties: [duty({ waitSeconds: -5 })] })).toMatchObject({ until: now + 1_000 });
  });

  test('starts when it is free of all its duties, and reports each one that blocks it', () => {
    const free = duty({ free: true });
    expect(reported(decided({ duties: [free] }))).toBe('run a#1 (running)');
    const other = duty({ name: 'attestations' });
    expect(decided({ duties: [free, other, duty({ name: 'sync-committee' })] })).toMatchObject({
      reasons: [{ params: { duty: 'attestations' } }, { params: { duty: 'sync-committee' } }],
    });
  });

  test('counts as on duty when that is unknown, and the missing metric is named', () => {
    const decision = decided({ duties: [duty({ free: null, missing: ['slots_to_next'] })] });
    expect(reported(decision)).toBe('wait duty_unknown (running)');
    expect(decision).toMatchObject({ reasons: [{ params: { what: 'its metric slots_to_next is' } }] });
  });

  test('waits as a retry too; one person can override that duty for the rollout', () => {
    const retry = ended('a', 'failed', { requestedAttempt: 2 });
    const rollout = { failureThreshold: 1 };
    expect(reported(decided({ duties: [duty()] }, retry, { rollout }))).toBe('wait on_duty (running)');
    const overrides = [{ rule: 'duty/proposer', actor: 'bob', reason: 'now', createdAt: 0, expiresAt: now + 1 }];
    expect(reported(decided({ duties: [duty()] }, retry, { rollout, overrides }))).toBe('run a#2 (running)');
  });

  test('is rolled back whatever its duties: the release may keep it from them', () => {
    const row = ended('a', 'succeeded', { requestedAttempt: 2, attemptDirection: 'rollback' });
    const rollout = { direction: 'rollback' } as const;
    expect(reported(decided({ duties: [duty({ free: null })] }, row, { rollout }))).toBe('run a#2 (running)');
  });

  test('that is down has none to miss', () => {
    expect(reported(decided({ state: 'down', duties: [duty({ free: null })] }))).toBe('run a#1 (running)');
  });
});
