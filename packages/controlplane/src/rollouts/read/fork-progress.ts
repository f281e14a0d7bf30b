import type { ForkProgress } from '@hoodcloud/contracts/http/fork';
import { hasQuorum, votedShare } from '@hoodcloud/domain/fork/consensus-round';
import type { Fork } from '@hoodcloud/domain/fork/fork';
import { FORK_STAGES, hasCrossed, isBeyondFork } from '@hoodcloud/domain/fork/fork-readiness';
import type { ForkNode } from '@hoodcloud/domain/fork/fork-verdict';
import type { ChainFacts } from '@hoodcloud/domain/health/chain-height';
import { expectedAt } from '@hoodcloud/domain/health/chain-height';
import type { RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { Db } from '../../db/database.ts';
import { conditionView } from '../../http/views.ts';
import type { ChainLimits } from '../snapshot/load-rollout-snapshot.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { type ForkNodeRow, type LoadedFork, loadFork } from './fork-nodes.ts';

type NodeView = ForkProgress['nodes'][number];

const LISTED_NODES = 1000;

/** Where the rollout's fork stands; null if it is not a fork, or no longer takes its nodes through one. */
export async function findForkProgress(
  db: Db,
  chains: ChainLimits,
  rollout: RolloutRow,
  { chain, fleet }: Pick<RolloutSnapshot, 'chain' | 'fleet'>,
  now: Date,
): Promise<ForkProgress | null> {
  const { start_at_height: height, status } = rollout;
  if (height === null || rollout.direction === 'rollback' || status === 'canceled') return null;
  const state = await loadFork(db, chains, rollout, { chain, fleet }, now);
  const { fork, isFork } = state;
  if (!isFork) return null;
  const isOver = isEndedRollout(status) && isBeyondFork(chain.bestHeight, { height });
  // Later trouble of the nodes that got through has nothing to do with the fork.
  if (isOver && state.nodes.every((node) => node.status === 'succeeded' || hasCrossed(node, node.stage, fork))) {
    return null;
  }
  return progressView(state, chain);
}

function progressView(
  { fork, phase, chainHeight, nodes, votes, verdict }: LoadedFork,
  chain: ChainFacts,
): ForkProgress {
  const views = nodes.map(nodeView);
  const rank = ({ stage, problem, ready }: NodeView) => {
    if (problem !== null) return -1;
    return ready ? FORK_STAGES.length : FORK_STAGES.indexOf(stage);
  };
  return {
    ...fork,
    phase,
    chain_height: chainHeight,
    expected_at: phase === 'before' ? expectedTime(fork, chain) : null,
    verdict,
    voting_power: votes && {
      share: votedShare(votes.round),
      quorum: hasQuorum(votes.round),
      height: votes.round.height,
      round: votes.round.round,
      seen_by: votes.seenBy,
    },
    stages: FORK_STAGES.map((stage) => ({ stage, nodes: nodes.filter((node) => node.stage === stage).length })),
    readiness: readinessView(views),
    nodes: views.toSorted((a, b) => rank(a) - rank(b)).slice(0, LISTED_NODES),
  };
}

function nodeView(node: ForkNode & ForkNodeRow): NodeView {
  const { text, condition } = node.readiness;
  const isReady = condition.status === 'true';
  return {
    node_id: node.id,
    node_name: node.name,
    node_type: node.type,
    status: node.status,
    version: node.version,
    height: node.position.height,
    ready: isReady,
    sentence: `${text.charAt(0).toUpperCase()}${text.slice(1)}.`,
    detail: isReady ? null : detailOf(node),
    stage: node.stage,
    problem: node.problem,
    conditions: [conditionView('ForkReady', condition)],
  };
}

function detailOf(node: ForkNode & ForkNodeRow): string | null {
  const { armedWith, stageState, status, stage, problem, detail } = node;
  const other = armedWith && stageState !== 'armed' ? `It swaps to ${armedWith} at the height.` : null;
  const needsArming = stage === 'waiting' && stageState !== 'armed' && !node.runsTarget;
  const halts = other === null ? 'Otherwise it halts at the height and stays down.' : '';
  // A retry would install the release at once on a node that still has to sync to the fork.
  const isWaitedFor = status === 'pending' || node.statusReason === 'stopped_before_fork';
  if (needsArming && status === 'skipped' && !isWaitedFor)
    return sentences(other, detail, 'Fix the cause, and add it with hoodctl rollout retry.', halts);
  if (needsArming && isWaitedFor && problem === 'offline')
    return sentences(other, detail, 'It is armed when its agent is back, so check the host.', halts);
  return sentences(other, detail);
}

function sentences(...all: readonly (string | null)[]): string | null {
  return all.filter(Boolean).join(' ') || null;
}

function readinessView(nodes: readonly NodeView[]): ForkProgress['readiness'] {
  const count = (some: readonly NodeView[]) => ({
    ready: some.filter(({ ready }) => ready).length,
    total: some.length,
  });
  const types = [...new Set(nodes.map(({ node_type }) => node_type))].sort();
  return {
    all_ready: nodes.length > 0 && nodes.every(({ ready }) => ready),
    ...count(nodes),
    node_types: types.map((type) => ({
      node_type: type,
      ...count(nodes.filter(({ node_type }) => node_type === type)),
    })),
  };
}

/** A mistyped height can lie beyond the years that a timestamp has. */
function expectedTime({ height }: Fork, chain: ChainFacts): string | null {
  const at = expectedAt(height, chain);
  return at === null || at >= Date.UTC(9999, 0) ? null : new Date(at).toISOString();
}
