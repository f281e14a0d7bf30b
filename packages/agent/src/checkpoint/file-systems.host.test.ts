import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureCometbftReleases } from '@hoodcloud/testkit/chains/cometbft-binaries';
import { until } from '@hoodcloud/testkit/until';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { EVERYTHING, NEVER, takeCheckpoint, treeOf, writeFiles } from '../testing/chain-data.ts';
import { Checkpoints } from './checkpoints.ts';
import { storeOf } from './saved-tree.ts';

const STATE = 'priv_validator_state.json';
const NOBODY = { uid: 65_534, gid: 65_534 };
/** A directory on a file system that the test cannot create, such as ZFS. */
const FURTHER = process.env.HOODCLOUD_TEST_FILE_SYSTEM;

let root: string;
let home: string;
const mounted: string[] = [];
const sh = (script: string) => execFileSync('sh', ['-ec', script], { cwd: root, stdio: 'pipe' }).toString();
const opened = () => new Checkpoints({ stateDir: join(root, 'state'), dataDir: home });

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'hoodcloud-file-systems-'));
  home = join(root, 'home');
  sh('chmod 755 .');
});
afterEach(() => {
  for (const at of mounted.splice(0).reverse()) execFileSync('umount', [at]);
  rmSync(root, { recursive: true });
});

function mount(at: string, ...source: string[]): void {
  mkdirSync(at, { recursive: true });
  execFileSync('mount', [...source, at], { cwd: root });
  mounted.push(at);
}

function mountNew(type: string, at: string, size = '320M'): void {
  sh(`truncate -s ${size} image; mkfs.${type} -q image`);
  mount(at, '-o', 'loop', 'image');
}

const data = () => treeOf(join(home, 'data'));
const signedHeight = () => Number(JSON.parse(readFileSync(join(home, 'data', STATE), 'utf8')).height);

/** Runs a lone validator for a few blocks before and after `meanwhile`. */
async function runNode(binary: string, meanwhile?: (pid: number | null) => Promise<void>): Promise<void> {
  const args = ['node', '--home', home, '--proxy_app', 'kvstore', '--rpc.laddr=', '--p2p.laddr=tcp://127.0.0.1:0'];
  const node = spawn(join(root, binary), args, {
    ...NOBODY,
    stdio: 'ignore',
    env: { CMT_CONSENSUS_TIMEOUT_COMMIT: '50ms' },
  });
  const exited = once(node, 'exit');
  const blocks = (from = signedHeight()) => until('more blocks', async () => signedHeight() > from + 2);
  try {
    await blocks();
    await meanwhile?.(node.pid ?? null);
    await blocks();
  } finally {
    node.kill();
    await exited;
  }
}

it.each([
  ['ext4', 'hard_links'],
  ['xfs', 'reflinks'],
  ['btrfs', 'reflinks'],
  ...(FURTHER === undefined ? [] : [[FURTHER, 'hard_links']]),
])(
  'restores every file of CometBFT on %s by %s, after the next release has run and compacted',
  async (type, method) => {
    const releases = await ensureCometbftReleases(['v0.38.17', 'v0.38.21']);
    if (type === FURTHER) mount(join(home, 'data'), '--bind', mkdtempSync(join(type, 'node-')));
    else mountNew(type, join(home, 'data'));
    sh(
      `cp ${releases['v0.38.17'].path} old; cp ${releases['v0.38.21'].path} new; ./old init --home home; chown -R 65534:65534 home`,
    );
    const checkpoints = opened();
    await runNode('old'); // the next start turns its logs into tables
    await runNode('old', (mainPid) => checkpoints.prepare('a', { ...EVERYTHING, paths: ['data'], mainPid }, NEVER));
    const [atStop, signedAtStop] = [data(), signedHeight()];
    await checkpoints.take('a', NEVER);
    expect(await checkpoints.find('a')).toMatchObject({ state: 'ready', method });
    expect(execFileSync('find', [home], { ...NOBODY, cwd: root }).toString()).toContain('saved/state.db');

    await runNode('new');
    execFileSync(join(root, 'new'), ['experimental-compact-goleveldb', '--home', home], NOBODY);
    await runNode('new'); // a start deletes the tables that the compaction has left behind
    const migrated = data();
    expect(Object.keys(atStop).filter((path) => path.endsWith('.ldb') && !(path in migrated))).not.toEqual([]);
    expect(await checkpoints.obstacle('a')).toBeNull();
    await checkpoints.restore('a');
    expect(data()).toEqual({ ...atStop, [STATE]: migrated[STATE] });
    expect(signedHeight()).toBeGreaterThan(signedAtStop);
  },
  600_000,
);

it('covers a nested subvolume, a bind mount and files without copy-on-write on btrfs', async () => {
  mountNew('btrfs', home);
  sh('btrfs subvolume create home/nested; mkdir elsewhere home/plain; chattr +C home/plain');
  mount(join(home, 'bound'), '--bind', 'elsewhere');
  writeFiles(home, { 'nested/1.sst': 'a', 'bound/2.sst': 'b', 'plain/mdbx.dat': 'c'.repeat(1e5) });
  const before = treeOf(home);
  await takeCheckpoint(opened(), 'a');
  sh('rm home/nested/* home/bound/*; echo more >> home/plain/mdbx.dat');
  await opened().restore('a');
  expect(treeOf(home)).toEqual(before);
});

it('refuses a copy that would take too long, and restores after a migration that filled the disk', async () => {
  mountNew('ext4', home, '32M');
  writeFiles(home, { 'db/1.sst': 'table', 'db/log': 'x'.repeat(1e6) });
  await expect(opened().plan({ ...EVERYTHING, timeoutMs: 1 }, NEVER)).rejects.toThrow('would have to be copied');
  const before = treeOf(home);
  await takeCheckpoint(opened(), 'a');
  sh('rm -r home/db; mkdir home/v2; head -c 40M /dev/zero > home/v2/2.sst || true');
  await opened().restore('a');
  expect([treeOf(home), existsSync(storeOf(home, 'a', 'replaced'))]).toEqual([before, false]);
});
