import { forkHeightOf } from '@hoodcloud/controlplane/rollouts/release/release-spec';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { elf, sha256, UpgradeRig } from './upgrade-rig.ts';

let rig: UpgradeRig;
beforeAll(async () => {
  rig = await UpgradeRig.open();
});
afterAll(() => rig.dispose());

const FORK = ['--fork-plan', 'V2 Lambda'];
const upgrade = (chain: string, version: string, ...more: string[]) => [
  'upgrade',
  chain,
  version,
  '--no-watch',
  ...more,
];

async function released(options: Parameters<UpgradeRig['chain']>[0] = {}): Promise<string> {
  const chain = await rig.chain(options);
  for (const tag of ['v2.0.0', 'v2.0.1'])
    rig.github.release(`o/${chain}`, { tag, assets: { 'cometbft-linux-amd64': elf(tag) } });
  return chain;
}

async function announced(options: Parameters<UpgradeRig['chain']>[0] = {}): Promise<string> {
  const chain = await released(options);
  await rig.hoodctl(['upcoming', 'announce', chain, '--plan', 'V2 Lambda', '--height', '500']);
  return chain;
}

it('explains a fork without a binary, and offers the command that arms it', async () => {
  const chain = await announced();
  const next = `hoodctl upgrade ${chain} VERSION --fork-plan "V2 Lambda" --file PATH`;
  const { out, err } = await rig.hoodctl(['upcoming', 'show', `${chain}/V2 Lambda`]);
  expect(out).toMatch(/^State +needs_binary \(no release is known for it yet\)$/m);
  expect(err).toContain(`Next: ${next}`);
  expect((await rig.hoodctl(['upcoming', '--chain', chain])).err).toContain(next);
});

it('promises neither a rollback nor readiness when it arms a fork', async () => {
  const chain = await announced({ nodes: [{ agent_capabilities: [...AGENT_CAPABILITIES] }] });
  const binaries = [{ name: 'cometbft', releases: { github: `o/${chain}` } }];
  const profile = { chain_profile_id: chain, extends: 'cosmos-sdk', binaries };
  await rig.api.writeConfig(`${chain}/profile.yaml`, JSON.stringify(profile));
  const { code, out, err } = await rig.hoodctl(upgrade(chain, 'v2.0.0', ...FORK, '--yes'));
  expect(code, out + err).toBe(0);
  expect(out).not.toContain('double_sign_check_height');
  expect(out).not.toMatch(/Declare such an upgrade|A rollback assumes/);
  expect(out).toContain('The fork is not ready until every host has verified the release');
  expect((await rig.hoodctl(['rollout', 'status', 'latest'])).out).not.toContain('A rollback assumes');
});

it('remembers that a rollout is a fork even if the operator sets its halt height', async () => {
  const chain = await released();
  const { code, out, err } = await rig.hoodctl(upgrade(chain, 'v2.0.0', '--halt-height', '500', '--yes'));
  expect(code, out + err).toBe(0);
  const { rows } = await rig.api.database.pool.query('select * from rollouts where chain_profile_id = $1', [chain]);
  expect(forkHeightOf(rows[0])).toBe(500);
});

it('does not call it nothing to do if a fork ahead is given what the nodes run', async () => {
  const node = { version: 'v2.0.0', runningChecksum: `sha256:${sha256(elf('v2.0.0'))}`, height: 100 };
  const chain = await announced({ nodes: [node] });
  for (const more of [[], ['--replace']]) {
    const run = await rig.hoodctl(upgrade(chain, 'v2.0.0', ...FORK, '--yes', ...more));
    expect(run).toMatchObject({ code: 1, out: expect.stringContaining('No node is armed') });
  }
});

it('says that the earlier release stays armed if its replacement is not started', async () => {
  const chain = await announced();
  await rig.hoodctl(upgrade(chain, 'v2.0.0', ...FORK, '--yes'));
  for (const version of ['v2.0.1', 'v2.0.9']) {
    const { code, err } = await rig.hoodctl(upgrade(chain, version, ...FORK));
    expect([code > 0, err]).toEqual([true, expect.stringMatching(/armed with cometbft v2.0.0 stay armed with it/)]);
  }
});

it('plans again if a node changes while the operator reads the plan', async () => {
  const chain = await announced({ nodes: [{}, { name: 'leaving' }] });
  const { pool } = rig.api.database;
  // Changes the node in the transaction that saves the first plan.
  await pool.query(`
    create function leave() returns trigger language plpgsql as
      $$ begin update nodes set state = 'provisioning' where name = 'leaving'; return new; end $$;
    create trigger leave after insert on rollout_plans for each row execute function leave()`);
  const { code, out, err } = await rig.hoodctl(upgrade(chain, 'v2.0.0', ...FORK), ['y', 'y']);
  await pool.query('drop function leave cascade');
  expect([code, err]).toEqual([0, expect.stringContaining('leaving was to be upgraded and would be skipped now')]);
  expect(out).toMatch(/Batch 1.*leaving.*Skipped: leaving/s);
});

it.each([
  [[], 'wait', 'Offline: away'],
  [['--offline', 'skip'], 'skip', 'Not armed: away'],
])('with %j, a fork has the offline policy %s, and warns of the node', async (more, policy, warning) => {
  const away = { name: `away-${policy}`, last_heartbeat_at: new Date(0) };
  const chain = await announced({ nodes: [{}, away] });
  const { out } = await rig.hoodctl(upgrade(chain, 'v2.0.0', ...FORK, '--yes', ...more));
  expect(await rig.rollouts(chain)).toMatchObject([{ offline_policy: policy }]);
  expect(out).toContain(warning);
});

it('does not take a patch for the release of a fork that the chain has crossed without one node', async () => {
  const nodes = [
    { version: 'v2.0.0', height: 600 },
    { state: 'down', height: 100 },
  ] as const;
  const chain = await rig.chain({ nodes });
  rig.github.release(`o/${chain}`, { tag: 'v2.0.1', assets: { 'cometbft-linux-amd64': elf('v2.0.1') } });
  const pace = { chain_profile_id: chain, best_height: 400, grew_at: new Date() };
  await rig.api.database.db.insertInto('chain_heights').values(pace).execute();
  await rig.hoodctl(['upcoming', 'announce', chain, 'v2.0.0', '--plan', 'V2 Lambda', '--height', '500']);
  await rig.api.database.pool.query('update chain_heights set best_height = 600 where chain_profile_id = $1', [chain]);
  const { code, out, err } = await rig.hoodctl(upgrade(chain, 'v2.0.1', '--yes'));
  expect(code, out + err).toBe(0);
  expect(await rig.rollouts(chain)).toMatchObject([{ start_at_height: null }]);
});

// A policy acts on a manifest as soon as the command has stored it.
describe.each([
  ['before the command has planned', /rollout-plans$/],
  ['after its plan', /start$/],
])('if somebody else starts a rollout %s', (_, path) => {
  async function overtaken(ours, theirs) {
    const send = globalThis.fetch;
    const spy = vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
      if (!path.test(String(url))) return send(url, init);
      spy.mockRestore();
      expect(await rig.hoodctl([...theirs, '--yes'])).toMatchObject({ code: 0 });
      return send(url, init);
    });
    onTestFinished(() => spy.mockRestore());
    return rig.hoodctl([...ours, '--yes']);
  }

  it.each([
    ['fork', announced, FORK],
    ['patch', released, []],
  ])('the command follows it if it is for the same %s', async (_kind, prepare, flags) => {
    const chain = await prepare();
    const command = upgrade(chain, 'v2.0.0', ...flags);
    const run = await overtaken(command, command);
    expect(run).toMatchObject({ code: 0, err: expect.stringContaining('already installs this version') });
    expect(await rig.rollouts(chain)).toHaveLength(1);
  });

  it('the command fails if it has replaced the manifest', async () => {
    const chain = await announced();
    const command = upgrade(chain, 'v2.0.0', ...FORK);
    const run = await overtaken([...command, '--replace'], command);
    expect(run).toMatchObject({ code: 1, err: expect.stringContaining('It already has this release') });
    expect(run.err.match(/Stored the manifest/g)).toHaveLength(1);
  });

  it('the command fails if it is for another release', async () => {
    const chain = await released();
    const run = await overtaken(upgrade(chain, 'v2.0.0'), upgrade(chain, 'v2.0.1'));
    expect(run).toMatchObject({ code: 1, err: expect.stringContaining('(cometbft v2.0.1) is active') });
    expect(await rig.rollouts(chain)).toMatchObject([{ target_version: 'v2.0.1' }]);
  });
});

async function beingCanceled() {
  const { db } = rig.api.database;
  const chain = await released();
  await rig.hoodctl(upgrade(chain, 'v2.0.0', '--yes'));
  const [{ id }] = await rig.rollouts(chain);
  const node = await db.selectFrom('nodes').select('id').where('chain_profile_id', '=', chain).executeTakeFirst();
  const row = await insertRolloutNode(db, id, node.id, { status: 'validating', attempt_count: 1 });
  await db.insertInto('rollout_controls').values({ rollout_id: id, kind: 'cancel', actor: 'alice' }).execute();
  return { db, chain, id, row };
}

it('the wait for a cancel ends with --timeout', async () => {
  const { chain, id } = await beingCanceled();
  const run = await rig.hoodctl(['upgrade', chain, 'v2.0.1', '--yes', '--timeout', '1s']);
  expect(run).toMatchObject({ code: 1, err: expect.stringContaining(`Rollout ${id} (cometbft v2.0.0) is active`) });
}, 60_000);

it('a fix waits for the end of a rollout that is being canceled', async () => {
  const { db, chain, id, row } = await beingCanceled();
  const send = globalThis.fetch;
  let looks = 0;
  const spy = vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    if (String(url).endsWith(`/rollouts/${id}`) && ++looks === 3) {
      await db.deleteFrom('rollout_nodes').where('id', '=', row).execute();
      await db.updateTable('rollouts').set({ status: 'canceled' }).where('id', '=', id).execute();
      await db.deleteFrom('active_chains').where('owner_id', '=', id).execute();
    }
    return send(url, init);
  });
  onTestFinished(() => spy.mockRestore());
  const run = await rig.hoodctl(upgrade(chain, 'v2.0.1', '--yes'));
  expect(run).toMatchObject({ code: 0, err: expect.stringContaining(`Waiting for rollout ${id}`) });
  expect(await rig.rollouts(chain)).toHaveLength(2);
});
