import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { needsUpgrade } from '@hoodcloud/domain/rollout/decide/rollout-outcome';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { Group } from '@mantine/core';
import type { ReactNode } from 'react';
import { ControlButton } from '../components/control-button.tsx';
import { HoldButton } from '../node/node-hold-buttons.tsx';
import { useSession } from '../session/session.tsx';
import { CONTROL_WORDS, type ControlWords, STAGE_AGAIN } from './control-words.ts';

/** The buttons in a node's row; null if it has none, so that a phone hides the cell. The API makes the final check. */
export function nodeActions(rollout: RolloutDetail, node: RolloutNodeView): ReactNode {
  const legal = controlsFor(node).filter(({ endpoint }) => rollout.legal_controls.some((kind) => kind === endpoint));
  const isWaiting = node.status === 'pending' && !isEndedRollout(rollout.status);
  const isHeld = node.why.some(({ code }) => code === 'node_held' || code === 'node_pinned');
  if (legal.length === 0 && !isWaiting && !isHeld) return null;
  return (
    <Group gap={6} display="inline-flex">
      {legal.map((words) => (
        <NodeControl key={words.button} rollout={rollout} node={node} words={words} />
      ))}
      {isHeld && <Release node={node} />}
      {isWaiting && !isHeld && <HoldButton small id={node.node_id} name={node.node_name} />}
    </Group>
  );
}

function controlsFor({ status, online, why, staged }: RolloutNodeView): ControlWords[] {
  const { retry, skip } = CONTROL_WORDS;
  const code = why[0]?.code;
  if (status === 'failed' || status === 'rolled_back') return [retry];
  if (status === 'skipped') {
    if (code === 'retry_by_operator') return [skip];
    return code !== 'outcome_unknown' && needsUpgrade(code) ? [retry] : [];
  }
  if (status === 'pending') return staged?.state === 'not_ready' ? [STAGE_AGAIN, skip] : [skip];
  const isAwaited = isInFlight(status) || why.some((one) => one.code === 'agent_offline');
  return !online && isAwaited ? [skip] : [];
}

export function NodeControl({
  rollout,
  node,
  plain = true,
  words: { button, consequence, endpoint, grave = false },
}: {
  readonly rollout: RolloutDetail;
  readonly node: Pick<RolloutNodeView, 'node_id' | 'node_name'>;
  readonly plain?: boolean;
  readonly words: ControlWords;
}) {
  const { api } = useSession();
  const question = () => ({
    title: `${button}: ${node.node_name}`,
    consequence: consequence(rollout),
    button,
    grave,
    path: PATHS.rolloutNodeControl(rollout.id, node.node_id, endpoint),
    seen: api.seenAt(PATHS.rollout(rollout.id)),
  });
  return (
    <ControlButton small plain={plain} label={button} ariaLabel={`${button} ${node.node_name}`} question={question} />
  );
}

function Release({ node: { node_id: id, node_name: name, status } }: { readonly node: RolloutNodeView }) {
  const next = status === 'pending' ? 'This rollout then upgrades it in its turn.' : 'Retry it to include it again.';
  const question = () => ({
    title: `Release ${name}`,
    consequence: `Its hold and all its pins are removed. ${next}`,
    button: 'Release',
    path: PATHS.nodeControl(id, 'release'),
  });
  return <ControlButton small label="Release" ariaLabel={`Release ${name}`} question={question} />;
}
