import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PRESETS } from '@hoodcloud/contracts/presets/presets';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import {
  EVERYTHING,
  manifestRecord,
  NEVER,
  signState,
  takeCheckpoint,
  treeOf,
  writeFiles,
} from '../testing/chain-data.ts';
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

const BLOCK = 32 * 1024 - 7;
it.each([
  ['one record', [manifestRecord(300)]],
  ['several records', [manifestRecord(5), manifestRecord(300)]],
  ['a torn last record', [manifestRecord(300), manifestRecord(400).subarray(0, 15)]],
  ['an unfinished last record', [manifestRecord(300), manifestRecord(400, 2)]],
  ['padding', [manifestRecord(5, 1, BLOCK - 3), Buffer.alloc(3), manifestRecord(300)]],
  [
    'a long record',
    [manifestRecord(300, 2, BLOCK), ...Array(20).fill(manifestRecord(400, 3, BLOCK)), manifestRecord(400, 4)],
  ],
])('survives the reuse of table numbers that a manifest with %s has not handed out', async (_, records) => {
  const db = join(home, 'data/state.db');
  writeFiles(db, { CURRENT: 'MANIFEST-2\n', 'MANIFEST-2': Buffer.concat(records), 'MANIFEST-3': manifestRecord(999) });
  for (let table = 299; table < 320; table += 1) writeFiles(db, { [`${table}.ldb`]: 'before' });
  const atStop = treeOf(home);
  const checkpoints = opened();
  await takeCheckpoint(checkpoints, 'a');
  expect(statSync(join(db, '299.ldb')).nlink).toBe((await checkpoints.find('a'))?.method === 'reflinks' ? 1 : 2);
  writeFiles(db, { '300.ldb': 'by the new release' });
  expect(await checkpoints.obstacle('a')).toBeNull();
  await checkpoints.restore('a', 'rollback');
  expect(treeOf(home)).toEqual(atStop);
  writeFiles(db, { '300.ldb': 'by the old release' });
  await checkpoints.revert('a', 'rollback');
  expect(read('data/state.db/300.ldb')).toBe('by the new release');
});

it('copies the newest tables of a directory whose manifest it cannot read', async () => {
  writeFiles(home, { 'data/state.db/MANIFEST-2': 'another format' });
  await takeCheckpoint(opened(), 'a');
  writeFiles(home, { 'data/state.db/000001.ldb': 'again' });
  await opened().restore('a');
  expect(read('data/state.db/000001.ldb')).toBe('table');
});

function relink(target: string, path: string): void {
  rmSync(join(home, path), { force: true });
  symlinkSync(target, join(home, path));
}

it.each(['../disk', 'data-1'])('restores the symlinks within data that is linked to %s', async (place) => {
  renameSync(join(home, 'data'), join(home, place));
  relink(place, 'data');
  writeFiles(root, { 'home/data/100/state': 'old', 'cold/100/state': 'old' });
  relink(join(root, 'cold'), 'data/z');
  const point = (snapshot: string) => {
    relink(snapshot, 'data/current');
    relink(`z/${snapshot}`, 'data/archive');
  };
  point('100');
  await takeCheckpoint(opened(), 'a', { paths: ['data'] });
  writeFiles(root, { 'home/data/200/state': 'new', 'cold/200/state': 'new' });
  point('200');
  expect(await opened().obstacle('a')).toBeNull();
  await opened().restore('a');
  expect(['data/current/state', 'data/archive/state'].map(read)).toEqual(['old', 'old']);
});

it('promises no checkpoint of a database file that is only a symlink to another disk', async () => {
  writeFiles(root, { 'disk/large': '' });
  relink(join(root, 'disk/large'), 'data/mdbx.dat');
  await expect(opened().plan(EVERYTHING, NEVER)).rejects.toThrow(`also has a database in ${root}/disk`);
});

it("restores all of Erigon's databases, and neither a neighbor's nor the link to its release", async () => {
  const own = ['chaindata/mdbx.dat', 'migrations/mdbx.dat', 'unheard-of/mdbx.dat'];
  const all = [...own, 'data/state.db/CURRENT', 'bin/erigon'];
  const run = (release: string) => {
    writeFiles(root, { [`${release}/erigon`]: '' });
    relink(join(root, release), 'bin');
    for (const path of all) writeFiles(home, { [path]: release });
  };
  run('old');
  await takeCheckpoint(opened(), 'a', PRESETS.erigon.chain_data);
  run('new');
  expect(await opened().obstacle('a')).toBeNull();
  await opened().restore('a');
  expect(all.filter((path) => read(path) === 'old')).toEqual(own);
});

it.each(['autobahn/inner_a.pb', 'autobahn/blocks/1', 'last_vote.bin', 'priv_validator_state.pb'])(
  'does not wind back the votes in %s',
  async (path) => {
    writeFiles(home, { [`data/${path}`]: 'view 5' });
    await takeCheckpoint(opened(), 'a');
    writeFiles(home, { [`data/${path}`]: 'view 9' });
    await opened().restore('a');
    expect(read(`data/${path}`)).toBe('view 9');
  },
);

it("promises no checkpoint while Autobahn's votes lie among the data", async () => {
  writeFiles(home, { 'data/consensus/inner_b.pb': '' });
  await expect(opened().plan(EVERYTHING, NEVER)).rejects.toThrow('checkpoint.exclude');
  await expect(opened({ exclude: ['data/consensus'] }).plan(EVERYTHING, NEVER)).resolves.toMatchObject({
    sizeBytes: 8,
  });
});

it('leaves the space that the migration needs', async () => {
  const { blocks, bsize } = statfsSync(home);
  await expect(opened().plan({ ...EVERYTHING, migrationBytes: blocks * bsize }, NEVER)).rejects.toThrow(
    'for both the checkpoint and the migration',
  );
});

it('saves a large file before the stop', async () => {
  const path = join(home, 'data/state.db/CURRENT');
  truncateSync(path, 2 ** 27);
  utimesSync(path, 1, 1);
  await opened().prepare('a', EVERYTHING, NEVER);
  expect(statSync(join(storeOf(home, 'a', 'saved'), 'data/state.db/CURRENT')).size).toBe(2 ** 27);
});

it('leaves a symlink in place that a checkpoint of 0.3.0 does not hold', async () => {
  renameSync(join(home, 'data'), join(root, 'disk'));
  relink('../disk', 'data');
  await takeCheckpoint(opened(), 'a');
  writeFiles(root, { 'state/a.ready': read('../state/a.ready').replace(',"savesInnerLinks":true', '') });
  relink('state.db', 'data/current');
  await opened().restore('a');
  expect(read('data/current/CURRENT')).toBe('old');
});
