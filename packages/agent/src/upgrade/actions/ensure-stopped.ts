import type { ActionParams } from '../executor/action.ts';

/**
 * Stops the node again before files are changed after a crash, because someone may have started it in the meantime.
 * Without a crash, `stop_node` has just stopped it.
 */
export async function ensureStopped({ runtime, inDoubt, signal }: ActionParams): Promise<void> {
  if (!inDoubt) return;
  const { state, held } = await runtime.status();
  if (state === 'stopped' && held) return;
  await runtime.hold();
  await runtime.stop(signal);
}
