import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { packFiles, writeFiles } from '@hoodcloud/testkit/release-files';
import { expect, it, onTestFinished } from 'vitest';
import { FileHashes } from '../../host/file-hash.ts';
import { readProcess } from '../../host/process-table.ts';
import { program, ReleaseHost } from '../../testing/runtime/release-host.ts';
import { instancesOutside } from './data-dir-fence.ts';
import { NodeProcessTracker } from './node-process.ts';

async function hostWith(...args: Parameters<typeof ReleaseHost.make>): Promise<ReleaseHost> {
  const host = await ReleaseHost.make(...args);
  onTestFinished(() => host.dispose());
  return host;
}

const filesOf = ({ root }: ReleaseHost) => ({ installPath: join(root, 'opt/bin/chaind'), dataDir: join(root, 'data') });

/** Starts the installed release, and waits for its first output. */
async function start(host: ReleaseHost, args: string[], env: NodeJS.ProcessEnv = {}): Promise<ChildProcess> {
  const child = spawn(filesOf(host).installPath, args, { env: { ...process.env, ...env } });
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  return child;
}

/** As an agent that has just started sees it. */
async function running(host: ReleaseHost, { pid = 0 }: ChildProcess): Promise<string | null> {
  const main = await readProcess(pid);
  const service = { main, processes: main === null ? [] : [main] };
  const { checksum } = await new NodeProcessTracker(filesOf(host), new FileHashes()).observe(
    service,
    await host.installed(),
  );
  expect(checksum).not.toBeNull();
  return checksum;
}

it("a binary runs the release only with the release's own library", async () => {
  const [libm = ''] = /\/\S+\/libm[.-]\S*so\S*/.exec(await readFile('/proc/self/maps', 'utf8')) ?? [];
  const library = async (label: string) => Buffer.concat([await readFile(libm), Buffer.from(label)]);
  const host = await hostWith('opt/bin/chaind', {
    'opt/bin/chaind': await program('1'),
    'system/libvm.so': await library('1'),
  });
  const upgrade = async (label: string) => {
    const files = [{ path: '../lib/libvm.so', member: null, ...host.publish(await library(label)) }];
    await host.upgrade(host.offer(await readFile('/bin/sh'), { files }));
  };
  const startWith = (path: string) => start(host, ['-c', 'echo up; read _'], { LD_PRELOAD: join(host.root, path) });
  await upgrade('2');
  const own = await startWith('opt/lib/libvm.so');
  expect(await running(host, own)).toBe(await host.installed());
  expect(await running(host, await startWith('system/libvm.so'))).not.toBe(await host.installed());
  await upgrade('3');
  expect(await running(host, own)).not.toBe(await host.installed());
});

it('an interpreter runs the release only if it started after the switch, and counts as an instance', async () => {
  const release = (version: string) => ({
    'bin/chaind': `#!/bin/sh\n[ "$1" = --version ] || exec ${process.execPath} "$(dirname "$0")/../lib/main.js" "$@"\n`,
    'lib/main.js': `require('fs').openSync(process.argv[2], 'w'); console.log(${version}); process.stdin.resume();`,
  });
  const host = await hostWith('opt/bin/chaind', { 'data/LOCK': '' });
  await writeFiles(join(host.root, 'opt'), release('1'));
  const lock = [join(host.root, 'data/LOCK')];
  const old = await start(host, lock);
  expect(await running(host, old)).toBe(await host.installed());
  await host.upgrade(host.offer(await packFiles(release('2')), { member: 'bin/chaind' }));
  expect(await running(host, old)).not.toBe(await host.installed());
  const next = await start(host, lock);
  expect(await running(host, next)).toBe(await host.installed());
  expect((await instancesOutside(filesOf(host), [])).map(({ pid }) => pid).sort()).toEqual([old.pid, next.pid].sort());
});
