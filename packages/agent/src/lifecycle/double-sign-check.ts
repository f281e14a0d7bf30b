import { setTimeout as sleep } from 'node:timers/promises';
import type { Purpose } from '@hoodcloud/domain/guards/guard-table';
import { AgentError, describeError } from '../errors/agent-error.ts';
import { noteProgress } from '../host/work-progress.ts';
import type { ManagedService } from './managed-service.ts';
import { STOP_MS, stopService } from './stop-service.ts';
import { type Start, startFailed } from './watch-node.ts';

const OWN_SIGNATURE = 'found signature from the same key';
/** The panic dumps the consensus state after that line. */
const LOG_LINES = 2_000;
const POLL_MS = 1_000;
/** Slower than the chains that use the setting. */
const BLOCK_MS = 15_000;
/** For loading and catching up. A node that needs longer is left to its health check. */
const SYNC_MS = 600_000;

/** CometBFT's `double_sign_check_height`: on leaving block sync, a node exits if so many last blocks have its signature. */
export interface DoubleSignCheck {
  /** The setting; 0 if it is off. @param pid the node's process, whose arguments and variables count too */
  blocks(pid: number | null): Promise<number>;
  /** Whether the node says that it has left block sync; null if it cannot be asked. */
  isInConsensus(): Promise<boolean | null>;
}

interface CheckedStart extends Pick<Start, 'onProgress'> {
  readonly purpose: Purpose;
  readonly doubleSignCheck?: DoubleSignCheck | undefined;
}

/**
 * Repeats a start for as long as the node exits only to let those blocks pass. That is no fault of its release, and the
 * previous one would do the same.
 * @throws AgentError `start_failed`; if the signatures do not end, the node then stays down
 */
export async function pastDoubleSignCheck<Result extends string>(
  service: ManagedService,
  { purpose, doubleSignCheck: check, onProgress }: CheckedStart,
  start: () => Promise<Result>,
): Promise<Result> {
  if (check === undefined) return start();
  const { runtime, now } = service.parts;
  const beganMs = now();
  let blocks = 0;
  const wait = (): Promise<void> => {
    onProgress(0, 'waiting until the node has passed its double_sign_check_height');
    noteProgress(); // these waits have limits of their own
    return sleep(POLL_MS);
  };
  for (;;) {
    try {
      const result = await start();
      if (result === 'running') blocks = await check.blocks((await runtime.status()).mainPid);
      if (result === 'running' && blocks > 0) await untilInConsensus(service, check, wait);
      return result;
    } catch (error) {
      const lines =
        describeError(error).code === 'start_failed' ? await runtime.logTail(LOG_LINES).catch(() => []) : [];
      if (!lines.some((line) => line.includes(OWN_SIGNATURE))) throw error;
    }
    // The exit has a known cause, so it is no safety stop even if the unit forbids a restart after it.
    await stopService(service, { purpose, ifDown: 'halted', signal: AbortSignal.timeout(STOP_MS) });
    blocks ||= await check.blocks(null);
    // At a fork the chain may stand still for hours.
    if (purpose !== 'fork' && now() - beganMs > SYNC_MS + blocks * BLOCK_MS) {
      await service.set('safety_stop', 'the latest blocks still have its signature');
      if (purpose !== 'undo')
        throw new AgentError(
          'start_failed',
          `${runtime.serviceName()} does not pass its double_sign_check_height: another node signs with its key, or the chain has halted`,
        );
    }
    await wait();
  }
}

/** The check may come long after the stable time, and the health check would take that exit for a crash. */
async function untilInConsensus(
  { parts }: ManagedService,
  check: DoubleSignCheck,
  wait: () => Promise<void>,
): Promise<void> {
  const { runtime, now } = parts;
  const first = await runtime.status();
  for (const endsMs = now() + SYNC_MS; now() < endsMs;) {
    // It says so just before it checks.
    const hasLeftSync = await check.isInConsensus();
    await wait();
    const { state, crashed, mainPid, restarts } = await runtime.status();
    if (state !== 'running' || crashed || mainPid !== first.mainPid || restarts > first.restarts)
      throw await startFailed(parts, 'it exited before it took part in consensus');
    if (hasLeftSync !== false) return;
  }
}
