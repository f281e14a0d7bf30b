import { applies } from '@hoodcloud/domain/guards/guard-table';
import { LONGEST_MOMENT_WAIT_MS } from '@hoodcloud/domain/signing/stop-moment';
import { hookPointOf } from '@hoodcloud/domain/state/vendor-hook';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import type { Logger } from 'pino';
import { endedOrAborted, withTimeout } from '../../host/timers.ts';
import type { ActionParams, Component, MomentWait, UpgradeAction } from '../executor/action.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';
import type { UpgradeRequest } from '../record/upgrade-request.ts';

/** Beyond the wait itself, for reading the node's status. */
const MARGIN_MS = 60_000;
const REPORT_EVERY_MS = 5_000;

export interface Attempt {
  readonly component: Component;
  readonly record: AttemptRecord;
  readonly request: UpgradeRequest;
  readonly log: Logger;
  readonly now: () => number;
}

/** Lets a validator wait for the moment at which its restart costs least. */
export function momentSteps(attempt: Attempt): UpgradeAction[] {
  const { component, record, request } = attempt;
  const isLater = ({ name }: Pick<UpgradeAction, 'name'>): boolean =>
    name === 'stop_node' || hookPointOf(name) === 'duty';
  if (!applies('signing_moment', request.purpose) || record.progress.steps.some(isLater)) return [];
  const wait = request.healthProbes && component.momentWait?.(request.healthProbes.probes);
  if (!wait) return [];
  return [
    {
      name: 'choose_moment',
      timeoutMs: () => LONGEST_MOMENT_WAIT_MS + MARGIN_MS,
      isAlreadyDone: async ({ runtime, before }) =>
        before.crashed === true || (await runtime.status()).mainPid === null,
      execute: (params) => waitAtMost(wait, params, attempt),
      compensate: async () => undefined, // waiting changes nothing
    },
  ];
}

/** Never rejects, because any moment will do if no better one can be found. */
async function waitAtMost(wait: MomentWait, params: ActionParams, { record, log, now }: Attempt): Promise<void> {
  const { budgets, onProgress } = params;
  const untilDeadline = (record.operations.UPGRADE?.deadlineAtMs ?? Infinity) - now();
  const longestMs = Math.min(LONGEST_MOMENT_WAIT_MS, untilDeadline - budgets.stopMs - budgets.startMs);
  if (longestMs <= 0) return;
  const endsAt = performance.now() + longestMs;
  const leftMs = (): number => endsAt - performance.now();
  let reported = { event: '', leftMs: Infinity };
  const report = (event: string): void => {
    if (event === reported.event && reported.leftMs - leftMs() < REPORT_EVERY_MS) return;
    reported = { event, leftMs: leftMs() };
    onProgress(0, `waiting for a good moment to stop: after ${event}, in ${renderDuration(leftMs())} at the latest`);
  };
  await withTimeout(longestMs, (timeout) => {
    const signal = AbortSignal.any([params.signal, timeout]);
    return endedOrAborted(wait({ signal, leftMs, report }), signal);
  }).catch((err: unknown) => log.info({ err, attempt: record.attemptId }, 'no better moment to stop was found'));
}
