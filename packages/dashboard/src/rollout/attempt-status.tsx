import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import { missedText, watchedText } from '@hoodcloud/contracts/http/signing-text';
import { attemptStatusText } from '@hoodcloud/contracts/http/view-text';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import type { ReactNode } from 'react';
import { StatusMark } from '../components/status-mark.tsx';
import { useNow } from '../components/use-now.ts';

/** A node's status in a rollout, with what its attempt missed and whether it is still being watched. */
export function AttemptStatus({ node }: { readonly node: RolloutNodeView }): ReactNode {
  return (
    <>
      <StatusMark
        status={node.regression ? 'critical' : node.problem ? 'degraded' : node.status}
        text={attemptStatusText(node)}
      />
      {node.missed && <div className="batch-text">missed: {missedText(node.missed)}</div>}
      {(node.watched_until || node.regression || node.problem) && <Watched node={node} />}
    </>
  );
}

function Watched({ node }: { readonly node: RolloutNodeView }): ReactNode {
  return <div className="batch-text">{watchedText(node, useNow())}</div>;
}

/** The phase with the time spent in it, or the total duration once the attempt has finished. */
export function TimeInPhase({ node }: { readonly node: RolloutNodeView }) {
  const now = useNow();
  if (node.upgrade_phase === null) return <>–</>;
  const since = node.phase_changed_at ?? node.started_at;
  const time = isInFlight(node.status)
    ? since && renderDuration(now.getTime() - Date.parse(since))
    : node.duration_ms !== null && `took ${renderDuration(node.duration_ms)}`;
  return (
    <>
      {node.upgrade_phase}
      {time && <div className="batch-text">{time}</div>}
    </>
  );
}
