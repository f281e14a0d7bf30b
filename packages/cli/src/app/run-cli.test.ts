import { expect, it } from 'vitest';
import { runAgainst, runWith } from '../testing/cli-run.ts';
import { planView, ROLLOUT_ID, reasonView, rolloutView } from '../testing/sample-views.ts';

const rollout = (differs: Parameters<typeof rolloutView>[0]) => () => ({ body: rolloutView(differs) });

it('exits 2 for a wrong command line and sends nothing', async () => {
  const unknown = await runWith(() => null, 'rollout', 'strat');
  expect(unknown).toMatchObject({ code: 2, requests: [] });
  expect(unknown.err).toContain('start');
  const missing = await runWith(() => null, 'rollout', 'create', '--chain', 'demo');
  expect(missing).toMatchObject({ code: 2, requests: [] });
  expect(missing.err).toContain('needs --strategy');
  expect((await runWith(() => null, 'rollout', 'create', '--threshold', '3')).code).toBe(2);
});

it('warns of a repeated flag whose earlier value is dropped, without printing a value', async () => {
  const plan = (...flags: string[]) =>
    runWith(() => ({ body: planView() }), 'rollout', 'plan', '--chain=demo', '--strategy=canary', ...flags);
  const { code, err } = await plan('--type=rpc', '--type=validator', '--api-key=first', '--api-key=second');
  expect(code).toBe(4);
  expect(err).toContain('--type was given more than once. Only its last value counts.');
  expect(err).toContain('--api-key was given more than once.');
  expect(err).not.toMatch(/first|second/);
  const kept = await plan('--type=rpc', '--type=rpc', '--canary-label=a=1', '--canary-label=b=2');
  expect(kept.err).not.toContain('more than once');
});

it.each([[['--version', 'v1']], [['--version=v1']]])('pins a node with %j', async (flag) => {
  const { requests } = await runWith(() => null, '--output', 'json', 'node', 'pin', ROLLOUT_ID, '--reason=x', ...flag);
  expect(requests.map(({ body }) => body)).toEqual([{ reason: 'x', version: 'v1' }]);
});

it.each([
  [500, 3],
  [null, 0],
])('checks an unready upgrade without an estimate and with the height %s: exit %s', async (height, code) => {
  const upgrade = { state: 'needs_binary', height, due_at: null, expected_at: null, problems: [], nodes: {} };
  const answer = () => ({ body: { items: [upgrade], next_cursor: null } });
  expect((await runWith(answer, 'upcoming', '--within=24h', '--check', '--output=json')).code).toBe(code);
});

it('exits 0 for help and shows examples', async () => {
  const help = await runWith(() => null, 'rollout', 'create', '--help');
  expect(help.code).toBe(0);
  expect(help.out).toContain('rollout create -f rollout.yaml --start --watch');
});

it.each([
  ['running', {}, 0],
  ['completed', {}, 0],
  ['failed', {}, 1],
  ['canceled', {}, 1],
  ['paused', {}, 3],
  ['paused', { in_flight_nodes: 1, status_reason: reasonView('health_check_stalled') }, 3],
  ['running', { waiting: { kind: 'wait', until: null, reasons: [reasonView('waiting_for_approval')] } }, 3],
] as const)('reports the status of a rollout in the exit code: %s', async (status, differs, code) => {
  const run = await runWith(rollout({ ...differs, status } as never), 'rollout', 'status', ROLLOUT_ID);
  expect(run).toMatchObject({ code, err: '' });
});

it('exits 4 when a plan would change nodes, 0 when it has nothing to do, 1 when it cannot be carried out', async () => {
  const plan = (body: unknown) =>
    runWith(() => ({ body }), 'rollout', 'plan', '--chain=demo', '--type=validator', '--strategy=canary');
  expect((await plan(planView())).code).toBe(4);
  expect((await plan(planView({ batches: [] }))).code).toBe(0);
  const skipping = (code) => planView({ batches: [], ineligible: [{ node_name: 'a', reason: reasonView(code) }] });
  expect((await plan(skipping('already_at_target'))).code).toBe(0);
  expect((await plan(skipping('agent_offline'))).code).toBe(1);
  const broken = await plan(
    planView({ violations: [{ field: '', code: 'same_version', message: 'Nothing would change.' }] }),
  );
  expect(broken.code).toBe(1);
  expect(broken.out).toContain('Nothing would change. (same_version)');
});

it('shows an API error with its fields and the next step', async () => {
  const refused = {
    status: 422,
    body: {
      code: 'invalid_rollout',
      detail: 'The rollout breaks 2 rules.',
      errors: [
        { field: 'body.target_version', code: 'same_version', message: 'target_version equals source_version.' },
        { field: '', code: 'no_recovery_plan', message: 'A breaking migration needs a recovery_plan.' },
      ],
    },
  };
  const run = await runWith(
    () => refused,
    'rollout',
    'create',
    '--chain=demo',
    '--type=validator',
    '--strategy=canary',
  );
  expect(run.code).toBe(1);
  expect(run.err).toBe(
    '✗ The rollout breaks 2 rules.\n' +
      '  - body.target_version: target_version equals source_version.\n' +
      '  - A breaking migration needs a recovery_plan.\n' +
      '  Next: fix the errors above, then preview the rollout: hoodctl rollout plan --help\n',
  );
  const unknown = await runWith(() => ({ status: 401, body: { detail: 'Unknown key.' } }), 'rollout', 'list');
  expect(unknown.err).toContain('Next: hoodctl login');
});

it('reports an unreachable control plane with its URL', async () => {
  const refused = Object.assign(new TypeError('fetch failed'), { cause: { code: 'ECONNREFUSED' } });
  const run = await runAgainst(() => Promise.reject(refused), ['rollout', 'list']);
  expect(run.code).toBe(1);
  expect(run.err).toContain('✗ Cannot reach http://control.test');
});

it('sends the API key, and an Idempotency-Key with every action', async () => {
  const { requests } = await runWith(pausedOnRequest(), 'rollout', 'pause', ROLLOUT_ID, '--reason', 'exchange');
  const order = requests.find(({ method }) => method === 'POST');
  expect(order).toMatchObject({ path: `/api/v1/rollouts/${ROLLOUT_ID}/pause`, body: { reason: 'exchange' } });
  expect(order?.headers.get('authorization')).toBe('Bearer key');
  expect(order?.headers.get('idempotency-key')).toMatch(/^[0-9a-f-]{36}$/);
});

it('shows the state after an action has taken effect', async () => {
  const { out, code } = await runWith(pausedOnRequest(), 'rollout', 'pause', ROLLOUT_ID);
  expect(code).toBe(0);
  expect(out).toMatch(/^Status +paused/m);
});

/** A rollout that stays running until the second poll after a pause request. */
function pausedOnRequest() {
  let looks = 0;
  return ({ method }: { method: string }) => {
    if (method === 'POST') return { body: rolloutView() };
    looks += 1;
    return { body: rolloutView(looks > 1 ? { status: 'paused' } : {}) };
  };
}

it('finds the latest rollout, and one by a prefix of its id', async () => {
  const answer = ({ path }: { path: string }) =>
    path.includes('?') ? { body: { items: [rolloutView()], next_cursor: null } } : { body: rolloutView() };
  for (const given of ['latest', '1111']) {
    const { requests } = await runWith(answer, 'rollout', 'status', given);
    expect(requests.at(-1)?.path).toBe(`/api/v1/rollouts/${ROLLOUT_ID}`);
  }
  const none = await runWith(answer, 'rollout', 'status', '9');
  expect(none).toMatchObject({ code: 1 });
  expect(none.err).toContain('Next: hoodctl rollout list');
});

it("prints the API's value unchanged as JSON and YAML", async () => {
  const json = await runWith(rollout({}), 'rollout', 'status', ROLLOUT_ID, '--output', 'json');
  expect(JSON.parse(json.out)).toEqual(rolloutView());
  const yaml = await runWith(rollout({}), '--output', 'yaml', 'rollout', 'status', ROLLOUT_ID);
  expect(yaml.out).toContain(`id: ${ROLLOUT_ID}\n`);
});

it.each(['', 'upgrade', 'rollout', 'rollout plan', 'rollout create', 'group', 'group create', 'node'])(
  'fits the help of "hoodctl %s" on a screen, and has the rest behind --help-all',
  async (path) => {
    const help = async (flag: string) => (await runWith(() => null, ...`${path} ${flag}`.trim().split(' '))).out;
    const [short, full] = [await help('--help'), await help('--help-all')];
    expect(short.split('\n').length).toBeLessThanOrEqual(30);
    expect(short).toContain(`${path} --help-all`);
    expect(full.length).toBeGreaterThan(short.length);
  },
);

it('suggests and completes a flag that the short help leaves out', async () => {
  expect((await runWith(() => null, 'upgrade', '--help')).out).not.toContain('--halt-height');
  expect((await runWith(() => null, 'upgrade', 'a', 'v1', '--halt-heigth')).err).toContain('--halt-height');
  expect((await runWith(() => null, 'completion', 'bash')).out).toContain('--halt-height');
});
