/** Agents put this in their progress note, and the control plane looks for it: it is part of the protocol. */
const OVERDUE = 'has not stopped within its timeout';

/** An agent's progress note while it waits for a stop that has outlasted its timeout. */
export function stopOverdueNote(service: string): string {
  return `${service} ${OVERDUE}; waiting until it exits, it is never killed`;
}
