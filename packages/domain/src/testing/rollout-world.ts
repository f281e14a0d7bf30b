import type { ChainFacts } from '../health/chain-height.ts';
import { askedNodes } from '../rollout/decide/asked-nodes.ts';
import { evaluateAttemptStart, selectAtStart } from '../rollout/decide/attempt-start.ts';
import { controlFacts, controlVerdict } from '../rollout/decide/control-verdict.ts';
import { decideNext } from '../rollout/decide/decide-next.ts';
import { silentAttempts } from '../rollout/decide/silent-attempts.ts';
import { purposeOf } from '../rollout/gates/start-gate.ts';
import { decisionContext, hasUnknownOutcome, isFailure, wantsAttempt } from '../rollout/snapshot/decision-context.ts';
import type { NodeToRun, RolloutDecision } from '../rollout/snapshot/rollout-decision.ts';
import type {
  FleetNodeFacts,
  RolloutFacts,
  RolloutNodeFacts,
  RolloutSnapshot,
} from '../rollout/snapshot/rollout-snapshot.ts';
import { isInFlight, NODE_UPGRADE_TRANSITIONS, type NodeUpgradeStatus } from '../state/node-upgrade-status.ts';
import type { RolloutControl, RolloutControlKind } from '../state/rollout-control.ts';
import { isEndedRollout, ROLLOUT_TRANSITIONS, type RolloutStatus } from '../state/rollout-status.ts';
import { assertTransition } from '../state/transition.ts';
import { Coverage } from './coverage.ts';
import { aChain, aControl, aNode } from './snapshot-builder.ts';
import { withoutOtherBatches } from './without-other-batches.ts';

/** Controls that name a node. */
const OF_A_NODE: readonly RolloutControlKind[] = ['retry', 'skip'];

/** Controls that can be sent as a manual signal, bypassing the API's checks. */
const ROLLED_BACK_LOCALLY: readonly RolloutControlKind[] = ['pause', 'resume', 'cancel', 'force', 'approve_canary'];

/**
 * For tests: a small world that applies `decideNext` as the control plane does, with rows, controls, child workflows
 * and hosts, but without Temporal or a database. Every status change goes through the transition tables.
 */
export class RolloutWorld {
  now = 1_000;
  rollout: RolloutFacts;
  readonly rows: RolloutNodeFacts[];
  readonly coverage: Coverage;
  controls: RolloutControl[] = [];
  chain: ChainFacts = aChain({ bestHeight: 1, heightGrewAt: 1_000, maxBlockIntervalMs: 3_600_000 });
  fleet: Map<string, FleetNodeFacts>;
  budgets: RolloutSnapshot['budgets'] = [];
  quorum: RolloutSnapshot['quorum'] = null;
  /** Child workflows that were started for an attempt and have not taken their first step yet. */
  children: NodeToRun[] = [];
  /** The position of each node's row. Copies share it, since rows never move. */
  readonly #at: ReadonlyMap<string, number>;

  /** @param original the world being copied, whose row positions are shared */
  constructor(
    rollout: RolloutFacts,
    rows: readonly RolloutNodeFacts[],
    coverage: Coverage = new Coverage(),
    original?: RolloutWorld,
  ) {
    this.rollout = rollout;
    this.rows = [...rows];
    this.coverage = coverage;
    this.fleet = new Map(original?.fleet ?? rows.map((row) => [row.nodeId, aNode(row.nodeId)]));
    this.#at = original ? original.#at : new Map(rows.map((row, index) => [row.nodeId, index]));
  }

  /** An independent copy that shares the coverage counters. */
  copy(): RolloutWorld {
    const copy = new RolloutWorld(this.rollout, this.rows, this.coverage, this);
    copy.now = this.now;
    copy.controls = [...this.controls];
    copy.chain = this.chain;
    copy.children = [...this.children];
    return copy;
  }

  /** The row of a node, undefined when the rollout has none. */
  row(nodeId: string | null | undefined): RolloutNodeFacts | undefined {
    const index = nodeId ? this.#at.get(nodeId) : undefined;
    return index === undefined ? undefined : this.rows[index];
  }

  /** Makes a node healthy, apart from `facts`. It keeps its type. */
  setNode(nodeId: string, facts: Partial<FleetNodeFacts> = {}): void {
    const nodeType = this.fleet.get(nodeId)?.nodeType;
    this.fleet.set(nodeId, aNode(nodeId, { ...(nodeType && { nodeType }), ...facts }));
  }

  snapshot(): RolloutSnapshot {
    const { rollout, rows: nodes, controls, chain, fleet } = this;
    return {
      rollout,
      nodes: [...nodes],
      controls: [...controls],
      chain,
      fleet: new Map(fleet),
      overrides: [],
      windows: [],
      freezes: [],
      budgets: this.budgets,
      quorum: this.quorum,
    };
  }

  inFlight(): RolloutNodeFacts[] {
    return this.rows.filter((row) => isInFlight(row.status));
  }

  /** The next decision, without applying it. */
  ask(): RolloutDecision {
    return decideNext(this.snapshot(), this.now);
  }

  /** The same decision, with the rows and the fleet limited as the control plane loads them. */
  askKnowingOnlyTheAsked(): RolloutDecision {
    const snapshot = withoutOtherBatches(this.snapshot(), this.now);
    const asked = askedNodes(snapshot, this.now);
    const fleet = new Map([...snapshot.fleet].filter(([nodeId]) => asked.has(nodeId)));
    return decideNext({ ...snapshot, fleet }, this.now);
  }

  /** Applies a decision. */
  obey(decision: RolloutDecision): void {
    if (decision.kind === 'roll_back') {
      this.#beginRollback();
      return;
    }
    const reason = decision.kind === 'pause' || decision.kind === 'finish' ? decision.reason.code : null;
    if (decision.kind === 'finish') this.#leaveOutPending(reason);
    this.#setStatus(decision.status, reason);
    if (decision.kind !== 'run') return;
    for (const node of decision.nodes) {
      this.#change(node.nodeId, { offeredAt: this.now });
      // one run of a node's workflow at a time: a second start changes nothing
      if (this.children.some(({ nodeId }) => nodeId === node.nodeId)) continue;
      this.children.push(node);
    }
  }

  /**
   * An operator sends a control; false when the control plane refuses it.
   * @param byHand sent as a signal, which is stored without being checked
   */
  order(kind: RolloutControlKind, nodeId: string | null = null, byHand = false): boolean {
    const named = OF_A_NODE.includes(kind) ? nodeId : null;
    // a group may send its component the controls that operators may not
    const facts = { ...controlFacts(this.snapshot(), { rollout: null, node: null }, named), inGroup: false };
    if (!controlVerdict(kind, facts).legal && !(byHand && ROLLED_BACK_LOCALLY.includes(kind))) return false;
    const failuresAcknowledged = kind === 'resume' ? this.rows.filter(isFailure).length : null;
    this.controls.push(aControl(kind, this.now, { nodeId: named, failuresAcknowledged }));
    const row = this.row(named);
    if (kind === 'retry' && row) this.#retry(row);
    if (kind === 'skip' && row) this.#skip(row);
    return true;
  }

  /**
   * What the control plane does before each decision: it suspends the attempts of offline agents, and requests the
   * rollback of late successes.
   */
  prepare(): void {
    if (this.rollout.direction === 'rollback' && !isEndedRollout(this.rollout.status)) this.#requestRollbacks(false);
    for (const row of silentAttempts(decisionContext(this.snapshot(), this.now))) this.#suspend(row);
  }

  /**
   * The agent of a suspended attempt is back, and says whether it had started it. False when there is no such attempt.
   */
  report(nodeId: string, started: boolean): boolean {
    const row = this.row(nodeId);
    if (!row || !hasUnknownOutcome(row) || !this.fleet.get(nodeId)?.online) return false;
    if (!started && row.attemptDirection === 'upgrade') this.#change(nodeId, { statusReason: 'attempt_not_started' });
    else this.#setNode(row, 'in_progress', { statusReason: 'attempt_resumed', endedAt: null });
    return true;
  }

  /**
   * The child workflow takes its first step, or is lost.
   * @param mayBegin reserves its slots; the offer is dropped if that fails
   */
  takeFirstStep(
    index: number,
    lost: boolean,
    mayBegin: (row: RolloutNodeFacts) => boolean = () => true,
  ): 'started' | 'skipped' | 'nothing' {
    const [child] = this.children.splice(index, 1);
    const row = this.row(child?.nodeId);
    if (lost || child === undefined || row === undefined) return 'nothing';
    const { rollout, controls, now } = this;
    if (evaluateAttemptStart({ rollout, controls, row, attempt: child.attempt, now }).kind !== 'start')
      return 'nothing';
    const isOffline = !this.fleet.get(row.nodeId)?.online;
    if (isOffline && purposeOf(row) === 'upgrade') {
      this.#leaveOut(row, 'agent_offline');
      return 'skipped';
    }
    // The control plane checks every start again. That is slow here, and matters only once a retry has voided an offer.
    const isRetried = controls.some(({ kind }) => kind === 'retry');
    if ((isRetried && selectAtStart(this.snapshot(), [row], now).length === 0) || !mayBegin(row)) {
      this.#change(row.nodeId, { offeredAt: null });
      return 'nothing';
    }
    const begun = { attemptCount: child.attempt, startedAt: this.now, endedAt: null, offeredAt: null };
    this.#setNode(row, 'in_progress', { ...begun, statusReason: null });
    if (!isOffline || row.attemptDirection !== 'rollback' || rollout.offlinePolicy !== 'skip') return 'started';
    this.#setNode({ ...row, status: 'in_progress' }, 'failed', { statusReason: 'agent_offline', endedAt: this.now });
    return 'nothing';
  }

  /** Advances a row's attempt: to validating, or to success or failure. */
  advance(row: RolloutNodeFacts, well: boolean, undone: boolean): void {
    const back = row.attemptDirection === 'rollback';
    if (row.status === 'in_progress' && well) {
      this.#setNode(row, 'validating', {});
      return;
    }
    const good: NodeUpgradeStatus = back ? 'rolled_back' : 'succeeded';
    const bad: NodeUpgradeStatus = undone && !back && row.status === 'in_progress' ? 'rolled_back' : 'failed';
    const durationMs = well && !back ? this.now - (row.startedAt ?? this.now) : row.durationMs;
    this.#setNode(row, well ? good : bad, { endedAt: this.now, durationMs });
  }

  /** Skips the nodes that never started, because every node of a finished rollout is in a terminal status. */
  #leaveOutPending(statusReason: string | null): void {
    if (isEndedRollout(this.rollout.status)) return;
    for (const row of this.rows) {
      if (row.status === 'pending' || (row.status === 'skipped' && wantsAttempt(row)))
        this.#leaveOut(row, statusReason);
    }
  }

  #leaveOut(row: RolloutNodeFacts, statusReason: string | null): void {
    if (row.status === 'skipped') this.#change(row.nodeId, { statusReason, offeredAt: null });
    else this.#setNode(row, 'skipped', { statusReason, endedAt: this.now, offeredAt: null });
  }

  #suspend(row: RolloutNodeFacts): void {
    this.#leaveOut(row, 'outcome_unknown');
  }

  #retry({ nodeId, status, attemptCount }: RolloutNodeFacts): void {
    const marked = status === 'skipped' && { statusReason: 'retry_by_operator' };
    this.#change(nodeId, { requestedAttempt: attemptCount + 1, offeredAt: null, ...marked });
  }

  #skip(row: RolloutNodeFacts): void {
    if (isInFlight(row.status)) this.#suspend(row);
    else if (row.status === 'pending' || row.status === 'skipped') this.#leaveOut(row, 'skipped_by_operator');
    else this.#change(row.nodeId, { requestedAttempt: row.attemptCount, offeredAt: null });
  }

  #beginRollback(): void {
    this.#setStatus('running', 'rollback_by_operator');
    this.rollout = { ...this.rollout, direction: 'rollback' };
    this.#requestRollbacks(true);
  }

  /** @param again include nodes whose rollback was requested before */
  #requestRollbacks(again: boolean): void {
    for (const { nodeId, status, attemptCount, attemptDirection: before } of this.rows) {
      if (status !== 'succeeded' || (before === 'rollback' && !again)) continue;
      const attemptDirection = 'rollback' as const;
      this.#change(nodeId, { requestedAttempt: attemptCount + 1, attemptDirection, offeredAt: null });
    }
  }

  #setStatus(status: RolloutStatus, statusReason: string | null): void {
    if (status === this.rollout.status) return;
    assertTransition('rollout', ROLLOUT_TRANSITIONS, this.rollout.status, status);
    this.coverage.edge('rollout', this.rollout.status, status);
    this.rollout = { ...this.rollout, status, statusReason, statusChangedAt: this.now };
  }

  #setNode(row: RolloutNodeFacts, status: NodeUpgradeStatus, change: Partial<RolloutNodeFacts>): void {
    assertTransition('rollout node', NODE_UPGRADE_TRANSITIONS, row.status, status);
    this.coverage.edge('node', row.status, status);
    this.#change(row.nodeId, { ...change, status });
  }

  #change(nodeId: string, change: Partial<RolloutNodeFacts>): void {
    const index = this.#at.get(nodeId);
    const row = this.row(nodeId);
    if (index !== undefined && row) this.rows[index] = { ...row, ...change };
  }
}
