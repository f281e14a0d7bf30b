import { patched, workflowInfo } from '@temporalio/workflow';

/**
 * A worker replays a run's whole history after a restart or a timeout, within one workflow task. If a slow
 * worker cannot, that task times out too, and the run takes no signal, not even a cancel.
 */
const MAX_EVENTS = 200;
/** The limit under which releases up to 0.3.0 recorded their histories. */
const EARLIER_MAX_EVENTS = 2_000;

/** Whether a run that waits should continue as new. Even an idle one is woken once a minute. */
export function isHistoryLong(): boolean {
  const { historyLength } = workflowInfo();
  return historyLength > EARLIER_MAX_EVENTS || (historyLength > MAX_EVENTS && patched('short-histories'));
}
