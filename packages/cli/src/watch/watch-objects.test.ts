import { expect, it } from 'vitest';
import { runAgainst, runWith } from '../testing/cli-run.ts';
import { ROLLOUT_ID, reasonView, rolloutView } from '../testing/sample-views.ts';

const objects = (out: string) =>
  out
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as { type: string });

it('a watch with --output json is one object a line, the last with the exit code', async () => {
  const { code, out } = await runWith(
    ({ path }) => {
      if (/\/nodes/.test(path)) return { body: { items: [], next_cursor: null } };
      return { body: /\/events/.test(path) ? '' : rolloutView({ status: 'failed' }) };
    },
    ...`rollout status ${ROLLOUT_ID} --watch --output json`.split(' '),
  );
  expect(code).toBe(1);
  expect(objects(out)).toEqual([
    { type: 'rollout', rollout: expect.objectContaining({ id: ROLLOUT_ID, status: 'failed' }) },
    { type: 'end', exit_code: 1, sentence: 'Failed.', next: `hoodctl rollout nodes ${ROLLOUT_ID}` },
  ]);
});

it('a group watch with --output json has the same format', async () => {
  const why = [reasonView('all_components_ended', { completed: 1, of: 1, skipped: 0 })];
  const group = { id: ROLLOUT_ID, status: 'completed', status_reason: null, why, components: [] };
  const { code, out } = await runWith(
    () => ({ body: group }),
    ...`group status ${ROLLOUT_ID} --watch --output json`.split(' '),
  );
  expect(code).toBe(0);
  expect(objects(out)).toEqual([
    { type: 'group', group: expect.objectContaining({ status: 'completed' }) },
    { type: 'end', exit_code: 0 },
  ]);
});

it.each([
  ['upgrade', 0, 'cancel or resume'],
  ['upgrade', 1, 'rollback, cancel or resume'],
  ['rollback', 1, 'cancel or resume'],
])(
  'the watch of a group whose %s pauses after %i nodes ends with what can be done',
  async (direction, succeeded_nodes, advice) => {
    const paused = { status: 'paused', direction, waiting: { kind: 'pause' } };
    const group = {
      id: ROLLOUT_ID,
      status_reason: null,
      why: [],
      components: [{ rollout_id: null, status: null, succeeded_nodes }],
      ...paused,
    };
    const { code, out } = await runWith(() => ({ body: group }), 'group', 'status', ROLLOUT_ID, '--watch');
    expect(code).toBe(3);
    expect(out).toContain(`Next: hoodctl group show ${ROLLOUT_ID}   (see why, then ${advice})`);
  },
);

it.each(['upgrade', 'rollback'])('a failure in the %s of a group suggests a rollback only once', async (direction) => {
  const counts = { succeeded_nodes: 1, failed_nodes: 1, total_nodes: 2 };
  const paused = { status: 'paused', direction, status_reason: null, why: [] };
  const components = [{ rollout_id: ROLLOUT_ID, binary_name: 'geth', target_version: 'v2', ...counts, ...paused }];
  const items = [{ node_name: 'n1', status: 'failed', error_message: 'It crashed.' }];
  const body = { id: ROLLOUT_ID, components, items, waiting: { kind: 'pause' }, ...paused };
  const { out } = await runWith(() => ({ body }), 'group', 'status', ROLLOUT_ID, '--watch');
  expect(out).toContain('It crashed.');
  expect(out.includes('hoodctl group rollback')).toBe(direction === 'upgrade');
});

it('an action with --watch does not replay the events from before it', async () => {
  const event = {
    subject_type: 'rollout',
    node_id: null,
    severity: 'info',
    data: {},
    occurred_at: '2026-01-01T00:00:00Z',
  };
  const events = [
    { ...event, seq: 1, kind: 'rollout_started' },
    { ...event, seq: 2, kind: 'rollout_canceled' },
  ];
  const { out } = await runAgainst(
    async (input) => {
      const url = String(input);
      if (url.includes('newest')) return Response.json({ items: events.slice(0, 1) });
      if (url.includes('/events'))
        return new Response(events.map((one) => `data: ${JSON.stringify(one)}\n\n`).join(''));
      return Response.json(
        url.includes('/nodes') ? { items: [], next_cursor: null } : rolloutView({ status: 'canceled' }),
      );
    },
    ['rollout', 'cancel', ROLLOUT_ID, '--watch'],
  );
  expect(out).toContain('rollout canceled');
  expect(out).not.toContain('rollout started');
});

it.each([
  ['start', 1],
  ['status', 1],
  ['resume', 0],
])('a watched "rollout %s" exits with %i when somebody has rolled the rollout back', async (command, expected) => {
  const { code, out, err } = await runAgainst(
    async (input) => {
      const url = String(input);
      if (url.includes('newest') || url.includes('/nodes')) return Response.json({ items: [], next_cursor: null });
      return url.includes('/events')
        ? new Response('')
        : Response.json(rolloutView({ status: 'rolled_back', direction: 'rollback' }));
    },
    ['rollout', command, ROLLOUT_ID, '--watch'],
  );
  expect(out + err).toContain('Rolled back.');
  expect(code).toBe(expected);
});

it.each([
  [['after'], 3],
  [['halted'], 5],
  [['halted', 'after'], 5],
])('a watch of a stalled check that sees the fork as %j exits with %i', async (phases, expected) => {
  const stalled = rolloutView({ status: 'paused', status_reason: reasonView('health_check_stalled') });
  let looks = 0;
  const { code } = await runWith(
    ({ path }) => {
      if (/\/nodes/.test(path)) return { body: { items: [], next_cursor: null } };
      return { body: /\/events/.test(path) ? '' : { ...stalled, fork: { phase: phases[looks++] ?? phases.at(-1) } } };
    },
    ...`rollout status ${ROLLOUT_ID} --watch --timeout 1s --output json`.split(' '),
  );
  expect(code).toBe(expected);
});

it('a group that waits for an approval names the rollout to approve', async () => {
  const running = { status: 'running', status_reason: null, why: [] };
  const components = [
    { rollout_id: 'done', ...running },
    { rollout_id: 'asks', ...running, blocked_by: [reasonView('waiting_for_approval')] },
  ];
  const body = { id: ROLLOUT_ID, components, items: [], ...running };
  const { code, out } = await runWith(() => ({ body }), 'group', 'status', ROLLOUT_ID, '--watch');
  expect([code, out.trim().split('\n').at(-1)]).toEqual([3, 'Next: hoodctl rollout approve asks']);
});
