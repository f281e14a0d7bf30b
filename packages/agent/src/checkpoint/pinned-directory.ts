import {
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readlinkSync,
  type Stats,
} from 'node:fs';
import { basename, dirname } from 'node:path';
import { AgentError } from '../errors/agent-error.ts';
import type { FileAttributes } from '../host/atomic-file.ts';
import { callProgram } from '../host/run-command.ts';

/**
 * Runs `work` with a path that keeps leading to this very directory, also for child processes. The agent is root and
 * the directories are the node's, which could otherwise swap one for a symlink to `/etc` in the middle of the work.
 * @param path has no symlinks
 */
export async function inDirectory<T>(path: string, work: (pinned: string, fd: number) => T | Promise<T>): Promise<T> {
  const fd = openSync(path, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    const pinned = `/proc/${process.pid}/fd/${fd}`;
    if (readlinkSync(pinned) !== path) throw new AgentError('path_refused', `${path} leads through a symlink`);
    return await work(pinned, fd);
  } finally {
    closeSync(fd);
  }
}

export function inDirectories<T>(from: string, to: string, work: (from: string, to: string) => Promise<T>): Promise<T> {
  return inDirectory(from, (source) => inDirectory(to, (target) => work(source, target)));
}

/** Creates a directory if it is missing, with the owner and mode of its original, so that the same users can read it. */
export async function mirrorDirectory(path: string, { uid, gid, mode }: FileAttributes): Promise<void> {
  if (!lstatIfThere(path))
    await inDirectory(dirname(path), (parent) => mkdirSync(`${parent}/${basename(path)}`, 0o700));
  await inDirectory(path, (_, fd) => {
    const found = fstatSync(fd);
    if (found.uid !== uid || found.gid !== gid) fchownSync(fd, uid, gid);
    if (found.mode !== mode) fchmodSync(fd, mode & 0o7777);
  });
}

/** Unlike Node's, the system's `rm` cannot be led out of the tree by a symlink that appears while it runs. */
export async function removeTree(path: string): Promise<void> {
  if (!lstatIfThere(path)) return;
  await inDirectory(dirname(path), (parent) => runTool('rm', ['-rf', '--', `${parent}/${basename(path)}`], path));
}

/** @throws AgentError `io_error` that names `subject`, because the tool knows only a pinned path */
export async function runTool(
  program: string,
  args: readonly string[],
  subject: string,
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  const { code, stderr } = await callProgram(program, args, signal);
  if (code === 0) return;
  throw new AgentError('io_error', `${subject}: ${stderr.split('\n')[0]?.replaceAll(/\/proc\/\d+\/fd\/\d+\//g, '')}`);
}

export function lstatIfThere(path: string): Stats | undefined {
  return lstatSync(path, { throwIfNoEntry: false });
}
