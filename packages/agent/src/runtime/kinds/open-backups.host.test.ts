import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { below, packFiles } from '@hoodcloud/testkit/release-files';
import { describe, expect, it, onTestFinished } from 'vitest';
import { program, ReleaseHost } from '../../testing/runtime/release-host.ts';
import { openBackups } from './open-backups.ts';

const NOBODY = { uid: 65534, gid: 65534 };
const ATTRIBUTES = 'cd opt/node; stat -c "%n %u %g %a" . bin/node conf conf/node.conf; /sbin/getcap bin/node';
/** Fails at a directory that cannot be listed, and prints what can be read or changed. */
const EXPOSED = 'find data -mindepth 1 ! -empty "(" -writable -o -type f -readable ")"';

async function upgraded() {
  const release = async (version: string) => ({ 'bin/node': await program(version), 'conf/node.conf': version });
  const host = await ReleaseHost.make('opt/node/bin/node', below('opt/node', await release('1')));
  onTestFinished(() => host.dispose());
  const sh = (script: string, user = {}) =>
    execFileSync('sh', ['-ec', script], { cwd: host.root, encoding: 'utf8', ...user });
  sh('chmod 755 .; mkdir data; chown -R nobody data opt/node; chmod 700 opt/node/conf');
  sh('/sbin/setcap cap_net_bind_service+p opt/node/bin/node; cp -a opt/node first');
  const before = sh(ATTRIBUTES);
  const attempt = await host.upgrade(
    host.offer(await packFiles(await release('2')), { member: 'bin/node', layout: 'directory' }),
  );
  return { host, sh, before, attempt };
}

describe.skipIf(process.getuid?.() !== 0)("the node's user can list, but neither read nor change", () => {
  it('a backup, which restores owners, modes and capabilities', async () => {
    const { host, sh, before, attempt } = await upgraded();
    expect(sh(EXPOSED, NOBODY)).toBe('');
    await host.undo(attempt);
    expect(sh(ATTRIBUTES)).toBe(before);
    await host.files.removeBackup(attempt.backupDir);
    expect(sh(EXPOSED, NOBODY)).toBe('');
  });

  it('a backup of release 0.2.0, once it is opened', async () => {
    const { host, sh, before, attempt } = await upgraded();
    const { backupDir } = attempt;
    sh(
      `rm -r ${backupDir}/replaced ${backupDir}/replaced.owners; find data/.upgrade-backup -type d -exec chmod 700 {} +`,
    );
    sh(`cp -a first ${backupDir}/replaced; touch -d @1000 ${backupDir}`);
    sh('mkdir -m 700 data/.upgrade-originals; cp -a first data/.upgrade-originals/0123456789ab');
    sh('mkdir -m 700 private; ln -s ../../private data/.upgrade-backup/link');
    await openBackups(join(host.root, 'data'));
    await openBackups(join(host.root, 'data'));
    expect(sh(EXPOSED, NOBODY)).toBe('');
    expect(sh(`stat -c %Y ${backupDir}; stat -c %a private`)).toBe('1000\n700\n');
    await host.rollBack(attempt);
    expect(sh(ATTRIBUTES)).toBe(before);
  });
});
