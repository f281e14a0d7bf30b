import { componentProblems, stateText } from '@hoodcloud/contracts/http/component-text';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import type { ReactNode } from 'react';
import { StatusMark } from '../components/status-mark.tsx';

/** A node's state. It is green only if that is up to date and holds for every component. */
export function NodeStateMark({
  node,
  isCurrent = true,
}: {
  readonly node: NodeView;
  readonly isCurrent?: boolean;
}): ReactNode {
  const { display_state: state } = node;
  const online = node.online && isCurrent;
  const text = stateText({ ...node, online });
  if (state === 'healthy' && !online) return <StatusMark status="unknown" text={text} />;
  const isTroubled =
    state === 'stalled' || state === 'unknown' || (state === 'healthy' && componentProblems(node).length > 0);
  return <StatusMark status={isTroubled ? 'warning' : state} text={text} />;
}
