import { join } from 'node:path';
import { below, packFiles, type ReleaseFiles } from '@hoodcloud/testkit/release-files';
import { describe, expect, it, onTestFinished } from 'vitest';
import { program, ReleaseHost } from '../../testing/runtime/release-host.ts';
import type { WantedFile } from '../contract/runtime-adapter.ts';

const V1 = { 'bin/node': '1', 'bin/worker': '1', 'bin/notes': 'mine', 'lib/libvm.so': '1' };
const V2 = { ...V1, 'bin/node': '2', 'bin/worker': '2', 'lib/libvm.so': '2' };
const installedFiles = async (): Promise<ReleaseFiles> => ({
  ...V1,
  'bin/node': await program('1'),
  'bin/worker': await program('1'),
});

async function hostWith(...args: Parameters<typeof ReleaseHost.make>): Promise<ReleaseHost> {
  const host = await ReleaseHost.make(...args);
  onTestFinished(() => host.dispose());
  return host;
}
const inPlace = async () => hostWith('opt/bin/node', below('opt', await installedFiles()));
const download = (host: ReleaseHost, path: string, content: Buffer | string): WantedFile => ({
  path,
  member: null,
  ...host.publish(content),
});
const member = (path: string, name: string): WantedFile => ({ path, member: name, url: '', checksum: '' });

describe('listed files', () => {
  it('come from downloads and members, and go back together', async () => {
    const host = await inPlace();
    const archive = await packFiles({ node: await program('2'), worker: await program('2'), unused: 'x' });
    const library = { ...host.publish(await packFiles({ 'x/libvm.so': '2' }, 'zip')), member: 'x/libvm.so' };
    const files = [
      member('worker', 'worker'),
      { path: '../lib/libvm.so', ...library },
      download(host, '../share/new', '2'),
    ];
    const v2 = host.offer(archive, { member: 'node', files });
    const upgraded = await host.upgrade(v2);
    expect(await host.read('opt')).toEqual({ ...V2, 'share/new': '2' });
    await host.undo(upgraded);
    expect(await host.read('opt')).toEqual(V1);
    await host.rollBack(await host.upgrade(v2));
    expect(await host.read('opt')).toEqual(V1);
  });

  it('can change only a library, or afterwards only the binary', async () => {
    const host = await inPlace();
    const first = await host.upgrade(
      host.offer(await program('1'), { files: [download(host, '../lib/libvm.so', '2')] }),
    );
    expect(await host.read('opt')).toEqual({ ...V1, 'lib/libvm.so': '2' });
    const second = await host.upgrade(host.offer(await program('3')));
    expect(await host.read('opt')).toEqual({ ...V1, 'bin/node': '3', 'lib/libvm.so': '2' });
    await host.rollBack(second);
    await host.rollBack(first);
    expect(await host.read('opt')).toEqual(V1);
  });

  it('get a complete directory of their own behind a symlink', async () => {
    const installed = {
      ...below('app/genesis', await installedFiles()),
      'app/current': { link: 'genesis' },
      'app/upgrades/.keep': '',
    };
    const host = await hostWith('app/current/bin/node', installed, (root) => ({
      releasesDir: join(root, 'app/upgrades'),
    }));
    const files = [download(host, 'worker', await program('2')), download(host, '../lib/libvm.so', '2')];
    const release = { name: 'two', anyWithContent: false };
    const upgraded = await host.upgrade(host.offer(await program('2'), { files, release }));
    const both = { ...below('genesis', V1), ...below('upgrades/two', V2), 'upgrades/.keep': '' };
    expect(await host.read('app')).toEqual({ ...both, current: '-> upgrades/two' });
    await host.rollBack(upgraded);
    expect(await host.read('app')).toEqual({ ...both, current: '-> genesis' });
  });

  it('may be outside the installation only if the host lists them', async () => {
    const installed = { ...below('opt', await installedFiles()), 'usr/libvm.so': '1' };
    const host = await hostWith('opt/bin/node', installed, (root) => ({ releaseFiles: [join(root, 'usr/libvm.so')] }));
    const offer = async (path: string) =>
      host.offer(await program('2'), { files: [download(host, join(host.root, path), '2')] });
    await expect(host.notes(await offer('usr/other.so'))).rejects.toThrow(/other\.so.*release_files/);
    await host.upgrade(await offer('usr/libvm.so'));
    expect(await host.read('usr')).toEqual({ 'libvm.so': '2' });
  });

  it.each<[string, (host: ReleaseHost) => WantedFile, RegExp]>([
    ['a member that the archive lacks', () => member('worker', 'wroker'), /has no file "wroker"/],
    [
      'a wrong checksum',
      (host) => ({ ...download(host, 'worker', 'x'), checksum: `sha256:${'0'.repeat(64)}` }),
      /0000/,
    ],
    ['the binary again', (host) => download(host, '../bin/node', 'x'), /names it twice/],
    ['a directory', (host) => download(host, '../lib', 'x'), /it is a directory/],
    ['a key file', (host) => download(host, '../priv_validator_key.json', 'x'), /never touched/],
  ])('are refused with %s, and nothing changes', async (_, file, message) => {
    const host = await inPlace();
    const artifact = host.offer(await packFiles({ node: await program('2') }), { member: 'node', files: [file(host)] });
    await expect(host.upgrade(artifact)).rejects.toThrow(message);
    expect(await host.read('opt')).toEqual(V1);
  });
});

describe('one member of an archive', () => {
  it('is refused if the archive also changes files next to the binary, unless the manifest says so', async () => {
    const host = await inPlace();
    const archive = await packFiles({
      'x/bin/node': await program('2'),
      'x/bin/notes': 'other',
      'x/lib/libvm.so': '2',
    });
    const artifact = host.offer(archive, { member: 'x/bin/node' });
    await expect(host.upgrade(artifact)).rejects.toThrow(/also changes (?=.*bin\/notes)(?=.*lib\/libvm\.so)/);
    expect(await host.read('opt')).toEqual(V1);
    await host.upgrade({ ...artifact, layout: 'file' });
    expect(await host.read('opt')).toEqual({ ...V1, 'bin/node': '2' });
  });

  it('is installed if the other files are documents, unchanged or not installed', async () => {
    const host = await hostWith('opt/node', {
      'opt/node': await program('1'),
      'opt/README.md': '1',
      'opt/spec': 'same',
    });
    const archive = await packFiles({ node: await program('2'), 'README.md': '2', spec: 'same', tool: '2' });
    await host.upgrade(host.offer(archive, { member: 'node' }));
    expect(await host.read('opt')).toEqual({ node: '2', 'README.md': '1', spec: 'same' });
  });

  it('is rolled back to the directory that it came from, outside releases_dir', async () => {
    const installed = {
      'app/genesis/bin/node': await program('1'),
      'app/current': { link: 'genesis' },
      'app/upgrades/two/lib/libvm.so': '2',
    };
    const host = await hostWith('app/current/bin/node', installed, (root) => ({
      releasesDir: join(root, 'app/upgrades'),
    }));
    await host.rollBack(
      await host.upgrade(host.offer(await program('2'), { release: { name: 'two', anyWithContent: false } })),
    );
    expect(await host.read('app')).toMatchObject({ current: '-> genesis' });
  });
});
