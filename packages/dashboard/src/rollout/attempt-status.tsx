import type { RolloutNodeView } from '@hoodcloud/contracts/http/rollout-node-views';
import { missedText, watchedText } from '@hoodcloud/contracts/http/signing-text';
import { attemptStatusText } from '@hoodcloud/contracts/http/view-text';
import type { ReactNode } from 'react';
import { StatusMark } from '../components/status-mark.tsx';
import { useNow } from '../components/use-now.ts';

/** A node's status in a rollout, with what its attempt missed and whether it is still being watched. */
export function AttemptStatus({ node }: { readonly node: RolloutNodeView }): ReactNode {
  return (
    <>
      <StatusMark status={node.regression ? 'critical' : node.status} text={attemptStatusText(node)} />
      {node.missed && <div className="batch-text">missed: {missedText(node.missed)}</div>}
      {(node.watched_until || node.regression) && <Watched node={node} />}
    </>
  );
}

function Watched({ node }: { readonly node: RolloutNodeView }): ReactNode {
  return <div className="batch-text">{watchedText(node, useNow())}</div>;
}
