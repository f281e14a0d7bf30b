import { applies, type Purpose, START_GATE_NAMES, type StartGateName } from '../../guards/guard-table.ts';
import { isOverridden, type OverridableRule } from '../../policy/rule-override.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import { isEndedRollout } from '../../state/rollout-status.ts';
import { isHaltedForFork } from '../snapshot/availability.ts';
import { type DecisionContext, decisionContext, nextAttempt, wantsAttempt } from '../snapshot/decision-context.ts';
import { underwayCount } from '../snapshot/drain.ts';
import { MAX_NODES_PER_ANSWER, type NodeToRun } from '../snapshot/rollout-decision.ts';
import type { RolloutNodeFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { activationOnHost } from './activation-on-host.ts';
import { disruptionBudget, maxInFlight, outOfRotation, quorumGuard } from './availability-gates.ts';
import { catchingUp, chainHalted, chainYielded, upgradedNodes } from './chain-gates.ts';
import { forkAhead, scheduledHeight, stagingAhead } from './fork-gates.ts';
import { agentOffline, nodeBusy, nodeHeld, nodeQuarantined, onDuty, waitingOutAnOutage } from './node-gates.ts';
import { type GateContext, type Hold, purposeOf, type StartCandidate, type StartGate } from './start-gate.ts';
import { freeze, maintenanceWindow, scheduledStart } from './time-gates.ts';
import { trust } from './trust.ts';

const START_GATES: Readonly<Record<StartGateName, StartGate>> = {
  chain_halted: waitingOutAnOutage(chainHalted),
  chain_yielded: chainYielded,
  catching_up: catchingUp,
  upgraded_nodes: upgradedNodes,
  trust,
  freeze,
  maintenance_window: maintenanceWindow,
  scheduled_start: scheduledStart,
  scheduled_height: scheduledHeight,
  fork_ahead: forkAhead,
  staging_ahead: stagingAhead,
  activation_on_host: activationOnHost,
  node_quarantined: nodeQuarantined,
  node_held: nodeHeld,
  node_busy: nodeBusy,
  agent_offline: agentOffline,
  on_duty: onDuty,
  quorum_guard: quorumGuard,
  out_of_rotation: outOfRotation,
  disruption_budget: disruptionBudget,
  max_in_flight: maxInFlight,
};

/** The result of evaluating the gates for a set of candidates. */
export interface GateSelection {
  readonly chosen: readonly NodeToRun[];
  /** One reason per code and rule. `nodeIds` lists the nodes that it blocks. */
  readonly waiting: readonly Reason[];
  /** Set when a gate stops the whole rollout. */
  readonly stop: Reason | null;
  /** When a gate may open on its own, in epoch milliseconds; null if no gate gives a time. */
  readonly until: number | null;
}

/** Everything that blocks one candidate, in gate order. */
export interface GateAnswer {
  readonly holds: readonly Hold[];
  readonly stop: Reason | null;
}

/** Whether the candidate may start now, and everything that blocks it. Overridden rules do not block. */
export function askGates(candidate: StartCandidate, context: GateContext): GateAnswer {
  const { nodeId, stageState, status } = candidate.row;
  const purposes: Purpose[] = [candidate.purpose];
  if (stageState === 'activated') purposes.push('swapped');
  if (isHaltedForFork(nodeId, context.snapshot)) purposes.push('fork');
  if (status === 'skipped') purposes.push('late');
  return ask(gatesOf(purposes), candidate, context);
}

/** Everything that blocks a node for a purpose other than its row's own attempt. */
export function askGatesFor(purpose: Purpose, row: RolloutNodeFacts, context: DecisionContext): GateAnswer {
  return ask(gatesOf([purpose]), { row, purpose: 'upgrade' }, { ...context, underway: 0, chosen: [] });
}

/** Where several purposes meet, as in the retry of a node that has halted for its fork, each one's exemptions hold. */
function gatesOf(purposes: readonly Purpose[]): StartGateName[] {
  return START_GATE_NAMES.filter((name) => purposes.every((purpose) => applies(name, purpose)));
}

/** Whether the candidate's agent may be armed to swap at the height: no hold or time rule blocks the node. */
export function mayArm(candidate: StartCandidate, context: DecisionContext): boolean {
  // An agent that is armed for an earlier height would install the fork's release there.
  if (context.snapshot.fleet.get(candidate.row.nodeId)?.awaitedFork?.scheduled === false) return false;
  const { holds, stop } = askGatesFor('arming', candidate.row, context);
  return holds.length === 0 && stop === null;
}

/** Why the quorum guard would not let the node restart now; null if it would. */
export function quorumHold(candidate: StartCandidate, context: DecisionContext): Reason | null {
  return ask(['quorum_guard'], candidate, { ...context, underway: 0, chosen: [] }).holds[0]?.reason ?? null;
}

function ask(names: readonly StartGateName[], candidate: StartCandidate, context: GateContext): GateAnswer {
  const holds: Hold[] = [];
  let stop: Reason | null = null;
  for (const name of names) {
    const verdict = START_GATES[name](candidate, context);
    if (verdict.kind === 'stop') stop ??= verdict.reason;
    if (verdict.kind === 'wait') holds.push(...verdict.holds.filter((hold) => !hasOverride(hold, context)));
  }
  return { holds, stop };
}

function hasOverride({ rule }: Hold, { snapshot, now }: GateContext): boolean {
  return rule !== undefined && isOverridden(rule, snapshot.overrides, now);
}

/** Groups the holds of many candidates, keeping the first one's reason and the id of every node blocked by it. */
class HeldNodes {
  readonly #byKind = new Map<string, { reason: Reason; nodeIds: string[] }>();
  until: number | null = null;

  add(nodeId: string, { reason: why, rule, part, until }: Hold): void {
    const kind = `${why.code} ${rule?.name ?? ''} ${part ?? ''}`;
    const known = this.#byKind.get(kind);
    if (!known) this.#byKind.set(kind, { reason: why, nodeIds: [nodeId] });
    else if (known.nodeIds.at(-1) !== nodeId) known.nodeIds.push(nodeId);
    if (until !== undefined) this.until = Math.min(until, this.until ?? until);
  }

  reasons(): Reason[] {
    return [...this.#byKind.values()].map(({ reason: { code, params }, nodeIds }) => reason(code, params, nodeIds));
  }
}

/** Picks the candidates that may start now, in the given order: at `most` this many, counting those chosen `before`. */
export function selectStarts(
  candidates: readonly StartCandidate[],
  context: DecisionContext,
  before: readonly NodeToRun[] = [],
  most = MAX_NODES_PER_ANSWER,
): GateSelection {
  const chosen: NodeToRun[] = [];
  const chosenIds = before.map(({ nodeId }) => nodeId);
  const held = new HeldNodes();
  let stopped: Reason | null = null;
  for (const candidate of candidates) {
    if (chosenIds.length >= most) break;
    const underway = context.inFlight.length + context.offered.length + chosenIds.length;
    const { holds, stop } = askGates(candidate, { ...context, underway, chosen: chosenIds });
    const { nodeId } = candidate.row;
    for (const hold of holds) held.add(nodeId, hold);
    stopped ??= stop;
    if (stopped || holds.length > 0) continue;
    chosen.push({ nodeId, attempt: nextAttempt(candidate.row) });
    chosenIds.push(nodeId);
  }
  return { chosen: stopped ? [] : chosen, waiting: held.reasons(), stop: stopped, until: held.until };
}

/** An overridable rule that blocks nodes of a rollout. */
export interface HeldRule {
  readonly rule: OverridableRule;
  /** The reason of the first node that it blocks. */
  readonly reason: Reason;
  readonly nodeIds: readonly string[];
}

/**
 * Every rule that now blocks a node that has yet to start, in any batch, in gate order. A finished rollout starts
 * nothing, so no rule blocks it, even if it was canceled before some nodes started.
 */
export function heldRules(snapshot: RolloutSnapshot, now: number): HeldRule[] {
  if (isEndedRollout(snapshot.rollout.status)) return [];
  const context = decisionContext(snapshot, now);
  const found = new Map<string, { rule: OverridableRule; reason: Reason; nodeIds: string[] }>();
  for (const row of snapshot.nodes.filter(wantsAttempt)) {
    const asked = { ...context, underway: underwayCount(context), chosen: [] };
    for (const { rule, reason } of askGates({ row, purpose: purposeOf(row) }, asked).holds) {
      if (rule === undefined) continue;
      const known = found.get(rule.name) ?? { rule, reason, nodeIds: [] };
      known.nodeIds.push(row.nodeId);
      found.set(rule.name, known);
    }
  }
  return [...found.values()];
}
