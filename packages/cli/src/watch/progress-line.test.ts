import { expect, it } from 'vitest';
import { reasonView, rolloutNodeView, rolloutView } from '../testing/sample-views.ts';
import { renderProgressLine } from './progress-line.ts';

it('shows progress, active nodes and waiting reasons in one line', () => {
  const done = rolloutNodeView({ status: 'succeeded', upgrade_phase: 'COMPLETED' });
  const moving = rolloutNodeView({
    node_name: 'validator-2',
    status: 'in_progress',
    upgrade_phase: 'PREPARING',
    height: 9,
  });
  expect(renderProgressLine(rolloutView(), [done, moving])).toBe(
    'running: 1 of 4 succeeded · validator-2 preparing · node height 7 · In progress: 1 node (batch 1).',
  );
});

it.each([{ node_state: 'down' }, { online: false }, { left_stopped: true }])(
  'leaves out the height of a node with %o',
  (gone) => {
    const nodes = [rolloutNodeView({ ...gone, height: 36 }), rolloutNodeView({ height: 102 })];
    expect(renderProgressLine(rolloutView(), nodes)).toContain('node height 102');
    expect(renderProgressLine(rolloutView(), nodes.slice(0, 1))).toContain('node height 36');
  },
);

it('says what a health check waits for', () => {
  const why = [reasonView('health_window', { until: '2026-01-01T00:01:00Z' })];
  const checked = rolloutNodeView({ status: 'validating', why });
  expect(renderProgressLine(rolloutView(), [checked])).toContain('2026-01-01T00:01:00Z');
});

it('counts the nodes that a rollback has restored', () => {
  const counts = { total_nodes: 4, succeeded_nodes: 2, pending_nodes: 1, failed_nodes: 0, skipped_nodes: 0 };
  expect(renderProgressLine(rolloutView({ ...counts, direction: 'rollback' }), [])).toContain(
    '1 of 4 rolled back, 2 still on v2',
  );
});

it('does not say "completed" while a request to an ended rollout waits, and says what for', () => {
  const why = [reasonView('agent_offline', { node: 'sentry-2', since: 'ever' })];
  const lineWith = (status) => {
    const conditions = [{ type: 'Succeeded', status, reason: null, since: null }];
    return renderProgressLine(rolloutView({ status: 'completed', why, conditions }), []);
  };
  expect(lineWith('unknown')).toMatch(/^waiting: .*sentry-2/);
  expect(lineWith('true')).toBe('completed: 1 of 4 succeeded');
});
