import { constants, readFileSync } from 'node:fs';
import { access } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errnoOf } from '../errors/agent-error.ts';
import { explainingHostErrors, HostError } from './host-error.ts';

/**
 * Checks, before the node is stopped, that a rename over `path` will work: its directory is writable, and the file is
 * neither immutable nor a mount point. Changes nothing.
 * @param path links followed; it may not exist
 * @throws HostError `immutable` | `is_mount_point` | `read_only` | `permission_denied`
 */
export async function requireReplaceable(path: string): Promise<void> {
  for (const looked of [dirname(path), path]) {
    if (!(await isImmutable(looked))) continue;
    throw new HostError(
      'immutable',
      `${path} can't be replaced, ${looked} is immutable: clear the flag with chattr -i`,
    );
  }
  await explainingHostErrors(`replace ${path}`, () => access(dirname(path), constants.W_OK | constants.X_OK));
  if (!mountPoints().has(path)) return;
  throw new HostError('is_mount_point', `${path} can't be replaced, it is a mount point: mount its directory instead`);
}

/** Writing to an immutable file fails with EPERM, even for root. Other errors do not affect a rename. */
async function isImmutable(path: string): Promise<boolean> {
  try {
    await access(path, constants.W_OK);
    return false;
  } catch (error) {
    return errnoOf(error) === 'EPERM';
  }
}

export function mountPoints(): ReadonlySet<string> {
  const decode = (path: string): string =>
    path.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8)));
  const lines = readFileSync('/proc/self/mountinfo', 'utf8').trim().split('\n');
  return new Set(lines.map((line) => decode(line.split(' ')[4] ?? '')));
}
