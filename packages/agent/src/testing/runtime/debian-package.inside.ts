import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  below,
  controlFile,
  INIT_DPKG,
  packFiles,
  type ReleaseFiles,
  writeFiles,
} from '@hoodcloud/testkit/release-files';
import { expect, it, onTestFinished } from 'vitest';
import { program, ReleaseHost } from './release-host.ts';

const sh = (script: string) => execFileSync('sh', ['-ec', script], { encoding: 'utf8' });
const isLocked = () => spawnSync('dpkg', ['--set-selections']).status !== 0;
const STATE = 'data/priv_validator_state.json';

async function installed(name: string) {
  const host = await ReleaseHost.make('node/bin/node', {}, () => ({ keepFiles: ['seed'], allowPackages: true }));
  onTestFinished(() => host.dispose());
  const deb = async (version: string, more: ReleaseFiles = {}, scripts: ReleaseFiles = {}) => {
    const files = {
      'bin/node': await program(version),
      'ca.pem': version,
      'tls.key': version,
      seed: version,
      [STATE]: '0',
      ...more,
    };
    return packFiles({ ...controlFile(name, version), ...scripts, ...below(`.${host.root}/node`, files) }, 'deb');
  };
  await writeFile(join(host.root, 'first.deb'), await deb('1', { 'old/nodekey': 'sample' }));
  sh(`${INIT_DPKG}; dpkg --install ${host.root}/first.deb; apt-mark hold ${name}`);
  return { host, deb, write: (files: ReleaseFiles) => writeFiles(join(host.root, 'node'), files) };
}

it('keys and signing state stay through a failed install, an undo and a rollback', async () => {
  const { host, deb, write } = await installed('keys');
  const own = { seed: 'mine', 'tls.key': 'mine', 'old/nodekey': 'mine' };
  const expected = (version: string, height: string) => ({
    ...own,
    'bin/node': version,
    'ca.pem': version,
    [STATE]: height,
  });
  await write(own);
  const failing = await host.prepare(host.offer(await deb('2', {}, { 'DEBIAN/postinst': '#!/bin/sh\nexit 1\n' })));
  await write({ [STATE]: '1' });
  await expect(host.files.installArtifact(failing.handle, failing.backupDir)).rejects.toMatchObject({
    code: 'package_failed',
  });
  await host.undo(failing);
  expect(await host.read('node')).toEqual(expected('1', '1'));
  const upgraded = await host.upgrade(host.offer(await deb('3')));
  expect(await host.read('node')).toEqual(expected('3', '1'));
  await write({ [STATE]: '2' });
  await host.rollBack(upgraded);
  expect(await host.read('node')).toEqual(expected('1', '2'));
});

it("dpkg's lock is waited for, and kept from others until the install", async () => {
  const { host, deb } = await installed('locked');
  const { handle, backupDir } = await host.prepare(host.offer(await deb('2')));
  const other = spawn('dpkg', ['--set-selections']);
  await expect.poll(() => sh('cat /proc/locks'), { timeout: 20_000 }).toContain(` ${other.pid} `);
  await expect(host.files.lockInstaller(backupDir, { longestMs: 1, onWait: () => undefined })).rejects.toThrow(
    /in use by another/,
  );
  await host.files.lockInstaller(backupDir, { longestMs: 60_000, onWait: () => void other.stdin.end() });
  expect(isLocked()).toBe(true);
  await host.files.installArtifact(handle, backupDir);
  expect(isLocked()).toBe(false);
  expect(sh('dpkg-query --list locked')).toMatch(/^hi +locked +2 /m);
});
