/** Agents put this in their progress note, and the control plane looks for it: it is part of the protocol. */
const OVERDUE = 'has not stopped within its timeout';
/** What an agent of 0.1.0 reports when the stop in an undo is overdue. */
const OVERDUE_0_1_0 = 'takes longer to stop than its budget';
/** What it reports in every undo of `stop_node`, overdue or not. */
const UNDOING_STOP_0_1_0 = ['undoing stop_node', 'waiting until the old process has ended by itself'];

/** The steps that stop a node: `stop_node`, and `start_node` when it is undone. */
export const STOPPING_STEPS = ['stop_node', 'start_node'] as const;

/** What is known of a command that may be waiting for a stop. */
export interface StopFacts {
  /** The agent's last progress note. */
  readonly note: string | null;
  /** The agent is of 0.1.0, which announced no capabilities, and its undo began right after `stop_node`. */
  readonly oldAgentFailedStop?: boolean;
  /** The last heartbeat shows the service as running. */
  readonly active?: boolean;
}

/** An agent's progress note while it waits for a stop that has outlasted its timeout. */
export function stopOverdueNote(service: string): string {
  return `${service} ${OVERDUE}; waiting until it exits, it is never killed`;
}

/** Whether the agent is waiting for a stop that has outlasted its timeout. */
export function isStopOverdue({ note, oldAgentFailedStop = false, active = false }: StopFacts): boolean {
  if (note === null) return false;
  if (note.includes(OVERDUE) || note.includes(OVERDUE_0_1_0)) return true;
  return oldAgentFailedStop && !active && UNDOING_STOP_0_1_0.includes(note);
}
