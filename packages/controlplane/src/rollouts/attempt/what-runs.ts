import { type CommandResult, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import type { RolloutNodeRow } from '../store/rollout-row.ts';

type Row = Pick<RolloutNodeRow, 'previous_version' | 'previous_installed_checksum'>;
type Report = Pick<CommandResult, 'outcome' | 'installedChecksum' | 'runningChecksum'>;

/**
 * A sentence about what a failed attempt has left on the host. It rests on the agent's answer, because the latest
 * heartbeat may be from before the failure.
 * @param report the answer to the attempt's last command; null if there was none
 */
export function whatRuns(target: string, row: Row, report: Report | null): string {
  if (report === null) return 'The agent has not reported what the node runs now.';
  const { outcome, installedChecksum: installed, runningChecksum: running } = report;
  if (outcome === Outcome.REFUSED) return 'The agent refused its last command and left the node as it was.';
  if (installed === '') return 'The agent could not read what the node runs now.';
  const previous = row.previous_installed_checksum;
  const named = (checksum: string): string => {
    if (previous === null) return checksum;
    return bareSha256(checksum) === bareSha256(previous) ? (row.previous_version ?? 'the previous version') : target;
  };
  if (running === '') return `The node is down, with ${named(installed)} installed.`;
  if (outcome === Outcome.COMPLETED) return `The node was started on ${named(installed)} and is not healthy.`;
  if (running !== installed) return `The node runs ${named(running)}, with ${named(installed)} installed.`;
  return `The node runs ${named(running)} now.`;
}
