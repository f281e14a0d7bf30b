import { runAgainst } from '@hoodcloud/cli/testing/cli-run';
import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { ROLLOUT_STATUSES, type RolloutStatus } from '@hoodcloud/domain/state/rollout-status';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

/** Where each command is allowed for a breaking canary rollout with a succeeded, a failed and a pending node. */
const ALLOWED: Readonly<Record<string, readonly RolloutStatus[]>> = {
  start: ['pending'],
  pause: ['running'],
  resume: ['paused'], // and running, when a pause is pending
  approve: ['running', 'paused'],
  cancel: ['pending', 'running', 'paused'],
  force: ['pending', 'running', 'paused'],
  rollback: ['running', 'paused', 'completed', 'failed', 'canceled'],
  retry: ['running', 'paused', 'completed', 'failed', 'rolled_back'],
  skip: ['pending', 'running', 'paused'],
};
const NODE_OF: Readonly<Record<string, string>> = { retry: 'failed', skip: 'pending' };

let api: ApiFixture;
let connection: readonly string[];
beforeAll(async () => {
  api = await ApiFixture.create();
  const url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  connection = ['--url', url, '--api-key', api.key];
});
afterAll(() => api.dispose());

let chains = 0;

/** A rollout in that status on a chain of its own; its nodes are named after their status. */
async function rolloutThatIs(status: RolloutStatus): Promise<{ id: string; node: (name: string) => string }> {
  chains += 1;
  const chain = `chain-${chains}`;
  const id = await insertRollout(api.database.db, {
    chain_profile_id: chain,
    status,
    strategy: 'canary',
    migration_type: 'breaking',
    targets_resolved_at: new Date(),
  });
  for (const [batch, name] of ['succeeded', 'failed', 'pending'].entries()) {
    const node = await insertNode(api.database.db, { name: `${chain}-${name}`, chain_profile_id: chain });
    const row = { batch_index: batch, status: name as 'pending', attempt_count: name === 'pending' ? 0 : 1 };
    await insertRolloutNode(api.database.db, id, node, { ...row, previous_checksum: `sha256:${'a'.repeat(64)}` });
  }
  return { id, node: (name) => `${chain}-${name}` };
}

async function order(control: string, status: RolloutStatus, ...more: string[]) {
  const { id, node } = await rolloutThatIs(status);
  const words = NODE_OF[control] ? [id, node(NODE_OF[control])] : [id];
  return { id, ...(await runAgainst(fetch, ['rollout', control, ...words, ...more, ...connection])) };
}

describe.each(Object.entries(ALLOWED))('hoodctl rollout %s', (control, allowed) => {
  it.each(allowed)('is allowed while the rollout is %s', async (status) => {
    const [flags, out] =
      control === 'rollback' ? [['--acknowledge-state-risk'], expect.stringMatching(/^Rollback/)] : [[], ''];
    expect(await order(control, status, '--dry-run', ...flags)).toMatchObject({ code: 0, out });
  });

  it.each(ROLLOUT_STATUSES.filter((status) => !allowed.includes(status)))(
    'is refused with a message while the rollout is %s',
    async (status) => {
      const { code, err } = await order(control, status, '--dry-run');
      expect(code).toBe(1);
      expect(err).toMatch(/^✗ .+\.\n/);
    },
  );
});

it('stores no request on a dry run', async () => {
  const { id } = await order('cancel', 'running', '--dry-run');
  const controls = await api.database.db
    .selectFrom('rollout_controls')
    .selectAll()
    .where('rollout_id', '=', id)
    .execute();
  expect(controls).toEqual([]);
});

it('stores the action with its actor and reason', async () => {
  const { id } = await order('force', 'running', '--reason', 'a fork is near');
  const controls = await api.database.db
    .selectFrom('rollout_controls')
    .select(['kind', 'actor', 'reason'])
    .where('rollout_id', '=', id)
    .execute();
  expect(controls).toEqual([{ kind: 'force', actor: 'key:test', reason: 'a fork is near' }]);
});

it('shows a script the risk of a rollback, and does not accept it on its behalf', async () => {
  const { code, out, err } = await order('rollback', 'completed');
  expect({ code, out }).toEqual({ code: 1, out: '' });
  expect(err).toMatch(/-succeeded → unknown: There is no checkpoint.*--acknowledge-state-risk/s);
});

describe.each([
  ['y', 1],
  ['n', 0],
])('with the answer %s at a terminal', (typed, count) => {
  async function answer(control: string, id: string) {
    const { err } = await runAgainst(fetch, ['rollout', control, id, ...connection], typed);
    const controls = await api.database.db
      .selectFrom('rollout_controls')
      .select('kind')
      .where('rollout_id', '=', id)
      .execute();
    return { err, count: controls.length };
  }

  it(`a rollback that risks data is requested ${count} times`, async () => {
    const { id } = await rolloutThatIs('completed');
    expect(await answer('rollback', id)).toEqual({ count, err: expect.stringContaining('roll back? [y/N]') });
  });

  it(`a downgrade is started ${count} times`, async () => {
    const chain = { chain_profile_id: `downgrade-${typed}` };
    await insertNode(api.database.db, { ...chain, version: 'v3.0.0' });
    const id = await insertRollout(api.database.db, chain);
    expect(await answer('start', id)).toEqual({ count, err: expect.stringMatching(/lower than v3.*Downgrade\?/s) });
  });
});
