import { setTimeout as sleep } from 'node:timers/promises';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { CommandIo } from '../command/command-io.ts';

const POLL_MS = 1_000;
/** Enough for an upgrade in progress and its health check, with the default settings. */
const LONGEST_MS = 300_000;

/** Waits for a rollout that is being canceled. @returns whether it has ended */
export async function awaitCancel(io: CommandIo, id: string, timeoutMs: number = LONGEST_MS): Promise<boolean> {
  const look = (): Promise<RolloutDetail> => io.api.get<RolloutDetail>(PATHS.rollout(id));
  let rollout = await look();
  if (!rollout.why.some(({ code }) => code === 'canceling' || code === 'canceled_by_operator'))
    return isEndedRollout(rollout.status);
  io.remark(`Waiting for rollout ${id}, which is being canceled.`);
  for (let waitedMs = 0; !isEndedRollout(rollout.status) && waitedMs < timeoutMs; waitedMs += POLL_MS) {
    await sleep(POLL_MS, undefined, { signal: io.context.interrupted });
    rollout = await look();
  }
  return isEndedRollout(rollout.status);
}
