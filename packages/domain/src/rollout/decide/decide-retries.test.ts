import { describe, expect, it } from 'vitest';
import { messageOf, severityOf } from '../../reasons/reasons.ts';
import { aControl, aRow, aSnapshot, ended, inFlight, type SnapshotParts } from '../../testing/snapshot-builder.ts';
import { WHAT_HOLDS } from '../../testing/what-holds.ts';
import type { RolloutNodeFacts } from '../snapshot/rollout-snapshot.ts';
import { decideNext } from './decide-next.ts';
import { allNodesEnded } from './rollout-outcome.ts';

const NOW = 10_000_000;
const skipped = (id: string, statusReason: string, over: Partial<RolloutNodeFacts> = {}) =>
  aRow(id, { status: 'skipped', statusReason, batchIndex: -1, ...over });
const retried = (id: string, batchIndex = -1) => skipped(id, 'retry_by_operator', { batchIndex });

/** The nodes that start, or else the reasons. */
function next(parts: SnapshotParts): string[] {
  const decision = decideNext(aSnapshot(parts), NOW);
  if (decision.kind === 'run') return decision.nodes.map(({ nodeId }) => nodeId);
  return ('reasons' in decision ? decision.reasons : [decision.reason]).map(({ code }) => code);
}

it.each(['freeze', 'maintenance_window'] as const)('after the end, a %s holds only the retry of an upgrade', (gate) => {
  const { code, facts } = WHAT_HOLDS[gate];
  const retry = (direction: 'upgrade' | 'rollback') =>
    next({
      ...facts(NOW, 'retry').snapshot,
      rollout: { status: 'failed', direction },
      nodes: [ended('a', 'failed', { requestedAttempt: 2, attemptDirection: direction })],
    });
  expect(retry('upgrade')).toEqual([code]);
  expect(retry('rollback')).toEqual(['a']);
});

describe('the retry of a skipped node', () => {
  it('starts after the end, one batch at a time', () => {
    const rollout = { status: 'completed', batchSize: 2 } as const;
    expect(next({ rollout, nodes: [retried('a'), retried('b'), retried('c')] })).toEqual(['a', 'b']);
    expect(next({ rollout, nodes: [inFlight('a', { batchIndex: -1 }), retried('b'), retried('c')] })).toEqual(['b']);
  });

  it('starts in a paused rollout', () => {
    const parts = { rollout: { status: 'paused' }, controls: [aControl('pause', 1)] } as const;
    expect(next({ ...parts, nodes: [retried('a'), aRow('b')] })).toEqual(['a']);
  });

  it('overlaps no other batch, and overtakes none', () => {
    expect(next({ nodes: [retried('a'), inFlight('b')] })).toEqual(['nodes_in_flight']);
    expect(next({ nodes: [retried('a'), aRow('b')] })).toEqual(['a']);
    expect(next({ nodes: [aRow('b'), retried('a', 1)] })).toEqual(['b']);
  });

  it('waits for the canaries and their approval', () => {
    const rollout = { strategy: 'canary', migrationType: 'breaking' } as const;
    expect(next({ rollout, nodes: [retried('a'), aRow('b')] })).toEqual(['b']);
    expect(next({ rollout, nodes: [retried('a'), ended('b', 'succeeded')] })).toEqual(['waiting_for_approval']);
  });

  it('waits for the scheduled height and time', () => {
    const nodes = [retried('a')];
    expect(next({ rollout: { startAtHeight: 500 }, chain: { bestHeight: 7 }, nodes })).toEqual(['waiting_for_height']);
    expect(next({ rollout: { status: 'completed', startAt: NOW + 1 }, nodes })).toEqual(['waiting_for_start_time']);
  });

  it('starts on a halted chain, which may be waiting for it', () => {
    const chain = { bestHeight: 7, heightGrewAt: 0, maxBlockIntervalMs: 1_000 };
    expect(next({ rollout: { status: 'completed' }, chain, nodes: [retried('a')] })).toEqual(['a']);
  });
});

describe('the end of a rollout that skipped nodes', () => {
  const done = [ended('a', 'succeeded'), skipped('b', 'already_at_target')];

  it('is a warning that says how many still need the upgrade, and why', () => {
    const left = [skipped('c', 'agent_offline'), skipped('d', 'node_pinned'), skipped('e', 'agent_offline')];
    const why = allNodesEnded([...done, ...left]);
    expect(messageOf(why)).toBe(
      'All nodes have finished: 1 succeeded, 4 skipped. ' +
        '3 skipped nodes still need the upgrade: 2 offline (c, e), 1 pinned (d).',
    );
    expect(severityOf(why)).toBe('warning');
  });

  it.each([
    ['passed_on_halted_chain', 'Not confirmed by a block, because the chain had halted: z.'],
    ['passed_by_operator', 'Accepted without a passed health check: z.'],
  ])('names a node that ended as %s', (statusReason, text) => {
    expect(messageOf(allNodesEnded([{ ...ended('z', 'succeeded'), statusReason }]))).toContain(text);
  });

  it('adds nothing for nodes that run the target already', () => {
    expect(messageOf(allNodesEnded(done))).toBe('All nodes have finished: 1 succeeded, 1 skipped.');
    expect(severityOf(allNodesEnded(done))).toBe('info');
    const standby = { ...done[0], nodeId: 'standby', status: 'succeeded', statusReason: 'left_stopped' };
    expect(messageOf(allNodesEnded([...done, standby]))).toMatch(/Left stopped, without a health check: standby\.$/);
  });

  it.each([
    ['completed', 'all_nodes_ended'],
    ['canceled', 'canceled_by_operator'],
  ])('warns of a stopped node that keeps a release which has failed, when it is %s', (status, statusReason) => {
    const nodes = [ended('rpc', 'rolled_back'), { ...ended('standby', 'succeeded'), statusReason: 'left_stopped' }];
    const controls = status === 'canceled' ? [aControl('cancel', NOW)] : [];
    const { reason } = decideNext(aSnapshot({ rollout: { status, statusReason }, nodes, controls }), NOW);
    expect(messageOf(reason)).toMatch(
      /\. Left stopped.*standby\. The upgrade has failed on other nodes, so roll it back before/,
    );
  });

  it('stays short for a large fleet', () => {
    const rows = Array.from({ length: 5_000 }, (_, index) => skipped(`n${index}`, 'agent_offline'));
    expect(messageOf(allNodesEnded(rows))).toMatch(/5000 offline \(n0, .*, n9, 4990 more\)\.$/);
  });
});
