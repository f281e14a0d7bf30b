import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** Marks a crash window by name (`before:install_artifact`); nothing happens there outside crash tests. */
export type FaultPoint = (name: string) => Promise<void>;

/** The no-op used outside crash tests. */
export const noFaultPoint: FaultPoint = async () => undefined;

/**
 * Lets an external crash test pause the agent. At the point named by `HOODCLOUD_FAULT`, the process appends `<point>
 * <pid>` to `HOODCLOUD_FAULT_FILE` and sends itself SIGSTOP. The test can then kill it, cut the host's power, or break
 * its disk or network and send SIGCONT. A point that is already in the file is skipped, so a restarted agent does not
 * stop there again.
 *
 * `HOODCLOUD_FAULT_AFTER_MS` (default 0) delays the stop. `during:` points are not awaited, so with a delay the process
 * stops in the middle of the action, or at the next point if the action takes less time.
 *
 * `HOODCLOUD_FAULT=@FILE` reads `<point> <delay>` from that file at every point, so a test can change both without
 * restarting the agent.
 */
export function faultPointFromEnvironment(env: NodeJS.ProcessEnv): FaultPoint {
  const { HOODCLOUD_FAULT: fault, HOODCLOUD_FAULT_FILE: file, HOODCLOUD_FAULT_AFTER_MS: delay } = env;
  if (fault === undefined || fault === '' || file === undefined) return noFaultPoint;
  let due: string | null = null;
  const stopIfDue = (): void => {
    if (due === null) return;
    appendFileSync(file, `${due} ${process.pid}\n`, { flush: true });
    due = null;
    process.kill(process.pid, 'SIGSTOP');
  };
  return async (name) => {
    stopIfDue();
    const [wanted, afterMs] = fault.startsWith('@') ? readFileSync(fault.slice(1), 'utf8').split(' ') : [fault, delay];
    if (name !== wanted || wasReached(file, name)) return;
    due = name;
    await sleep(Number(afterMs ?? 0));
    if (due === name) stopIfDue();
  };
}

function wasReached(file: string, name: string): boolean {
  return existsSync(file) && `\n${readFileSync(file, 'utf8')}`.includes(`\n${name} `);
}
