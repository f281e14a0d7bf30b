import type { ForkProgress } from '@hoodcloud/contracts/http/fork';
import { hasQuorum, votedShare } from '@hoodcloud/domain/fork/consensus-round';
import type { Fork } from '@hoodcloud/domain/fork/fork';
import {
  FORK_STAGES,
  type ForkSituation,
  hasCrossed,
  isBeyondFork,
  nodeReadiness,
} from '@hoodcloud/domain/fork/fork-readiness';
import { evaluateFork, type ForkFacts, type ForkNode, type ForkState } from '@hoodcloud/domain/fork/fork-verdict';
import type { ChainFacts } from '@hoodcloud/domain/health/chain-height';
import { expectedAt } from '@hoodcloud/domain/health/chain-height';
import type { RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { Db } from '../../db/database.ts';
import { forkOf } from '../snapshot/load-fork-positions.ts';
import type { ChainLimits } from '../snapshot/load-rollout-snapshot.ts';
import type { RolloutRow } from '../store/rollout-row.ts';
import { type ForkNodeRow, loadForkNodes } from './fork-nodes.ts';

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
  const nodes = await loadForkNodes(db, chains, rollout, fleet, now);
  const fork = forkOf(
    rollout,
    nodes.flatMap(({ position }) => position.notice ?? []),
  );
  if (fork === null) return null;
  const unarmed = rollout.stage ? 'staged' : 'waiting';
  const facts = { fork, goal: rollout.activation === 'rollout' ? unarmed : 'armed', chain, nodes } as const;
  const state = evaluateFork(facts, now.getTime());
  const isOver = isEndedRollout(status) && isBeyondFork(chain.bestHeight, { height });
  // Later trouble of the nodes that got through has nothing to do with the fork.
  if (isOver && state.nodes.every((node) => node.status === 'succeeded' || hasCrossed(node, node.stage, fork))) {
    return null;
  }
  return progressView(facts, state, nodes);
}

function progressView(facts: ForkFacts, state: ForkState, rows: readonly ForkNodeRow[]): ForkProgress {
  const { phase, chainHeight, nodes, votes, verdict } = state;
  const situation = { fork: facts.fork, goal: facts.goal, phase };
  const rowOf = new Map(rows.map((row) => [row.id, row]));
  const views = nodes.flatMap((node) => {
    const row = rowOf.get(node.id);
    return row ? [nodeView(node, row, situation)] : [];
  });
  const rank = ({ stage, problem, ready }: NodeView) => {
    if (problem !== null) return -1;
    return ready ? FORK_STAGES.length : FORK_STAGES.indexOf(stage);
  };
  return {
    ...facts.fork,
    phase,
    chain_height: chainHeight,
    expected_at: phase === 'before' ? expectedTime(facts.fork, facts.chain) : null,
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

function nodeView(node: ForkNode, row: ForkNodeRow, situation: ForkSituation): NodeView {
  const { isReady, text } = nodeReadiness(node, situation);
  return {
    node_id: node.id,
    node_name: node.name,
    node_type: row.type,
    status: node.status,
    version: row.version,
    height: node.position.height,
    ready: isReady,
    sentence: `${text.charAt(0).toUpperCase()}${text.slice(1)}.`,
    detail: isReady ? null : detailOf(node, row),
    stage: node.stage,
    problem: node.problem,
  };
}

function detailOf(node: ForkNode, { detail }: ForkNodeRow): string | null {
  const { armedWith, stageState, status, stage, problem } = node;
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
