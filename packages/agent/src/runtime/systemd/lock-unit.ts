import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { replaceFile, syncFolder } from '../../host/atomic-file.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import type { Systemctl } from './systemctl.ts';

const TIMEOUT_MS = 60_000;

/**
 * Disables a unit and makes each start of it fail, also by a timer or another unit. Unlike a hold, this outlasts the
 * removal of the agent.
 * @returns the file to delete to allow starts again
 * @throws RuntimeError `systemd_unreachable`, `reload_failed`
 */
export async function lockUnit(systemctl: Systemctl, unit: string): Promise<string> {
  const { permanentFolder, user } = systemctl.scope;
  const dropIn = join(permanentFolder, `${unit}.d`, `60-hoodcloud-moved-out${user ? `-${user.uid}` : ''}.conf`);
  // The drop-in of a user unit applies to every user, and only this one's node has moved.
  const own = dropIn.replaceAll('%', '%%').replace(/-\d+\.conf$/, '-%U.conf');
  await mkdir(dirname(dropIn), { recursive: true, mode: 0o755 });
  await replaceFile(
    dropIn,
    `# This node has moved to another host. A validator that runs on both is slashed.\n[Unit]\nAssertPathExists=!${own}\n`,
  );
  await syncFolder(permanentFolder);
  const { code, stderr } = await systemctl.call('systemctl', ['disable', '--', unit], AbortSignal.timeout(TIMEOUT_MS));
  if (code !== 0) throw new RuntimeError('systemd_unreachable', `${unit} could not be disabled: ${stderr.trim()}`);
  await systemctl.daemonReload();
  return dropIn;
}
