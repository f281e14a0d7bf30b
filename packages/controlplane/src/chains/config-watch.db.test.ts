import { mkdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ChainFileList, ChainView, ManifestView } from '@hoodcloud/contracts/http/chains';
import type { Problem } from '@hoodcloud/contracts/http/problem';
import { insertNode, insertRollout } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ChainFiles } from '../manifests/chain-files.ts';
import { ConfigSnapshots } from '../manifests/snapshot/config-snapshots.ts';
import { DirectorySource } from '../manifests/source/directory-source.ts';
import { type StoreRequest, storeChainFiles } from '../manifests/stored-files.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';
import { configWatch } from './config-watch.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
});
afterAll(() => api.dispose());

const profile = (chain: string) => TEST_PROFILE.replace('testchain', chain);
const manifest = (chain: string, id: string) => `upgrade_id: ${id}
chain_profile_id: ${chain}
node_type: validator
binary_name: cometbft
target_version: v2.0.0
target_url: https://example.org/node
target_checksum: sha256:${'a'.repeat(64)}
`;

/** Unlike the fixture's `writeConfig`, it loads nothing. */
async function write(path: string, text: string): Promise<void> {
  await mkdir(dirname(join(api.configDir, path)), { recursive: true });
  await writeFile(join(api.configDir, path), text);
}
const remove = (path: string) => rm(join(api.configDir, path), { recursive: true });
const view = async (chain: string) => (await api.call<ChainView>('GET', `/chains/${chain}`)).body;
const plan = (chain: string, id: string) =>
  api.call<Problem>('POST', '/rollouts/plan', {
    chain_profile_id: chain,
    node_type: 'validator',
    upgrade_id: id,
    strategy: 'rolling',
  });

/** Runs the loop once. @returns the open incidents */
async function poll(watch = configWatch(api.database.db, api.snapshots, 0), now = new Date()) {
  await watch.run(now);
  return api.database.db.selectFrom('incidents').select(['id', 'summary']).where('status', '<>', 'resolved').execute();
}

async function chainWithNode(chain: string): Promise<void> {
  await write(`${chain}/profile.yaml`, profile(chain));
  await write(`${chain}/runtime.yaml`, 'runtime: { type: systemd }\n');
  await insertNode(api.database.db, { chain_profile_id: chain });
  expect(await poll()).toEqual([]);
}

/** Reads the profile as a new process would that has no directory. */
async function waitSecondsElsewhere(chain: string): Promise<number> {
  const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
  const source = new DirectorySource(() => join(api.configDir, 'absent'));
  const snapshots = new ConfigSnapshots({ databaseUrl: api.database.url, source, log });
  try {
    return (await new ChainFiles(snapshots).profile(chain)).profile.health.health_wait_seconds;
  } finally {
    await snapshots.close();
  }
}

it('a directory of manifests that cannot be listed is an incident, and not an empty directory', async () => {
  await write('closed/profile.yaml', profile('closed'));
  await mkdir(join(api.configDir, 'upgrades'), { recursive: true });
  // A link to itself fails for root too, unlike a missing permission.
  await symlink('closed', join(api.configDir, 'upgrades/closed'));
  expect(await poll()).toMatchObject([
    { summary: expect.stringContaining('upgrades/closed: the directory cannot be read (ELOOP)') },
  ]);
  expect(JSON.stringify(await view('closed'))).toContain('ELOOP');
  await remove('upgrades/closed');
  expect(await poll()).toEqual([]);
  await remove('closed');
  expect(await poll()).toEqual([]);
});

describe('a damaged profile', () => {
  it('leaves the snapshot in force, blocks no control, and has one incident until it is fixed', async () => {
    await chainWithNode('hurt');
    await chainWithNode('other');
    const id = await insertRollout(api.database.db, { chain_profile_id: 'hurt', status: 'running' });
    const text = profile('hurt');
    const incidents = new Set<string>();
    for (const [damage, error] of [
      [() => write('hurt/profile.yaml', text.slice(0, 40)), /^hurt\/profile\.yaml:2:/],
      [() => write('hurt/profile.yaml', ''), /^hurt\/profile\.yaml:1:1: the file is empty/],
      [() => write('hurt/profile.yaml', text.slice(0, text.indexOf('  health_wait'))), /yaml:8: .*half written/],
      [() => remove('hurt/profile.yaml'), /^hurt\/profile\.yaml: the file is missing/],
      [() => mkdir(join(api.configDir, 'hurt/profile.yaml')), /is not a regular file/],
    ] as const) {
      await damage();
      const open = await poll();
      expect(open).toMatchObject([{ summary: expect.stringMatching(error) }]);
      incidents.add(open[0]?.id ?? '');
      expect(await view('hurt')).toMatchObject({ last_error: expect.stringMatching(error), snapshot: { revision: 1 } });
      expect((await api.call('GET', `/rollouts/${id}`)).status).toBe(200);
    }
    expect(incidents.size).toBe(1);
    expect(await waitSecondsElsewhere('hurt')).toBe(7);
    expect(await view('other')).toMatchObject({ last_error: null, problems: [] });
    expect((await api.call('POST', `/rollouts/${id}/pause`, {})).status).toBe(200);
    expect((await api.call('POST', `/rollouts/${id}/cancel`, {})).status).toBe(200);
    await remove('hurt/profile.yaml');
    await write('hurt/profile.yaml', text.replace(': 7', ': 8'));
    expect(await poll()).toEqual([]);
    expect(await view('hurt')).toMatchObject({ snapshot: { revision: 2 }, health: { health_wait_seconds: 8 } });
  });

  it('opens no incident if it is fixed within one interval', async () => {
    const watch = configWatch(api.database.db, api.snapshots, 5000);
    await write('other/profile.yaml', '[');
    expect(await poll(watch, new Date(0))).toEqual([]);
    expect(await poll(watch, new Date(5000))).toHaveLength(1);
    await write('other/profile.yaml', profile('other'));
    expect(await poll(watch, new Date(10_000))).toEqual([]);
  });
});

it.each([
  ['missing', /does not exist/],
  ['empty', /has no chain files/],
])('a directory that is %s has one incident for all chains', async (state, error) => {
  await chainWithNode(`${state}-a`);
  await chainWithNode(`${state}-b`);
  await rename(api.configDir, `${api.configDir}.away`);
  if (state === 'empty') await mkdir(api.configDir);
  expect(await poll()).toMatchObject([{ summary: expect.stringMatching(error) }]);
  expect(await view(`${state}-a`)).toMatchObject({ runtime_type: 'systemd', snapshot: { revision: 1 } });
  await rename(`${api.configDir}.away`, api.configDir);
  expect(await poll()).toEqual([]);
});

it('new work sees a file at once, or its error, and a broken manifest holds back no other', async () => {
  await chainWithNode('fresh');
  await write('upgrades/fresh/v2.yaml', manifest('fresh', 'v2'));
  expect((await plan('fresh', 'v2')).status).toBe(200);
  await write('upgrades/fresh/v2.yaml', 'upgrade_id: [\n');
  await write('upgrades/fresh/v3.yaml', manifest('fresh', 'v3'));
  expect((await plan('fresh', 'v3')).status).toBe(200);
  expect((await plan('fresh', 'v2')).body.errors?.[0]?.message).toMatch(/^upgrades\/fresh\/v2\.yaml:\d+:/);
  const { items } = (await api.call<{ items: ManifestView[] }>('GET', '/chains/fresh/manifests')).body;
  expect(items.map(({ problems }) => problems.length > 0)).toEqual([true, false]);
  await remove('upgrades/fresh/v2.yaml');
  expect((await plan('fresh', 'v2')).body.code).toBe('config_file_not_found');
  expect(await poll()).toEqual([]);
});

it('a chain with nodes, or its runtime file, is removed only on request', async () => {
  await chainWithNode('old');
  const removal = async (rest = '') => (await api.call<Problem>('DELETE', `/chains/old${rest}`)).body;
  expect(await removal()).toMatchObject({ status: 409, code: 'chain_file_in_source' });
  await remove('old/runtime.yaml');
  expect(await removal('/files?path=old/runtime.yaml')).toMatchObject({ removed: ['old/runtime.yaml'] });
  expect(await view('old')).toMatchObject({ runtime_type: null, last_error: null });
  await remove('old');
  expect(await removal('?dry_run=true')).toMatchObject({ removed: ['old/profile.yaml'] });
  expect(await poll()).toHaveLength(1);
  expect(await removal()).toMatchObject({ removed: ['old/profile.yaml'] });
  expect(await poll()).toEqual([]);
  expect(await view('old')).toMatchObject({ nodes: 1, health: null });
});

describe('a stored file', () => {
  const store = (chain: string, path: string, content: string, more: Partial<StoreRequest> = {}) =>
    api.database.db.transaction().execute(async (tx) => {
      const request = { chainProfileId: chain, files: [{ path, content }], actor: 'key:test', ...more };
      return (await storeChainFiles(tx, new ChainFiles(api.snapshots), request)).outcomes[path];
    });

  it('is in force at once without a directory, and yields to a file of the source', async () => {
    expect(await store('kept', 'kept/profile.yaml', profile('kept'))).toBe('stored');
    expect(await waitSecondsElsewhere('kept')).toBe(7);
    const { items } = (await api.call<ChainFileList>('GET', '/chains/kept/files')).body;
    expect(items).toMatchObject([{ origin: 'stored', content_base64: btoa(profile('kept')) }]);
    await write('kept/profile.yaml', profile('kept').replace(': 7', ': 9'));
    expect(await view('kept')).toMatchObject({
      health: { health_wait_seconds: 9 },
      snapshot: { files: [{ origin: 'source' }] },
    });
    const replaced = store('kept', 'kept/profile.yaml', profile('kept'), { replace: true });
    await expect(replaced).rejects.toMatchObject({ code: 'chain_file_exists' });
  });

  it('is validated, and replaces a different one only on request', async () => {
    const path = 'upgrades/kept/v2.yaml';
    const text = manifest('kept', 'v2');
    await expect(store('kept', path, manifest('kept', 'v3'))).rejects.toThrow(`${path}:1:`);
    await expect(store('other', path, text)).rejects.toThrow('is not a file of other');
    expect((await Promise.all([store('kept', path, text), store('kept', path, text)])).sort()).toEqual([
      'stored',
      'unchanged',
    ]);
    await expect(store('kept', path, `${text}# more\n`)).rejects.toMatchObject({ code: 'chain_file_exists' });
    expect(await store('kept', path, `${text}# more\n`, { replace: true })).toBe('stored');
    expect((await plan('kept', 'v2')).status).toBe(200);
  });
});
