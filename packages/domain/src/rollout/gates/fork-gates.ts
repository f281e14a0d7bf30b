import { hasStoodFor, isDownBeforeFork, isSameHeight } from '../../fork/fork-position.ts';
import { isBeyondFork } from '../../fork/fork-readiness.ts';
import { knownForkText } from '../../fork/known-fork.ts';
import { awaitsStage } from '../../fork/staging.ts';
import { applies } from '../../guards/guard-table.ts';
import { type ChainFacts, expectedAt } from '../../health/chain-height.ts';
import { isOverridden } from '../../policy/rule-override.ts';
import { reason } from '../../reasons/reasons.ts';
import { isoTime } from '../../time/iso-time.ts';
import { isHaltedForFork, isLeftAtFork } from '../snapshot/availability.ts';
import type { RolloutFacts, RolloutNodeFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { type GateContext, type GateVerdict, OPEN, oncePerDecision, type StartGate, wait } from './start-gate.ts';

/** How long the rollout may sleep before it checks the height again, in milliseconds. */
const SHORTEST_SLEEP_MS = 1_000;
const LONGEST_SLEEP_MS = 600_000;
const SLEEP_WITHOUT_RATE_MS = 15_000;
const SLEEP_FOR_LAGGING_NODE_MS = 2_000;
/** A node whose height has not grown for this long is not catching up. */
const CATCHING_UP_WITHIN_MS = 120_000;
export const HEIGHT_RULE = { name: 'start_at_height', persons: 1 } as const;

/**
 * No node starts before it reaches the rollout's height, or has halted for a fork at that height. An unknown height
 * waits and is reported.
 */
export const scheduledHeight: StartGate = ({ row }, context) => {
  const { snapshot, now } = context;
  const { rollout, chain } = snapshot;
  const height = rollout.startAtHeight ?? null;
  if (height === null || isHaltedForFork(row.nodeId, snapshot)) return OPEN;
  if (isAskedForWhileDown(row, snapshot)) return OPEN;
  const { bestHeight } = chain;
  if (bestHeight === null) {
    return wait({
      reason: reason('chain_height_unknown', { height }),
      until: now + SLEEP_WITHOUT_RATE_MS,
      rule: HEIGHT_RULE,
    });
  }
  if (bestHeight >= height) return untilNodeArrives(row.nodeId, height, context);
  const expected = expectedAt(height, chain);
  const eta = expected === null ? 'no time estimate yet' : `about ${isoTime(expected)}`;
  return wait({
    reason: reason('waiting_for_height', { height, best: bestHeight, left: height - bestHeight, eta }),
    until: now + (bestHeight === height - 1 ? SHORTEST_SLEEP_MS : sleepBefore(expected, now)),
    rule: HEIGHT_RULE,
  });
};

/**
 * The chain is at the height, but this node may lag, and a fork's new binary crashes on the blocks before the fork.
 * Where nothing points to a fork, only a node that is catching up is waited for: a stuck one may need this very
 * upgrade.
 */
function untilNodeArrives(nodeId: string, height: number, { snapshot, now }: GateContext): GateVerdict {
  const position = snapshot.fleet.get(nodeId)?.fork;
  if (position === undefined) return OPEN;
  const params = { node: nodeId, at: position.height ?? 'an unknown height', height };
  const until = now + SLEEP_FOR_LAGGING_NODE_MS;
  const lagging = wait({ reason: reason('node_before_height', params), until, rule: HEIGHT_RULE });
  if (position.height === null) return isDownBeforeSwap(nodeId, snapshot) ? lagging : OPEN;
  if (isLeftAtFork(position, height, snapshot.chain.bestHeight, now)) return OPEN;
  if (position.height > height && snapshot.rollout.activation === 'plan') {
    // A plan can be moved or canceled, so a node past its height has crossed it only if it was swapped there.
    const hasCrossed =
      position.swappedBefore ||
      (position.binaryChanged && position.notice !== null && isSameHeight(position.notice.height, height));
    return hasCrossed ? OPEN : wait({ reason: reason('no_halt_at_height', params), until, rule: HEIGHT_RULE });
  }
  if (position.height >= height && snapshot.rollout.activation !== 'plan') return OPEN;
  if (!pointsToFork(snapshot, height) && hasStoodFor(position, CATCHING_UP_WITHIN_MS, now)) return OPEN;
  return lagging;
}

function isDownBeforeSwap(nodeId: string, { rollout, fleet }: RolloutSnapshot): boolean {
  const position = fleet.get(nodeId)?.fork;
  if (position === undefined || (rollout.activation ?? 'rollout') === 'rollout') return false;
  return isDownBeforeFork(position, { height: rollout.startAtHeight ?? 0, plan: rollout.forkPlan ?? null });
}

/** A node that is down cannot report that its data was restored from after the fork. A retry says so in its place. */
function isAskedForWhileDown({ nodeId, status, stageState }: RolloutNodeFacts, snapshot: RolloutSnapshot): boolean {
  if (status !== 'skipped' || (stageState ?? 'unstaged') === 'unstaged') return false;
  const height = snapshot.rollout.startAtHeight ?? 0;
  return isBeyondFork(snapshot.chain.bestHeight, { height }) && isDownBeforeSwap(nodeId, snapshot);
}

function pointsToFork({ rollout, chain }: RolloutSnapshot, height: number): boolean {
  const isAnnounced = (chain.haltNoticeHeights ?? []).some((announced) => isSameHeight(announced, height));
  return (rollout.activation ?? 'rollout') !== 'rollout' || isAnnounced;
}

/** Half of the time that is left: the rate may change meanwhile, and near the height every second counts. */
function sleepBefore(expected: number | null, now: number): number {
  if (expected === null) return SLEEP_WITHOUT_RATE_MS;
  return Math.min(LONGEST_SLEEP_MS, Math.max(SHORTEST_SLEEP_MS, Math.round((expected - now) / 2)));
}

/** The calendar does not wake a rollout. */
const ASK_AGAIN_MS = 5_000;

/**
 * A fork's release crashes or hangs on the blocks before the fork, so no node gets it early, whatever the rollout was
 * created with. Nothing overrides this; an upgrade that is no fork can be dismissed from the calendar.
 */
export const forkAhead: StartGate = (candidate, context) => {
  const { snapshot, now } = context;
  const fork = snapshot.fleet.get(candidate.row.nodeId)?.awaitedFork;
  if (fork === undefined) return OPEN;
  if (fork.scheduled && isAskedForWhileDown(candidate.row, snapshot)) return OPEN;
  const isHeldByItsHeight =
    fork.scheduled &&
    applies('scheduled_height', candidate.purpose) &&
    scheduledHeight(candidate, context).kind === 'wait' &&
    !isOverridden(HEIGHT_RULE, snapshot.overrides, now);
  if (isHeldByItsHeight) return OPEN;
  return wait({ reason: reason('release_before_fork', { fork: knownForkText(fork) }), until: now + ASK_AGAIN_MS });
};

/** The poll interval for staging responses that did not wake the rollout, in milliseconds. */
const RECHECK_MS = 15_000;

/**
 * With staging, no node starts until every reachable node has reported whether it is ready. A node that is not ready
 * blocks no others, and tries again when it starts. At the scheduled height or time the gate opens regardless, since
 * upgrading late is better than not upgrading. In a group it also waits for the later components, so that a host does
 * not run a mixed pair for as long as a download takes.
 */
export const stagingAhead: StartGate = ({ row }, { snapshot, now }) => {
  const { rollout, chain } = snapshot;
  if (!rollout.stage) return OPEN;
  if (isDue(rollout, chain, now) || isHaltedForFork(row.nodeId, snapshot)) return OPEN;
  return untilAllHaveSaid(snapshot, now);
};

const untilAllHaveSaid = oncePerDecision(({ nodes, fleet, laterStaging = [] }: RolloutSnapshot, now) => {
  const own = nodes
    .filter(({ status }) => status === 'pending')
    .map(({ nodeId, stageState = null }) => ({ stageState, online: fleet.get(nodeId)?.online === true }));
  const rows = [own, laterStaging].find((staged) => staged.some((row) => awaitsStage(row) && row.online));
  if (rows === undefined) return OPEN;
  const notReady = rows.filter(({ stageState }) => stageState === 'not_ready').length;
  const ready = rows.filter((row) => !awaitsStage(row)).length - notReady;
  const params = { ready, count: rows.length, not_ready: notReady };
  return wait({
    reason: reason('staging_nodes', params),
    until: now + RECHECK_MS,
    rule: { name: 'staging', persons: 1 },
  });
});

/** Whether the rollout's scheduled height or time has been reached. */
function isDue({ startAtHeight, startAt }: RolloutFacts, { bestHeight }: ChainFacts, now: number): boolean {
  const height = startAtHeight ?? null;
  if (height !== null) return bestHeight !== null && bestHeight >= height;
  return typeof startAt === 'number' && now >= startAt;
}
