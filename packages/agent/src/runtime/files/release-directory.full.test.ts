import { chmod, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { below, packFiles, type ReleaseFiles, writeFiles } from '@hoodcloud/testkit/release-files';
import { describe, expect, it, onTestFinished } from 'vitest';
import { program, ReleaseHost } from '../../testing/runtime/release-host.ts';
import type { WantedArtifact } from '../contract/runtime-adapter.ts';

const release = async (version: string, more: ReleaseFiles = {}): Promise<ReleaseFiles> => ({
  'bin/node': await program(version),
  [`lib/node-${version}.jar`]: version,
  'conf/node.conf': 'default',
  'spec.txt': version,
  ...more,
});
const lines = (version: string) => ({
  'bin/node': version,
  [`lib/node-${version}.jar`]: version,
  'conf/node.conf': 'default',
  'spec.txt': version,
});
const OWN = { 'db/blocks': 'blocks', 'conf/jwt.hex': 'secret', 'plugins/mine.jar': 'mine' };

async function hostWith(...args: Parameters<typeof ReleaseHost.make>): Promise<ReleaseHost> {
  const host = await ReleaseHost.make(...args);
  onTestFinished(() => host.dispose());
  return host;
}

async function offer(host: ReleaseHost, files: ReleaseFiles, fields: Partial<WantedArtifact> = {}) {
  return host.offer(await packFiles(below('node-x', files)), {
    member: 'node-x/bin/node',
    layout: 'directory',
    ...fields,
  });
}

describe('a directory in place', () => {
  const installed = async (own: ReleaseFiles = {}, keepFiles: string[] = []) =>
    hostWith('opt/node/bin/node', below('opt/node', await release('1', own)), () => ({ keepFiles }));

  it.each([
    ['tar.gz', 'node-2/'],
    ['tar.xz', 'dist/node-2/'],
    ['tar.bz2', 'node-2/'],
    ['tar.zst', ''],
    ['zip', ''],
  ] as const)('is installed from a %s with the top directory "%s", and undone', async (format, top) => {
    const host = await installed();
    const files = await release('2', { 'lib/node.jar': { link: 'node-2.jar' } });
    const archive = await packFiles(below(`./${top}`, files), format);
    const upgraded = await host.upgrade(host.offer(archive, { member: `${top}bin/node`, layout: 'directory' }));
    expect(await host.read('opt')).toEqual(below('node', { ...lines('2'), 'lib/node.jar': '-> node-2.jar' }));
    await host.undo(upgraded);
    expect(await host.read('opt')).toEqual(below('node', lines('1')));
    expect(await host.installed()).toBe(upgraded.before);
  });

  it("keeps the operator's files, also those made after the upgrade, and names them in the plan", async () => {
    const host = await installed(OWN);
    const { ino } = await stat(join(host.root, 'opt/node/db'));
    const v2 = await offer(host, await release('2', { 'plugins/theirs.jar': 'theirs' }));
    expect((await host.notes(v2)).join()).toMatch(/was not installed by the agent.*conf.*db/);
    const upgraded = await host.upgrade(v2);
    expect(await host.read('opt/node')).toEqual({ ...lines('2'), ...OWN, 'plugins/theirs.jar': 'theirs' });
    await writeFiles(host.root, { 'opt/node/lib/driver.jar': 'later' });
    expect(await host.notes(v2)).toEqual([
      expect.stringContaining('conf/jwt.hex, db, lib/driver.jar, plugins/mine.jar'),
    ]);
    await host.rollBack(upgraded);
    expect(await host.read('opt/node')).toEqual({ ...lines('1'), ...OWN, 'lib/driver.jar': 'later' });
    expect((await stat(join(host.root, 'opt/node/db'))).ino).toBe(ino);
  });

  it('keeps a file that appears between the checks and the switch', async () => {
    const host = await installed();
    const { handle, backupDir } = await host.prepare(await offer(host, await release('2')));
    await writeFiles(host.root, { 'opt/node/lib/state': 'written at shutdown' });
    await host.files.installArtifact(handle, backupDir);
    await host.files.removeReplaced();
    expect(await host.read('opt/node')).toEqual({ ...lines('2'), 'lib/state': 'written at shutdown' });
  });

  it('never deletes its copy of a directory that it did not install', async () => {
    const host = await installed({ 'conf/node.conf': 'edited', 'lib/driver.jar': 'mine' });
    const { backupDir } = await host.upgrade(await offer(host, await release('2')));
    expect(await host.read('opt/node')).toEqual(lines('2'));
    await host.files.removeBackup(backupDir);
    const [saved = ''] = await readdir(join(host.root, 'data/.upgrade-originals'));
    const copies = await host.read(`data/.upgrade-originals/${saved}`);
    expect(copies).toMatchObject({ 'conf/node.conf': 'edited', 'lib/driver.jar': 'mine' });
  });

  it('leaves what keep_files lists', async () => {
    const own = { 'conf/node.conf': 'edited', 'lib/driver.jar': 'mine' };
    const host = await installed(own, ['conf/', 'lib/driver.jar']);
    await host.upgrade(await offer(host, await release('2')));
    expect(await host.read('opt/node')).toEqual({ ...lines('2'), ...own });
  });

  it('leaves a script that keep_files names, but not the libraries in a directory that it lists', async () => {
    const host = await installed({ 'bin/start.sh': '#!/bin/sh\nmine', 'lib/vm.so': '1' }, ['bin/start.sh', 'lib']);
    await host.upgrade(await offer(host, await release('2', { 'bin/start.sh': '#!/bin/sh\n2', 'lib/vm.so': '2' })));
    expect(await host.read('opt/node')).toMatchObject({ 'bin/start.sh': 'mine', 'lib/vm.so': '2' });
  });

  it('notices an edit between the checks and the stop', async () => {
    const host = await installed();
    await host.upgrade(await offer(host, await release('2')));
    const { handle, backupDir, artifact } = await host.prepare(await offer(host, await release('3')));
    await writeFile(join(host.root, 'opt/node/conf/node.conf'), 'edited');
    await host.files.refreshBackup(
      { ...artifact, installedChecksum: handle.installedChecksum },
      backupDir,
      new AbortController().signal,
    );
    await host.files.installArtifact(handle, backupDir);
    expect(await host.read('opt/node')).toMatchObject({ 'bin/node': '3', 'conf/node.conf': 'edited' });
  });

  it('keeps an edit of a file that the release leaves alone, and refuses if both change it', async () => {
    const host = await installed();
    await host.upgrade(await offer(host, await release('2')));
    const v2 = await host.installed();
    await writeFile(join(host.root, 'opt/node/conf/node.conf'), 'edited');
    expect(await host.installed()).toBe(v2);
    await host.upgrade(await offer(host, await release('3')));
    const edited = below('node', { ...lines('3'), 'conf/node.conf': 'edited' });
    expect(await host.read('opt')).toEqual(edited);

    const v4 = await offer(host, await release('4', { 'conf/node.conf': 'new default' }));
    await expect(host.upgrade(v4)).rejects.toThrow(/conf\/node\.conf .* was changed on the host/);
    expect(await host.read('opt')).toEqual(edited);
    const overwritten = await host.upgrade({ ...v4, overwritesEdits: true });
    expect(await host.read('opt/node')).toEqual({ ...lines('4'), 'conf/node.conf': 'new default' });
    await host.rollBack(overwritten);
    expect(await host.read('opt')).toEqual(edited);
  });

  it('tells releases with the same binary apart, and notices a replaced library', async () => {
    const host = await installed();
    const upgraded = await host.upgrade(await offer(host, await release('2', { 'bin/node': await program('1') })));
    const v2 = await host.installed();
    await writeFile(join(host.root, 'opt/node/lib/node-2.jar'), 'patched');
    expect(new Set([upgraded.before, v2, await host.installed()]).size).toBe(3);
    await host.rollBack(upgraded);
    expect(await host.read('opt/node')).toEqual(lines('1'));
  });

  it('keeps the modes of what it replaces', async () => {
    const host = await installed();
    const modes = { 'opt/node': 0o751, 'opt/node/conf/node.conf': 0o600, 'opt/node/bin/node': 0o750 };
    for (const [path, mode] of Object.entries(modes)) await chmod(join(host.root, path), mode);
    await host.upgrade(await offer(host, await release('2')));
    for (const [path, mode] of Object.entries(modes))
      expect((await stat(join(host.root, path))).mode & 0o777).toBe(mode);
  });

  it('is inferred from a member that is a script', async () => {
    const script = (version: string) => ({ 'bin/node': `#!/bin/sh\nexit 0\n${version}` });
    const host = await installed(script('1'));
    await host.upgrade(host.offer(await packFiles(await release('2', script('2'))), { member: 'bin/node' }));
    expect(await host.read('opt/node')).toEqual(lines('2'));
  });

  it.each<[string, ReleaseFiles, Partial<WantedArtifact>, RegExp]>([
    ['a missing member', {}, { member: 'node-x/bin/other' }, /bin\/other|other, but/],
    ['a missing top directory', {}, { member: 'bin/node' }, /has no file "bin\/node": it contains node-x\/bin\/node/],
    ['another structure', { 'sbin/node': '#!/bin/sh\n' }, { member: 'node-x/sbin/node' }, /binary at sbin\/node/],
    ['a symlink out of the release', { 'lib/x': { link: '../../elsewhere' } }, {}, /lib\/x" is a symlink/],
    ['a file where the operator has a directory', { db: 'file' }, {}, /db in .* is in the way/],
    ['a missing interpreter', { 'bin/node': '#!/bin/sh\nexec no-such-java\n' }, {}, /no-such-java: not found/],
  ])('refuses %s and changes nothing', async (_, files, fields, message) => {
    const host = await installed(OWN);
    const before = await host.read('opt');
    await expect(host.upgrade(await offer(host, await release('2', files), fields))).rejects.toThrow(message);
    expect(await host.read('opt')).toEqual(before);
  });

  it('refuses to restore from a damaged backup', async () => {
    const host = await installed();
    const upgraded = await host.upgrade(await offer(host, await release('2')));
    await writeFile(join(upgraded.backupDir, 'replaced/lib/node-1.jar'), 'rotten');
    await expect(host.rollBack(upgraded)).rejects.toMatchObject({ code: 'backup_corrupt' });
    await expect(host.undo(upgraded)).rejects.toMatchObject({ code: 'backup_corrupt' });
    expect(await host.read('opt')).toEqual(below('node', lines('2')));
  });

  it('is undone while the directory is missing, as after a crash between two renames', async () => {
    const host = await installed();
    const prepared = await host.prepare(await offer(host, await release('2')));
    await rename(join(host.root, 'opt/node'), join(prepared.handle.location, 'old'));
    await host.undo(prepared);
    expect(await host.read('opt')).toEqual(below('node', lines('1')));
  });
});

describe('a directory behind a symlink', () => {
  const link = { release: { name: 'v2', anyWithContent: false } };
  const installed = async (own: ReleaseFiles = OWN) =>
    hostWith('opt/node/bin/node', { ...below('opt/v1', await release('1', own)), 'opt/node': { link: 'v1' } }, () => ({
      keepFiles: ['conf/node.conf'],
    }));

  it("takes the operator's files along, and back in an undo", async () => {
    const own = { ...OWN, 'conf/node.conf': 'edited' };
    const host = await installed(own);
    const before = await host.read('opt');
    const upgraded = await host.upgrade(await offer(host, await release('2'), link));
    expect(await host.read('opt')).toMatchObject({ node: '-> v2', 'v1/lib/node-1.jar': '1' });
    expect(await host.read('opt/v2')).toEqual({ ...lines('2'), ...own });
    await host.undo(upgraded);
    expect(await host.read('opt')).toEqual(before);
    expect(await readdir(join(host.root, 'opt'))).toEqual(['node', 'v1']);
  });

  it.each([false, true])('is rolled back to the directory that it came from (deleted: %s)', async (isDeleted) => {
    const host = await installed();
    const v2 = await offer(host, await release('2'), link);
    const upgraded = await host.upgrade(v2);
    if (isDeleted) await rm(join(host.root, 'opt/v1'), { recursive: true });
    await host.rollBack(upgraded);
    expect(await host.read('opt')).toMatchObject({ node: '-> v1' });
    expect(await host.read('opt/v1')).toEqual({ ...lines('1'), ...OWN });
    await host.upgrade(v2);
    expect(await host.read('opt/v2')).toEqual({ ...lines('2'), ...OWN });
  });

  it('follows a symlink to the binary itself', async () => {
    const files = { ...below('opt/v1', await release('1')), 'path/node': { link: '../opt/v1/bin/node' } };
    const host = await hostWith('path/node', files);
    const upgraded = await host.upgrade(await offer(host, await release('2'), link));
    expect(await host.read('path')).toEqual({ node: '-> ../opt/v2/bin/node' });
    await host.rollBack(upgraded);
    expect(await host.read('path')).toEqual({ node: '-> ../opt/v1/bin/node' });
  });

  it('refuses a name that another release has', async () => {
    const host = await installed();
    await writeFiles(host.root, { 'opt/v2/bin/node': await program('other') });
    const v2 = await offer(host, await release('2'), link);
    await expect(host.upgrade(v2)).rejects.toMatchObject({ code: 'release_exists' });
    const inUse = { ...v2, release: { ...link.release, name: 'v1' } };
    await expect(host.upgrade(inUse)).rejects.toMatchObject({ code: 'release_in_use' });
  });

  it('refuses in the plan if the data directory is inside', async () => {
    const files = { ...below('opt/v1', await release('1')), 'opt/node': { link: 'v1' } };
    const host = await hostWith('opt/node/bin/node', files, (root) => ({ dataDir: join(root, 'opt/node/db') }));
    await expect(host.notes(await offer(host, await release('2'), link))).rejects.toThrow(/db is inside/);
  });
});
