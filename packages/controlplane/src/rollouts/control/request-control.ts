import type { RollbackRequest } from '@hoodcloud/contracts/http/rollback-plan';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import { controlFacts, controlVerdict } from '@hoodcloud/domain/rollout/decide/control-verdict';
import { startApprovalDue } from '@hoodcloud/domain/rollout/gates/trust';
import { isFailure } from '@hoodcloud/domain/rollout/snapshot/decision-context';
import type { RolloutSnapshot } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import type { RolloutControlKind } from '@hoodcloud/domain/state/rollout-control';
import { isSamePerson, SAME_PERSON_ADVICE } from '../../auth/same-person.ts';
import { type Db, databaseNow } from '../../db/database.ts';
import { appendEvent, rolloutSubject } from '../../events/append-event.ts';
import { type RolloutSignal, wakeRollout } from '../../temporal/temporal-outbox.ts';
import type { RolloutSources } from '../create/prepare-rollout.ts';
import { DECISION, loadRolloutSnapshot } from '../snapshot/load-rollout-snapshot.ts';
import { newerRolloutOf, newerRolloutOfNode } from '../store/newer-rollouts.ts';
import { ControlRefusedError } from '../store/rollout-errors.ts';
import { followersOf, insertControl, lockRollout, type RolloutRow } from '../store/rollout-row.ts';
import { transitionRollout } from '../store/rollout-transition.ts';
import { stageAgain } from '../store/staging-state.ts';
import { refuseWithoutTargets, type TargetSources } from '../targets/evaluate-targets.ts';
import { requestRetry, skipNode } from './request-node-control.ts';
import { acceptRollbackRisk } from './rollback-nodes.ts';

export interface ControlCall {
  readonly rolloutId: string;
  readonly kind: RolloutControlKind;
  /** For `retry` and `skip`, and for a `force` that accepts one node. */
  readonly nodeId?: string;
  readonly actor: string;
  readonly reason?: string | undefined;
  /** For `rollback`, and for a `retry` in one. */
  readonly terms?: RollbackRequest;
}

/** A control that a group sends to one of its components. */
export interface ControlFromGroup {
  readonly rolloutId: string;
  readonly kind: 'pause' | 'resume' | 'cancel' | 'rollback';
  readonly actor: string;
  readonly reason: string;
}

/** Stores and signals a group's control like an operator's. `decideGroup` has already validated it. */
export async function requestForGroup(
  tx: Db,
  sources: Pick<TargetSources, 'chains'>,
  order: ControlFromGroup,
): Promise<void> {
  await lockRollout(tx, order.rolloutId);
  const snapshot = await loadRolloutSnapshot(tx, order.rolloutId, sources.chains, new Date(), DECISION);
  if (!snapshot) throw new Error(`rollout ${order.rolloutId} vanished from its group`);
  await storeControl(tx, order, snapshot);
  await wakeRollout(tx, order.rolloutId, SIGNALS[order.kind]);
}

/** The signal for each control; `wake` where the specification defines none. */
const SIGNALS: Readonly<Record<RolloutControlKind, RolloutSignal>> = {
  start: 'wake',
  pause: 'pause',
  resume: 'resume',
  cancel: 'cancel',
  force: 'force',
  approve_canary: 'approve_canary',
  rollback: 'wake',
  retry: 'wake',
  skip: 'wake',
};

/**
 * Validates an operator's control against the current rows, stores it, applies its immediate effects and queues the
 * Temporal signal, all in the caller's transaction. The workflow derives the later effects from the rows.
 * @throws ControlRefusedError when it is not allowed now; FieldsError for a start without eligible nodes
 */
export async function requestControl(tx: Db, sources: RolloutSources, order: ControlCall): Promise<void> {
  const rollout = await lockRollout(tx, order.rolloutId);
  const now = await databaseNow(tx);
  const scope = { asked: order.nodeId ? [order.nodeId] : [] };
  const snapshot = await loadRolloutSnapshot(tx, rollout.id, sources.targets.chains, new Date(now), scope);
  if (!snapshot) throw new Error(`rollout ${rollout.id} vanished while its row was locked`);
  const newer = {
    rollout: await newerRolloutOf(tx, rollout.id),
    node: order.nodeId ? await newerRolloutOfNode(tx, rollout.id, order.nodeId) : null,
  };
  const verdict = controlVerdict(order.kind, controlFacts(snapshot, newer, order.nodeId ?? null));
  if (!verdict.legal) throw new ControlRefusedError(order.kind, verdict);
  if (order.kind === 'approve_canary') {
    const needed = rollout.two_person_approval || startApprovalDue(snapshot);
    if (needed) await refuseSamePerson(tx, rollout, order.actor);
  }
  if (order.kind === 'start') await refuseWithoutTargets(tx, sources.targets, rollout, now);
  if (order.kind === 'rollback' || (order.kind === 'retry' && rollout.direction === 'rollback')) {
    for (const part of [rollout, ...(await followersOf(tx, rollout))]) {
      await acceptRollbackRisk(tx, sources.targets.chains, part, order.terms, order.nodeId);
    }
  }
  await storeControl(tx, order, snapshot);
  await applyAtOnce(tx, sources.targets, order, rollout);
  await wakeRollout(tx, rollout.id, order.nodeId ? 'wake' : SIGNALS[order.kind]);
}

/** Where the chain requires a second person, the creator of a rollout cannot approve it. */
async function refuseSamePerson(tx: Db, rollout: RolloutRow, actor: string): Promise<void> {
  const { created_by: creator } = rollout;
  if (!(await isSamePerson(tx, creator, actor))) return;
  const message = `A second person is required: ${creator} created the rollout, and ${actor} counts as the same person. Someone else must approve it.${creator === actor ? '' : ` ${SAME_PERSON_ADVICE}`}`;
  throw new ControlRefusedError('approve_canary', { code: 'second_person_needed', message });
}

async function storeControl(tx: Db, order: ControlCall, snapshot: RolloutSnapshot): Promise<void> {
  await insertControl(tx, {
    rollout_id: order.rolloutId,
    kind: order.kind,
    node_id: order.nodeId ?? null,
    actor: order.actor,
    reason: order.reason ?? null,
    failures_acknowledged: order.kind === 'resume' ? snapshot.nodes.filter(isFailure).length : null,
  });
  await appendEvent(tx, {
    kind: 'rollout_control_ordered',
    ...rolloutSubject(order.rolloutId),
    nodeId: order.nodeId ?? null,
    actor: order.actor,
    data: { ...order.terms, control: order.kind, reason: order.reason ?? null },
  });
}

/** Applies a control's immediate effects. Other controls only make the workflow re-evaluate. */
async function applyAtOnce(tx: Db, sources: TargetSources, order: ControlCall, rollout: RolloutRow): Promise<void> {
  const { actor, nodeId } = order;
  if (order.kind === 'start') {
    const why = reason('started_by_operator', { actor });
    await transitionRollout(tx, { rolloutId: rollout.id, from: 'pending', to: 'running', reason: why, actor });
  } else if (order.kind === 'skip' && nodeId) {
    const why = reason('skipped_by_operator', { actor, why: order.reason ?? 'no reason given' });
    await skipNode(tx, rollout, nodeId, why, actor);
  } else if (order.kind === 'retry' && nodeId) {
    if (!(await stageAgain(tx, rollout.id, nodeId))) await requestRetry(tx, sources, rollout, { nodeId, actor });
  } else if (order.kind === 'resume') {
    await stageAgain(tx, rollout.id);
  }
}
