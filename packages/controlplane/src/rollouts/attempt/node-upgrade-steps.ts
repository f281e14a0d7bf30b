import { upgradeWarning } from '@hoodcloud/domain/attempt/upgrade-warning';
import { isDownAfterCrash, isKeptDown } from '@hoodcloud/domain/guards/run-intent';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import type { AgentOperation } from '@hoodcloud/domain/state/agent-operation';
import { DomainError } from '@hoodcloud/domain/state/errors';
import type { NodeState } from '@hoodcloud/domain/state/node-state';
import { sql } from 'kysely';
import { findCommand, findCommands, resultOf, whyLeftDown } from '../../commands/attempt-commands.ts';
import type { QueuedCommand } from '../../commands/command-store.ts';
import { type Db, databaseNow, inTransaction } from '../../db/database.ts';
import { appendEvent, nodeSubject } from '../../events/append-event.ts';
import { findValidations } from '../../health-checks/attempt-checks.ts';
import { enterMaintenance, leaveMaintenanceTogether } from '../../nodes/node-transition.ts';
import { wakeRolloutWithOthers } from '../../temporal/temporal-outbox.ts';
import type { SentCommand } from '../../workflows/activity-types.ts';
import { writePhases } from '../store/node-phases.ts';
import { transitionRolloutNodes } from '../store/rollout-node-transition.ts';
import type { TargetSources } from '../targets/evaluate-targets.ts';
import {
  type Attempt,
  AttemptNotUnderWayError,
  hasEnded,
  lockAttempts,
  readRollout,
  requireBegun,
  takeResults,
} from './latest-attempts.ts';
import { type Attempts, groupsOf } from './shared-step.ts';
import { isAwaited, writeCommands } from './write-commands.ts';

const ACTOR = 'system:rollout';
/** Added to the row's deadline for the Temporal timeout, so that the row's deadline always expires first. */
export const ROW_DECIDES_MARGIN_MS = 300_000;

/** By node id: the reason to record for a successful attempt. */
async function healthCheckReasons(tx: Db, attempts: readonly Attempt[]): Promise<Map<string, Reason>> {
  const refs = attempts.map(({ ref }) => ref);
  const validations = await findValidations(tx, refs);
  const stopped = attempts.filter(({ row }) => row.left_stopped).map(({ ref }) => ref);
  const commands = stopped.length === 0 ? null : await findCommands(tx, stopped, 'UPGRADE');
  const reasonOf = ({ row }: Attempt): Reason => {
    if (row.left_stopped) {
      const command = commands?.get(row.node_id) ?? null;
      const [why, state] = [whyLeftDown(command), resultOf(command)?.stoppedAs ?? ''];
      const cause = { ...(isKeptDown(state) && { kept_down: 1 }), ...(isDownAfterCrash(state) && { crashed: 1 }) };
      return reason('left_stopped', { ...(why && { why }), ...cause });
    }
    const validation = validations.get(row.node_id);
    if (row.host_rollout_ids?.includes(row.rollout_id) === false) return reason('other_components_changed');
    if (!validation) return reason('validation_skipped');
    const [outcome] = validation.status === 'passed' ? (validation.reasons as readonly Reason[]) : [];
    return outcome ?? reason('health_passed');
  };
  return new Map(attempts.map((attempt) => [attempt.row.node_id, reasonOf(attempt)]));
}

/** @param reasons by node id */
async function addWarnings(tx: Db, { rolloutId, refs }: Attempts, reasons: Map<string, Reason>): Promise<void> {
  const { target_version: version } = await readRollout(tx, rolloutId);
  const commands = await findCommands(tx, refs, 'UPGRADE');
  for (const [nodeId, { code, params }] of reasons) {
    const result = resultOf(commands.get(nodeId) ?? null);
    const warning = [result && upgradeWarning(result, version), params.warning].filter(Boolean).join(', and ');
    if (warning) reasons.set(nodeId, reason(code, { ...params, warning }));
  }
}

/**
 * Spec `UpdateNodeState`: enters maintenance, recording the owner and prior state, or leaves it. Idempotent.
 * @throws DomainError `node_not_available` when another operation took a node after the pre-check
 */
export async function updateNodeState(
  db: Db,
  attempts: Attempts,
  to: 'maintenance' | 'syncing' | 'prior',
): Promise<void> {
  await inTransaction(db, async (tx) => {
    const locked = await lockAttempts(tx, attempts);
    requireBegun(attempts.refs, locked);
    const open = locked.filter((attempt) => !hasEnded(attempt));
    if (open.length === 0) return;
    const change = { rolloutId: attempts.rolloutId, actor: ACTOR };
    if (to === 'maintenance') {
      const reasons = new Map(
        open.map(({ row }) => [row.node_id, reason('batch_started', { batch: row.batch_index })]),
      );
      if (await enterMaintenance(tx, change, reasons)) return;
      // Once the command was sent the attempt must continue, because only its result shows what is on the host.
      const commands = await findCommands(tx, attempts.refs, 'UPGRADE');
      const unsent = open.find(({ row }) => !commands.has(row.node_id));
      if (unsent)
        throw new DomainError(
          'node_not_available',
          `Node ${unsent.row.node_id} is in maintenance for another operation or is being terminated.`,
          { nodeId: unsent.row.node_id },
        );
      return;
    }
    const reasons = await healthCheckReasons(tx, open);
    if (to === 'syncing') return void (await leaveMaintenanceTogether(tx, { ...change, to }, reasons));
    for (const [nodeId, why] of [...reasons].sort()) {
      await leaveMaintenanceTogether(tx, { ...change, to: await priorState(tx, nodeId) }, new Map([[nodeId, why]]));
    }
  });
}

/** The node's state before maintenance, or `syncing` if that state cannot be restored. */
export async function priorState(db: Db, nodeId: string): Promise<NodeState> {
  const node = await db.selectFrom('nodes').select('prior_state').where('id', '=', nodeId).executeTakeFirstOrThrow();
  const back: readonly NodeState[] = ['syncing', 'healthy', 'degraded', 'down'];
  return back.find((state) => state === node.prior_state) ?? 'syncing';
}

/** Spec `SendUpgradeCommand`: writes a command once per attempt and operation; the insert notifies the gateways. */
export async function sendUpgradeCommand(
  db: Db,
  sources: TargetSources,
  attempts: Attempts,
  operation: AgentOperation,
): Promise<SentCommand[]> {
  return inTransaction(db, async (tx) => {
    const locked = await lockAttempts(tx, attempts);
    const answers = await commandsOfSuspended(tx, locked);
    const active = locked.filter(({ ref }) => !answers.has(ref.nodeId));
    const refs = attempts.refs.filter(({ nodeId }) => !answers.has(nodeId));
    requireBegun(refs, active);
    const rollout = await readRollout(tx, attempts.rolloutId);
    const commands = new Map<string, QueuedCommand>(await findCommands(tx, attempts.refs, operation));
    const unsent = active.filter(({ ref }) => !commands.has(ref.nodeId));
    const ended = unsent.find(hasEnded);
    if (ended) throw new AttemptNotUnderWayError(ended.ref);
    const rows = unsent.map(({ row }) => row);
    const written = rows.length === 0 ? [] : await writeCommands(tx, sources, operation, rollout, rows);
    for (const command of written) commands.set(command.node_id, command);
    if (operation === 'COMPENSATE') for (const attempt of unsent) await showRollingBack(tx, attempt);
    const now = written[0]?.created_at.getTime() ?? (await databaseNow(tx));
    for (const { row } of active) {
      const command = commands.get(row.node_id);
      if (!command) throw new Error(`no command was written for node ${row.node_id}`);
      answers.set(row.node_id, {
        commandId: command.id,
        scheduleToCloseMs: Math.max(command.deadline_at.getTime() - now, 0) + ROW_DECIDES_MARGIN_MS,
        heartbeatTimeoutMs: command.heartbeat_timeout_ms ?? 0,
        ...(isAwaited(operation, rollout, row) && { isAwaited: true }),
      });
    }
    return attempts.refs.flatMap(({ nodeId }) => answers.get(nodeId) ?? []);
  });
}

/**
 * A health check that ended because its attempt was suspended needs no undo. The workflow gets the finished upgrade
 * command instead, so it exits without sending anything.
 * @returns by node id
 */
async function commandsOfSuspended(tx: Db, attempts: readonly Attempt[]): Promise<Map<string, SentCommand>> {
  const found = new Map<string, SentCommand>();
  for (const { ref } of attempts.filter(({ row }) => row.status === 'skipped')) {
    const command = await findCommand(tx, ref, 'UPGRADE');
    if (command)
      found.set(ref.nodeId, { commandId: command.id, scheduleToCloseMs: ROW_DECIDES_MARGIN_MS, heartbeatTimeoutMs: 0 });
  }
  return found;
}

async function showRollingBack(tx: Db, { ref, row }: Attempt): Promise<void> {
  await writePhases(tx, new Map([[row.id, 'ROLLBACKING']]));
  await appendEvent(tx, {
    kind: 'node_upgrade_phase_changed',
    ...nodeSubject(ref.nodeId, ref.rolloutId),
    actor: ACTOR,
    data: { from: row.upgrade_phase, to: 'ROLLBACKING', phase: 'ROLLBACKING' },
  });
}

/** Spec `MarkNodeUpgradeSucceeded`; for a rollback the row becomes `rolled_back`. Wakes the rollout. */
export async function markNodeUpgradeSucceeded(db: Db, attempts: Attempts): Promise<void> {
  const { rolloutId } = attempts;
  await inTransaction(db, async (tx) => {
    const passed = (await lockAttempts(tx, attempts)).filter(({ row }) => row.status === 'validating');
    if (passed.length === 0) return;
    const refs = passed.map(({ ref }) => ref);
    await takeResults(tx, refs);
    const duration_ms = sql<number>`coalesce(floor(extract(epoch from clock_timestamp() - started_at) * 1000), duration_ms)`;
    for (const alike of groupsOf(passed, ({ row }) => row.attempt_direction)) {
      const end =
        alike[0].row.attempt_direction === 'upgrade'
          ? ({ to: 'succeeded', facts: { duration_ms } } as const)
          : ({ to: 'rolled_back' } as const);
      const change = { rolloutId, from: 'validating', phase: 'COMPLETED', actor: ACTOR, ...end } as const;
      const reasons = await healthCheckReasons(tx, alike);
      if (end.to === 'succeeded') await addWarnings(tx, { rolloutId, refs }, reasons);
      await transitionRolloutNodes(tx, change, reasons);
    }
    await wakeRolloutWithOthers(tx, rolloutId);
  });
}
