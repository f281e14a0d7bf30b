import { phaseText } from '@hoodcloud/contracts/http/event-text';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { besideFork, nodeMessagesOf, progressOf } from '@hoodcloud/contracts/http/view-text';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { bestHeight } from '../screen/screen-lines.ts';
import { conditionOf } from './read-conditions.ts';

/** A rollout's progress in one line, for logs and pipes. */
export function renderProgressLine(rollout: RolloutDetail, nodes: readonly RolloutNodeView[]): string {
  const height = bestHeight(nodes);
  const moving = nodes
    .filter(({ status }) => isInFlight(status))
    .map((node) => {
      const { node_name, upgrade_phase, status, command } = node;
      const detail = status === 'validating' ? nodeMessagesOf(node) : command?.note;
      const note = detail ? ` (${detail})` : '';
      return `${node_name} ${phaseText(upgrade_phase ?? status)}${note}`;
    });
  const hasEnded = conditionOf('Succeeded', rollout).status !== 'unknown';
  // A rollout keeps its final status until a rollback or a retry can start.
  const status = isEndedRollout(rollout.status) && !hasEnded ? 'waiting' : rollout.status;
  // What an operator asked for is printed as an event.
  const waiting = hasEnded
    ? []
    : besideFork(rollout.why, rollout.fork).flatMap(({ code, sentence }) =>
        code.endsWith('_by_operator') ? [] : sentence,
      );
  const parts = [
    `${status}: ${progressOf(rollout)}`,
    ...(moving.length > 0 ? [moving.slice(0, 5).join(', ')] : []),
    ...(height === null ? [] : [`node height ${height}`]),
    ...waiting,
    ...(rollout.fork ? [rollout.fork.verdict.sentence] : []),
  ];
  return parts.join(' · ');
}
