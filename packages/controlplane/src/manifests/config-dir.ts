import { statSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DomainError } from '@hoodcloud/domain/state/errors';

/** Returns the config directory. Called on every read, because a sync may move it (spec "Manifest Loader"). */
export type ConfigDirProvider = () => string;

/** A required file is missing from the config directory. */
export class ConfigFileNotFoundError extends DomainError {
  constructor(file: string, hint: string) {
    super('config_file_not_found', `${file} is not in the config directory: ${hint}`, { file });
  }
}

const SAFE_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;

/** A name that could escape the config directory. */
export class UnsafeNameError extends DomainError {
  constructor(what: string, name: string) {
    super('unsafe_name', `"${name}" can't be a ${what}: use letters, digits, ".", "_" and "-"`, { [what]: name });
  }
}

/** @throws UnsafeNameError when the name is not one plain path segment */
export function assertSafeName(what: string, name: string): void {
  if (!SAFE_NAME.test(name)) throw new UnsafeNameError(what, name);
}

/** Reads a file in the config directory. Returns null if it does not exist. */
export async function readConfigFile(configDir: string, file: string): Promise<Buffer | null> {
  try {
    return await readFile(join(configDir, file));
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}

/** The sorted entries of a subdirectory of the config directory. Empty if it does not exist. */
export async function listConfigFolder(configDir: string, folder: string): Promise<string[]> {
  try {
    return (await readdir(join(configDir, folder))).sort();
  } catch (error) {
    if (isMissing(error)) return [];
    throw error;
  }
}

/**
 * A value that changes whenever the file may have changed, or null if it does not exist. The stat is synchronous: it
 * runs a dozen times per upgraded node, and the thread pool costs many times more than the system call.
 */
export async function fileStamp(configDir: string, file: string): Promise<string | null> {
  try {
    const { ino, size, mtimeNs } = statSync(join(configDir, file), { bigint: true });
    return `${configDir}:${ino}:${size}:${mtimeNs}`;
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}

function isMissing(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException).code;
  return code === 'ENOENT' || code === 'ENOTDIR';
}
