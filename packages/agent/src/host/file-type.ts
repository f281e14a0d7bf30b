import { closeSync, constants, openSync, readSync } from 'node:fs';

/** What the kernel would run the file as; null if it is data. */
export async function programType(path: string): Promise<'script' | 'elf' | null> {
  const start = firstBytes(path, 4).toString('latin1');
  if (start.startsWith('#!')) return 'script';
  return start === '\x7fELF' ? 'elf' : null;
}

/** Synchronous, because it is called while a node is down. A pipe at the path must not block the agent. */
export function firstBytes(path: string, length: number, flags = 0): Buffer {
  const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK | flags);
  try {
    const buffer = Buffer.alloc(length);
    return buffer.subarray(0, readSync(file, buffer, 0, length, 0));
  } finally {
    closeSync(file);
  }
}
