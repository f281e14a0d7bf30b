import { open } from 'node:fs/promises';

/** What the kernel would run the file as; null if it is data. */
export async function programType(path: string): Promise<'script' | 'elf' | null> {
  const start = (await firstBytes(path, 4)).toString('latin1');
  if (start.startsWith('#!')) return 'script';
  return start === '\x7fELF' ? 'elf' : null;
}

export async function firstBytes(path: string, length: number): Promise<Buffer> {
  const file = await open(path, 'r');
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, 0);
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}
