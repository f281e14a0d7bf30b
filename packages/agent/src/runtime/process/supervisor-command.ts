import { createRequire } from 'node:module';
import { isSea } from 'node:sea';
import { fileURLToPath } from 'node:url';

/** Name of the agent's hidden command that runs a supervisor. */
export const SUPERVISE = 'supervise';

/**
 * The command that starts a supervisor, without the directory argument: the current executable for a single executable
 * application, the current file for a bundle, and otherwise the source through tsx.
 */
export function supervisorCommand(): [program: string, ...args: string[]] {
  if (isSea()) return [process.execPath, SUPERVISE];
  const here = fileURLToPath(import.meta.url);
  if (!here.endsWith('.ts')) return [process.execPath, here, SUPERVISE];
  const entry = fileURLToPath(new URL('./supervisor-main.ts', import.meta.url));
  return [process.execPath, '--import', createRequire(import.meta.url).resolve('tsx'), entry];
}
