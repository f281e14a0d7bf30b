import { ApiError } from '../api/problem.ts';
import type { CommandIo } from '../command/command-io.ts';
import { CliError } from '../core/cli-error.ts';

/**
 * One poll of a watch; null while the server is unreachable. What is watched survives a restart of the control plane, so
 * the watch must too: its failure would be read as that of the upgrade.
 */
export async function unlessAway<T>(
  { context }: CommandIo,
  poll: () => Promise<T>,
  onTrouble: (sentence: string) => void,
): Promise<T | null> {
  try {
    return await poll();
  } catch (error) {
    const passing = error instanceof CliError && !(error instanceof ApiError && error.status < 500);
    if (!passing || context.interrupted.aborted) throw error;
    onTrouble(`${error.message} Trying again.`);
    return null;
  }
}
