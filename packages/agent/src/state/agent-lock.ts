import type { Server } from 'node:net';
import { isProcessLocked, lockProcess } from '../host/process-lock.ts';

/** Takes the lock that makes this process the agent of a state_dir; null if it is taken. `close()` releases it. */
export function lockAgent(stateDir: string): Promise<Server | null> {
  return lockProcess(nameOf(stateDir));
}

/** Whether the agent, or a local command acting for it, holds the lock. Does not take the lock. */
export function isAgentRunning(stateDir: string): Promise<boolean> {
  return isProcessLocked(nameOf(stateDir));
}

function nameOf(stateDir: string): string {
  return `agent ${stateDir}`;
}
