import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ArtifactKind, ReleaseLayout } from '@hoodcloud/contracts/wire/agent-v1';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { ChainFiles } from '@hoodcloud/controlplane/manifests/chain-files';
import { beginAttempts } from '@hoodcloud/controlplane/rollouts/attempt/begin-attempts';
import { upgradePayload } from '@hoodcloud/controlplane/rollouts/release/upgrade-command';
import { resolveTargets } from '@hoodcloud/controlplane/rollouts/targets/resolve-targets';
import { AGENT_CAPABILITIES } from '@hoodcloud/domain/node/agent-capability';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { elf, sha256, UpgradeRig } from './upgrade-rig.ts';

let rig: UpgradeRig;
let image: string;
let url: string;
let chains = 0;
beforeAll(async () => {
  rig = await UpgradeRig.open();
  const manifest = Buffer.from('{"schemaVersion":2}');
  rig.github.file('/v2/o/node/manifests/2.0.0', manifest);
  rig.github.file('/node', elf('two'));
  rig.github.release('o/node', { tag: 'v2.0.0', digests: true, assets: { 'cometbft-linux-amd64': elf('two') } });
  image = `${new URL(rig.github.origin).host}/o/node`;
  url = `${rig.github.origin}/node?checksum=sha256:${sha256(elf('two'))}`;
});
afterAll(() => rig.dispose());

const upgrade = (chain: string, ...more: string[]) =>
  rig.hoodctl(['upgrade', chain, 'v2.0.0', '--no-watch', '--allow-http', ...more]);

function mixedChain(artifact_kind = 'file'): Promise<string> {
  chains += 1;
  const agent_capabilities = AGENT_CAPABILITIES.filter((name) => name !== 'preflight');
  return rig.chain({
    binary: { artifact_kind, releases: { github: 'o/node', image: `${image}:{version}` } },
    nodes: [
      { name: `box-${chains}`, runtimeType: 'docker', agent_capabilities },
      { name: `unit-${chains}`, runtimeType: 'systemd', agent_capabilities },
    ],
  });
}

/** Starts the attempts of the chain's rollout. Returns the command of the container and of the unit, or why it has none. */
async function commands(chain: string) {
  const { db } = rig.api.database;
  const rollout = await db
    .selectFrom('rollouts')
    .selectAll()
    .where('chain_profile_id', '=', chain)
    .executeTakeFirstOrThrow();
  await resolveTargets(
    db,
    { chains: new ChainFiles(rig.api.snapshots), renderConfigs: async () => new Map() },
    rollout.id,
  );
  const rows = db
    .selectFrom('rollout_nodes as r')
    .innerJoin('nodes as n', 'n.id', 'r.node_id')
    .selectAll('r')
    .where('r.rollout_id', '=', rollout.id)
    .orderBy('n.name');
  const ids = (await rows.where('r.status', '=', 'pending').execute()).map(({ node_id }) => node_id);
  const beginning = {
    status: 'pending',
    attempt_direction: 'upgrade',
    reason: reason('picked_up_late', { came: 'joined' }),
    awaitsWorkflow: false,
  } as const;
  await db.transaction().execute((tx) => beginAttempts(tx, rollout, ids, beginning));
  const shared = {
    attemptId: 'a',
    operation: 'UPGRADE',
    rollout,
    configs: [],
    lastWritten: {},
    runtime: null,
    stableMs: null,
  } as const;
  return (await rows.execute()).map((row) => {
    if (row.status === 'skipped') return { skipped: row.status_reason };
    const command = (attempt_direction: 'upgrade' | 'rollback') =>
      decodeUpgradePayload(upgradePayload({ ...shared, row: { ...row, attempt_direction } }));
    const { artifact, containerArgs } = command('upgrade');
    return { ...artifact, containerArgs, rollbackKind: command('rollback').artifact?.kind };
  });
}

const IMAGE = { kind: ArtifactKind.IMAGE, url: expect.stringContaining('@sha256:'), rollbackKind: ArtifactKind.IMAGE };
const FILE = { kind: ArtifactKind.FILE, checksum: `sha256:${sha256(elf('two'))}`, rollbackKind: ArtifactKind.FILE };
const LEFT_OUT = { skipped: 'no_artifact_for_runtime' };

describe.each(['file', 'image'])('a container and a unit, on a chain whose profile says %s', (kind) => {
  it('each gets its own kind of artifact, also in a rollback', async () => {
    const chain = await mixedChain(kind);
    expect(await upgrade(chain, '--yes')).toMatchObject({ code: 0 });
    expect(await commands(chain)).toMatchObject([IMAGE, FILE]);
  });

  it('--url alone names the container and leaves it out', async () => {
    const chain = await mixedChain(kind);
    expect((await upgrade(chain, '--url', url, '--yes')).err).toContain('need an image (add --image): box-');
    expect(await commands(chain)).toMatchObject([LEFT_OUT, FILE]);
  });

  it('--image alone names the unit and leaves it out', async () => {
    const chain = await mixedChain(kind);
    expect((await upgrade(chain, '--image', `${image}:2.0.0`, '--yes')).err).toMatch(/need a file .*: unit-/);
    expect(await commands(chain)).toMatchObject([IMAGE, LEFT_OUT]);
  });
});

it('a fork takes a local build together with an image', async () => {
  const chain = await mixedChain();
  const build = join(rig.api.configDir, 'cometbft');
  await writeFile(build, elf('two'));
  const fork = ['--fork-plan', 'v2', '--fork-height', '900'];
  expect(await upgrade(chain, '--file', build, '--image', `${image}:2.0.0`, ...fork, '--yes')).toMatchObject({
    code: 0,
  });
  expect(await commands(chain)).toMatchObject([IMAGE, FILE]);
});

it("a fork's plan names the nodes that run another client", async () => {
  const chain = await rig.chain();
  const { db } = rig.api.database;
  const other = await insertNode(db, { chain_profile_id: chain, name: 'other-client' });
  await db.updateTable('node_components').set({ binary_name: 'reth' }).where('node_id', '=', other).execute();
  const { out, err } = await upgrade(chain, '--url', url, '--fork-plan', 'v2', '--fork-height', '900');
  expect(err).toContain('Left out, because they do not run cometbft: other-client.');
  expect(out).toContain('does not prepare nodes without cometbft for the fork: other-client.');
});

describe('a manifest with both kinds', () => {
  async function chainWith(reference: string): Promise<string> {
    const chain = await mixedChain();
    const manifest = {
      ...{ upgrade_id: 'v2', chain_profile_id: chain, binary_name: 'cometbft', target_version: 'v2.0.0' },
      artifacts: {
        'image/amd64': { url: reference, checksum: checksumOf('c') },
        'linux/amd64': { url, checksum: FILE.checksum, member: 'bin/node' },
      },
      layout: 'directory',
      container: { args: { remove: ['--old'] } },
    };
    await rig.api.writeConfig(`upgrades/${chain}/v2.yaml`, JSON.stringify(manifest));
    return chain;
  }

  it('applies its layout to files, and its arguments to containers', async () => {
    const chain = await chainWith(`${image}@${checksumOf('c')}`);
    expect(await upgrade(chain, '--yes')).toMatchObject({ code: 0 });
    expect(await commands(chain)).toMatchObject([
      { ...IMAGE, layout: ReleaseLayout.UNSPECIFIED, containerArgs: { remove: ['--old'] } },
      { ...FILE, layout: ReleaseLayout.DIRECTORY, containerArgs: undefined },
    ]);
  });

  it('must pin its image', async () => {
    expect(await upgrade(await chainWith(`${image}:2.0.0`), '--yes')).toMatchObject({
      code: 1,
      out: expect.stringContaining('image_not_pinned'),
    });
  });
});

describe('hoodctl chain add-client', () => {
  const add = (...words: string[]) => rig.hoodctl(['chain', 'add-client', ...words]);
  beforeAll(async () => {
    const { db } = rig.api.database;
    const content = Buffer.from('chain_profile_id: stored\nbinaries:\n  - name: geth\n    extends: geth\n');
    await db
      .insertInto('stored_chain_files')
      .values({ chain_profile_id: 'stored', path: 'stored/profile.yaml', content, created_by: 'test' })
      .execute();
    await insertNode(db, { chain_profile_id: 'stored', platform: 'linux/amd64' });
    await rig.api.snapshots.reload('stored');
  });

  it('lists a client that joined without being added, and can change its preset', async () => {
    expect((await upgrade('stored', '--component', 'cometbft')).err).toContain(
      'hoodctl chain add-client stored cometbft',
    );
    expect((await add('stored', 'cometbft')).out).toContain('now lists cometbft, with the preset cometbft');
    expect((await add('stored', 'cometbft')).out).toContain('already lists');
    expect((await add('stored', 'cometbft', '--preset', 'reth')).out).toContain(
      'now lists cometbft, with the preset reth',
    );
  });

  it('refuses hooks, unknown names and a profile of the config directory', async () => {
    const before = (await rig.api.call('GET', '/chains/stored/files')).body;
    const hooks = [{ at: 'before_stop', command: ['/bin/true'] }];
    expect(JSON.stringify((await rig.api.call('PUT', '/chains/stored/components/cometbft', { hooks })).body)).toContain(
      'hooks',
    );
    expect((await add('stored', 'rteh')).err).toContain('No node of stored runs a client named rteh');
    expect((await add('stored', 'cometbft', '--preset', 'rteh')).err).toContain('rteh');
    expect((await add(await rig.chain(), 'cometbft')).err).toContain('belongs to the config directory');
    expect((await rig.api.call('GET', '/chains/stored/files')).body).toEqual(before);
  });
});

it('arms a second client for the same fork with a second command', async () => {
  const chain = await rig.chain({
    nodes: [{ agent_capabilities: AGENT_CAPABILITIES.filter((one) => one !== 'preflight') }],
  });
  const { db } = rig.api.database;
  const path = `${chain}/profile.yaml`;
  const profile = JSON.parse(await readFile(join(rig.api.configDir, path), 'utf8'));
  await rig.api.writeConfig(path, JSON.stringify({ ...profile, binaries: [...profile.binaries, { name: 'reth' }] }));
  const agent_capabilities = AGENT_CAPABILITIES.filter((name) => name !== 'preflight');
  const other = await insertNode(db, { chain_profile_id: chain, platform: 'linux/amd64', agent_capabilities });
  await db.updateTable('node_components').set({ binary_name: 'reth' }).where('node_id', '=', other).execute();
  const fork = ['--url', url, '--fork-plan', 'v2', '--fork-height', '900', '--yes'];
  for (const client of ['cometbft', 'reth'])
    expect(await upgrade(chain, '--component', client, ...fork)).toMatchObject({ code: 0 });
  const rollouts = db.selectFrom('rollouts').select(['binary_name', 'status']).where('chain_profile_id', '=', chain);
  expect(await rollouts.orderBy('created_at').execute()).toEqual([
    { binary_name: 'cometbft', status: 'running' },
    { binary_name: 'reth', status: 'running' },
  ]);
});

it('warns of a time zone that ignores daylight saving time, in a plan and in a policy', async () => {
  const chain = await rig.chain();
  const inZone = async (time_zone: string) => {
    const file = join(rig.api.configDir, 'window.txt');
    const spec = { time_zone, weekly: [{ days: ['mon'], from: '22:00', to: '23:00' }] };
    await writeFile(file, JSON.stringify({ kind: 'maintenance_window', name: 'nights', spec }));
    const applied = await rig.hoodctl(['apply', '-f', file, '--dry-run']);
    expect(applied.code).toBe(0);
    const planned = await upgrade(chain, '--url', url, '--window', `mon 22:00-23:00 ${time_zone}`);
    return [applied.err, planned.out].map((text) => text.includes('daylight'));
  };
  expect([await inZone('EST'), await inZone('America/New_York')]).toEqual([
    [true, true],
    [false, false],
  ]);
});
