/**
 * Why a node is down. `standby`: another node signs in its place. `stopped`: somebody stopped it. `failed`: it has
 * crashed, or its agent went offline while it ran.
 */
export type DownAs = 'standby' | 'stopped' | 'failed';

/** Whether an upgrade is expected to leave the node down. */
export function isDownOnPurpose(downAs: DownAs | null | undefined): boolean {
  return downAs === 'standby' || downAs === 'stopped';
}
