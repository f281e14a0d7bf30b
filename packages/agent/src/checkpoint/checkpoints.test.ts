import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { EVERYTHING, NEVER, signState, takeCheckpoint, treeOf, writeFiles } from '../testing/chain-data.ts';
import type { CheckpointSettings } from './checkpoint-plan.ts';
import { Checkpoints } from './checkpoints.ts';
import { storeOf } from './saved-tree.ts';

const HOUR = 3_600_000;
let root: string;
let home: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'hoodcloud-checkpoints-'));
  home = join(root, 'home');
  writeFiles(home, { 'data/state.db/000001.ldb': 'table', 'data/state.db/CURRENT': 'old' });
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const opened = (settings: Partial<CheckpointSettings> = {}) =>
  new Checkpoints({ stateDir: join(root, 'state'), dataDir: home, minFreeGb: 0, ...settings });
const read = (path: string) => readFileSync(join(home, path), 'utf8');
const states = async () => (await opened().list()).map(({ state }) => state);

async function keepOpen(path: string): Promise<void> {
  const file = await open(path, 'a');
  onTestFinished(() => file.close());
}

it.each([1, 1000])(
  'saves the data as it is at the stop, whatever changed since %i tables were linked',
  async (count) => {
    for (let table = 0; table < count; table += 1)
      writeFiles(home, { [`data/state.db/${table}.ldb`]: '', [`${table}.sst`]: '' });
    writeFiles(home, { 'data/gone/000002.ldb': 'table', 'data/ancient': 'aaa' });
    const age = () => utimesSync(join(home, 'data/ancient'), 1, 1);
    age();
    const checkpoints = opened();
    await checkpoints.prepare('a', EVERYTHING, NEVER);
    for (const path of ['data/gone', 'data/state.db/000001.ldb']) rmSync(join(home, path), { recursive: true });
    writeFiles(home, { 'data/gone': 'a file', 'data/state.db/000001.ldb': 'again', 'data/ancient': 'bbb' });
    age();
    rmSync(join(home, '0.sst'));
    writeFiles(home, { 'data/state.db/0.ldb': 'completed', '0.sst/inside': '', '5000.sst': 'new' });
    chmodSync(join(home, 'data/state.db'), 0o750);
    await checkpoints.take('a', NEVER);
    expect(treeOf(storeOf(home, 'a', 'saved'))).toEqual(treeOf(home));
    expect(await checkpoints.obstacle('a')).toBeNull();
  },
);

it.each(['.', 'data'])('stays out of what Cosmovisor copies, with the data directory %s', async (directory) => {
  writeFiles(home, { 'cosmovisor/genesis/bin/node': '' });
  const checkpoints = opened({ dataDir: join(home, directory) });
  await takeCheckpoint(checkpoints, 'a');
  writeFiles(home, { 'data/state.db/CURRENT': 'new' });
  await checkpoints.restore('a');
  expect([readdirSync(join(home, 'data')), read('data/state.db/CURRENT')]).toEqual([['state.db'], 'old']);
  await checkpoints.delete('a');
  expect(readdirSync(home)).toEqual(['cosmovisor', 'data']);
});

it('keeps the data that a restore replaces, and brings it back when a rollback is undone', async () => {
  const old = treeOf(home);
  await takeCheckpoint(opened(), 'a');
  rmSync(join(home, 'data/state.db'), { recursive: true });
  writeFiles(home, { 'data/v2/000009.sst': 'migrated' });
  const migrated = treeOf(home);
  await opened().restore('a', 'rollback');
  expect([treeOf(home), treeOf(storeOf(home, 'a', 'replaced'))]).toEqual([old, migrated]);
  expect(await opened().obstacle('a', 'another')).toBe('an earlier rollback has used it');
  await opened().revert('a', 'rollback');
  expect(treeOf(home)).toEqual(migrated);
  expect(await opened().obstacle('a', 'another')).toBeNull();
});

it('restores a data directory that is a symlink to another place, and one that agent.yaml adds', async () => {
  renameSync(join(home, 'data'), join(root, 'disk'));
  symlinkSync(join(root, 'disk'), join(home, 'data'));
  writeFiles(root, { 'ancient/bodies': 'old' });
  const checkpoints = opened({ paths: ['data', join(root, 'ancient')] });
  await takeCheckpoint(checkpoints, 'a');
  writeFiles(root, { 'ancient/bodies': 'new', 'disk/state.db/CURRENT': 'new', 'home/notes': 'new' });
  await checkpoints.restore('a');
  expect(['../ancient/bodies', 'data/state.db/CURRENT', 'notes'].map(read)).toEqual(['old', 'old', 'new']);
});

it('leaves a signing state alone that only a symlink names', async () => {
  writeFiles(home, { 'data/a/last': '1' });
  symlinkSync('a/last', join(home, 'data/priv_validator_state.json'));
  await takeCheckpoint(opened(), 'a');
  writeFiles(home, { 'data/a/last': '2' });
  await opened().restore('a');
  expect(read('data/priv_validator_state.json')).toBe('2');
});

it('does not bring back a signing state that the new release has deleted', async () => {
  writeFiles(home, { 'data/last': signState(1) });
  await takeCheckpoint(opened(), 'a');
  rmSync(join(home, 'data'), { recursive: true });
  await opened().restore('a');
  expect([read('data/state.db/CURRENT'), existsSync(join(home, 'data/last'))]).toEqual(['old', false]);
});

it('covers neither releases, configs nor other components without a preset', async () => {
  writeFiles(home, { 'app/bin/noded': '', 'etc/a.toml': '', 'vc/db': '', 'compose.yaml': '', 'logs/today': '' });
  const [programPaths, configRoots, otherDataDirs] = ['app/bin/noded', 'etc', 'vc'].map((path) => [join(home, path)]);
  const { survey } = await opened({ programPaths, configRoots, otherDataDirs }).plan(EVERYTHING, NEVER);
  expect(survey.covered).toEqual(['data']);
});

it('notices a saved table that was overwritten in place, or deleted', async () => {
  await takeCheckpoint(opened(), 'a');
  const saved = storeOf(home, 'a', 'saved');
  const takenAtMs = (await opened().find('a'))?.takenAtMs ?? 0;
  const overwrite = () => {
    writeFiles(saved, { 'data/state.db/000001.ldb': 'TABLE' });
    return statSync(join(saved, 'data/state.db/000001.ldb')).mtimeMs;
  };
  await expect.poll(overwrite).toBeGreaterThan(takenAtMs);
  expect(await opened().obstacle('a')).toMatch(/000001.ldb was changed after it was saved/);
  rmSync(join(saved, 'data/state.db/000001.ldb'));
  expect(await opened().obstacle('a')).toMatch(/no longer holds what was saved/);
});

it('says why no checkpoint is possible', async () => {
  const why = (request: object, settings = {}) => expect(opened(settings).plan({ ...EVERYTHING, ...request }, NEVER));
  await why({ paths: ['geth'] }).rejects.toThrow('no chain data was found');
  await why({}, { minFreeGb: 1e6 }).rejects.toThrow('more free space');
  await why({}, { otherDataDirs: [home] }).rejects.toThrow('another component shares');
  await why({ signsInDatabase: true }).rejects.toThrow('set checkpoint.never_signs');
  await why({ signsInDatabase: true }, { neverSigns: true }).resolves.toMatchObject({ sizeBytes: 8 });
  await keepOpen(join(root, 'MANIFEST-000001'));
  await why({ mainPid: process.pid }).rejects.toThrow(`the node also has a database in ${root}`);
  writeFiles(home, { 'chains/polkadot/keystore/6772616e': 'session key' });
  await why({}, { neverSigns: true }).rejects.toThrow('this validator keeps its signing state inside');
});

it('neither saves nor restores data that another process writes to', async () => {
  await takeCheckpoint(opened(), 'a');
  await keepOpen(join(home, 'data/state.db/CURRENT'));
  await expect(takeCheckpoint(opened(), 'b')).rejects.toThrow(`process ${process.pid} still writes`);
  await expect(opened().restore('a')).rejects.toThrow('still writes');
});

it('expires, unless its attempt may still be undone', async () => {
  await takeCheckpoint(opened(), 'a');
  await opened().sweep(Date.now() + 71 * HOUR, async () => 'none');
  await opened().sweep(Date.now() + 73 * HOUR, async () => 'open');
  expect(await states()).toEqual(['ready']);
  await opened().sweep(Date.now() + 73 * HOUR, async () => 'none');
  expect([await states(), existsSync(storeOf(home, ''))]).toEqual([[], false]);
});

it('gives up replaced data first below the floor, then the oldest, and never a vital checkpoint', async () => {
  for (const id of ['old', 'new', 'failed', 'vital']) await takeCheckpoint(opened(), id);
  await opened().restore('failed');
  const deleted = await opened({ minFreeGb: 1e6 }).sweep(Date.now(), async (id) => (id === 'vital' ? id : 'open'));
  expect(deleted.map(({ attemptId }) => attemptId)).toEqual(['failed', 'old', 'new']);
  expect(await states()).toEqual(['ready', 'spent']);
});
