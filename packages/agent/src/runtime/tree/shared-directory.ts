import { basename, dirname } from 'node:path';

const PREFIX = String.raw`(/usr(/local)?|/opt|(/root|/home/[^/]+)(/go|/\.local|/\.cargo)?)?`;
const SHARED = new RegExp(
  `^(${PREFIX}(/(s?bin|libexec|share|etc|lib(32|64)?(/[^/]+-linux-[^/]+)?))?|/|/home|/srv|/mnt|/media|/tmp|/var(/lib|/opt)?)$`,
);

/** Whether other software keeps files in this directory too, so that it can never be one release's. */
export function isSharedDirectory(path: string): boolean {
  return SHARED.test(path);
}

/** The directory that a binary is installed under: its own, or the one above `bin`. */
export function prefixOf(binary: string): string {
  const directory = dirname(binary);
  return /^s?bin$/.test(basename(directory)) ? dirname(directory) : directory;
}
