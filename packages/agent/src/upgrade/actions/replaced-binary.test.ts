import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ReleaseHost } from '../../testing/runtime/release-host.ts';
import { checkRunsInstalled } from './replaced-binary.ts';

it('refuses a release whose library was replaced by hand under the running node', async () => {
  const [libm = ''] = /\/\S+\/libm[.-]\S*so\S*/.exec(await readFile('/proc/self/maps', 'utf8')) ?? [];
  const files = { 'opt/bin/chaind': await readFile('/bin/sh'), 'opt/lib/libvm.so': await readFile(libm), next: 'new' };
  const host = await ReleaseHost.make('opt/bin/chaind', files);
  onTestFinished(() => host.dispose());
  const library = join(host.root, 'opt/lib/libvm.so');
  const node = spawn(join(host.root, 'opt/bin/chaind'), ['-c', 'echo up; read _'], { env: { LD_PRELOAD: library } });
  onTestFinished(() => void node.kill());
  await once(node.stdout, 'data');
  const checksum = await host.installed();
  const check = {
    purpose: 'upgrade',
    runtime: Object.assign(host.files, { serviceName: () => 'chaind', status: async () => ({ nodeProcess: node }) }),
    artifact: host.offer('v2', { files: [{ path: '../lib/libvm.so', member: null, ...host.publish('new') }] }),
    before: { runningChecksum: checksum, installedChecksum: checksum },
  };
  expect(await checkRunsInstalled(check)).toEqual([]);

  await rename(join(host.root, 'next'), library);

  await expect(checkRunsInstalled(check)).rejects.toThrow(`${library} was replaced`);
});
