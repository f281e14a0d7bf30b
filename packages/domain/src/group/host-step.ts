import type { AgentOperation, OperationOutcome } from '../state/agent-operation.ts';
import type { RolloutDirection } from '../state/rollout-status.ts';

/** Where a command stands. `unanswered`: its deadline passed, so the host may or may not have run it. */
export type CommandProgress = 'unsent' | 'open' | 'unanswered' | OperationOutcome;

/** One component in an attempt that changes several on a host. */
export interface HostPart {
  /** A confirmation that nobody waits for is `completed` once it is sent. */
  readonly commands: Readonly<Record<AgentOperation, CommandProgress>>;
  /** A skipped check is `passed`. `abandoned`: an operator chose to leave the node as it is. */
  readonly check: 'unopened' | 'open' | 'passed' | 'failed' | 'abandoned';
  /** Its confirmation runs hooks, and so can still fail. */
  readonly confirmationMayFail: boolean;
  /** It has a breaking migration, which a stop could leave half done. */
  readonly migrates: boolean;
}

export type HostStep<Part> =
  /** Send the command unless it was sent, and wait for it. */
  | { readonly kind: 'command'; readonly part: Part; readonly operation: AgentOperation }
  /** Open the health checks unless they are open, and wait for the next one to end. */
  | { readonly kind: 'check' }
  | { readonly kind: 'end'; readonly outcome: 'succeeded' | 'failed' };

const FAILED = { kind: 'end', outcome: 'failed' } as const;

const isDue = (progress: CommandProgress): boolean => progress === 'unsent' || progress === 'open';
const hasFailed = (progress: CommandProgress): boolean => !isDue(progress) && progress !== 'completed';

/** Whether the component itself failed, as opposed to being undone with its host. */
export function isAtFault({ commands, check }: HostPart): boolean {
  return hasFailed(commands.UPGRADE) || hasFailed(commands.CONFIRM) || check === 'failed' || check === 'abandoned';
}

/** An undo that failed is tried again, because the old version may only start beside the other old versions. */
function needsUndo({ commands: { UPGRADE, CONFIRM } }: HostPart): boolean {
  return CONFIRM !== 'rolled_back' && ['completed', 'unanswered', 'failed_rollback'].includes(UPGRADE);
}

/**
 * The components whose new version may be running when the undo of their host is about to begin. None after a failed
 * health check, which has applied the undo rule to the whole host.
 */
export function stoppedByUndo<Part extends HostPart>(parts: readonly Part[]): Part[] {
  if (parts.some(({ check, commands }) => check === 'failed' || commands.COMPENSATE !== 'unsent')) return [];
  return parts.filter((part) => needsUndo(part) && !Object.values(part.commands).includes('failed_rollback'));
}

/** In the order of the upgrade, so that a program that depends on another one again starts after it. */
function undo<Part extends HostPart>(parts: readonly Part[]): HostStep<Part> {
  // A host that missed one undo must not come back just in time for the next.
  if (parts.some(({ commands }) => commands.COMPENSATE === 'unanswered')) return FAILED;
  const part = parts.find((one) => needsUndo(one) && isDue(one.commands.COMPENSATE));
  return part ? { kind: 'command', part, operation: 'COMPENSATE' } : FAILED;
}

/**
 * The next step on a host whose components change together: change each, check all, then confirm all or undo all.
 * @param parts in upgrade order
 * @param isAborted an error in the control plane keeps the attempt from going forward
 */
export function nextHostStep<Part extends HostPart>(
  parts: readonly Part[],
  direction: RolloutDirection,
  isAborted: boolean,
): HostStep<Part> {
  const goesBack = parts.some(
    ({ commands }) => hasFailed(commands.UPGRADE) || hasFailed(commands.CONFIRM) || commands.COMPENSATE !== 'unsent',
  );
  if (goesBack || isAborted) return undo(parts);
  const unchanged = parts.find(({ commands }) => isDue(commands.UPGRADE));
  if (unchanged) return { kind: 'command', part: unchanged, operation: 'UPGRADE' };
  if (parts.some(({ check }) => check === 'abandoned')) return FAILED;
  if (parts.some(({ check }) => check === 'failed')) {
    // An unhealthy rollback stays on the old versions, since the operator rejected the new ones.
    if (direction === 'rollback') return FAILED;
    if (!parts.some(({ check, migrates }) => check === 'open' && migrates)) return undo(parts);
  }
  if (parts.some(({ check }) => check !== 'passed')) return { kind: 'check' };
  const unconfirmed = parts.filter(({ commands }) => isDue(commands.CONFIRM));
  const part = unconfirmed.find(({ confirmationMayFail }) => confirmationMayFail) ?? unconfirmed[0];
  return part ? { kind: 'command', part, operation: 'CONFIRM' } : { kind: 'end', outcome: 'succeeded' };
}
