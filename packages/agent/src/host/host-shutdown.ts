import { callProgram } from './run-command.ts';

const TIMEOUT_MS = 10_000;

/** Whether systemd is shutting the host down, which stops every unit as an operator would. False if it does not say. */
export async function isShuttingDown(): Promise<boolean> {
  const answer = await callProgram('systemctl', ['is-system-running'], AbortSignal.timeout(TIMEOUT_MS)).catch(
    () => null,
  );
  return answer?.stdout.trim() === 'stopping';
}
