import type { StartOptions } from '../../runtime/contract/runtime-adapter.ts';
import type { ActionBudgets } from '../executor/action.ts';

/** The start options, which are the same for the new version and for the old one in an undo. */
export function startOptions({ stableMs, toleratedRestarts }: ActionBudgets, signal: AbortSignal): StartOptions {
  return { signal, stableMs, toleratedRestarts };
}
