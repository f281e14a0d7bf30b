import { appendFileSync } from 'node:fs';
import { copyFile, open, truncate } from 'node:fs/promises';
import { withFile } from '../../host/atomic-file.ts';
import { isDiskFull } from '../../host/disk-trouble.ts';
import { sizeOf } from '../../host/read-if-there.ts';

const MARK = '--- started by hoodcloud-agent';
const TAIL_BYTES = 256 * 1024;

/** Restarts after a crash leave no mark: their lines belong to the start that failed. */
export function markDeliberateStart(path: string): void {
  try {
    appendFileSync(path, `${MARK} at ${new Date().toISOString()} ---\n`, { mode: 0o640 });
  } catch (error) {
    if (!isDiskFull(error)) throw error; // a missing mark must not delay the start
  }
}

/**
 * Keeps the log from filling the disk by copying and truncating it. The node writes directly to the file rather than to
 * a pipe, because it outlives its supervisor. Lines written during the copy may be lost.
 */
export async function rotateLog(path: string, maxBytes: number): Promise<void> {
  if ((await sizeOf(path)) <= maxBytes) return;
  await copyFile(path, `${path}.1`);
  await truncate(path);
}

/** Last lines since the latest deliberate start, oldest first. */
export async function tailOfLog(path: string, maxLines: number): Promise<string[]> {
  const size = await sizeOf(path);
  if (size === 0) return [];
  return withFile(open(path, 'r'), async (file) => {
    const bytes = Buffer.alloc(Math.min(size, TAIL_BYTES));
    await file.read(bytes, 0, bytes.length, size - bytes.length);
    const lines = bytes.toString('utf8').replace(/\n$/, '').split('\n');
    const start = lines.findLastIndex((line) => line.startsWith(MARK));
    return lines.slice(start + 1).slice(-maxLines);
  });
}
