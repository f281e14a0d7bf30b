import { type HostStep, isAtFault, nextHostStep, stoppedByUndo } from '@hoodcloud/domain/group/host-step';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import type { AgentOperation } from '@hoodcloud/domain/state/agent-operation';
import type { Database, Db } from '../../db/database.ts';
import { finishCheck } from '../../health-checks/check-results.ts';
import { completeActivity } from '../../temporal/temporal-outbox.ts';
import type { AttemptRef, HostAnswer, NextHealthCheck } from '../../workflows/activity-types.ts';
import { transitionRolloutNode } from '../store/rollout-node-transition.ts';
import type { TargetSources } from '../targets/evaluate-targets.ts';
import { beginAttempts } from './begin-attempts.ts';
import { failHost } from './fail-host.ts';
import { type ComponentAttempt, lockComponents } from './host-attempt.ts';
import { type Attempt, hasEnded, lockAttempts, takeResults } from './latest-attempts.ts';
import { markNodeUpgradeSucceeded, sendUpgradeCommand, updateNodeState } from './node-upgrade-steps.ts';
import { oldVersionCannotRun } from './one-way.ts';
import type { Attempts } from './shared-step.ts';
import { updateNodeBinaryVersion } from './update-binary-version.ts';

const alone = (ref: AttemptRef): Attempts => ({ rolloutId: ref.rolloutId, refs: [ref] });

/**
 * `AdvanceHost`: takes the next step of a leader's attempt in one transaction, and says what to wait for. The rows
 * alone decide the step, so a repeated call or a new workflow continues where the host is.
 * @param errors of earlier calls. After the first the host is undone, and after the second it is left to an operator
 */
export function advanceHost(
  db: Database,
  sources: TargetSources,
  ref: AttemptRef,
  errors: readonly string[],
): Promise<HostAnswer> {
  return db.transaction().execute(async (tx): Promise<HostAnswer> => {
    const [host] = await lockAttempts(tx, alone(ref));
    if (!host || hasEnded(host)) return { kind: 'end', outcome: 'nothing_to_do' };
    const components = await lockComponents(tx, host.row);
    await takeResults(
      tx,
      components.map((component) => component.ref),
    );
    const step: HostStep<ComponentAttempt> =
      errors.length > 1
        ? { kind: 'end', outcome: 'failed' }
        : nextHostStep(components, host.row.attempt_direction, errors.length > 0);
    if (errors.length === 0 && host.row.status === 'in_progress') await updateNodeState(tx, alone(ref), 'maintenance');
    if (step.kind === 'check') return check(tx, components);
    await dropOpenChecks(tx, components);
    const isUndo = step.kind === 'command' && step.operation === 'COMPENSATE';
    for (const part of isUndo ? stoppedByUndo(components) : []) {
      if (!(await oldVersionCannotRun(tx, part.ref, sources.payloads))) continue;
      await failHost(tx, host, components, errors[0] ?? null, part.rollout.binary_name);
      return { kind: 'end', outcome: 'failed' };
    }
    if (step.kind === 'command') return send(tx, sources, host, step.part, step.operation);
    if (step.outcome === 'failed') await failHost(tx, host, components, errors[0] ?? null);
    else await passHost(tx, host, components);
    return step;
  });
}

async function send(
  tx: Db,
  sources: TargetSources,
  host: Attempt,
  component: ComponentAttempt,
  operation: AgentOperation,
): Promise<HostAnswer> {
  const { ref, row, rollout } = component;
  if (!component.hasBegun) {
    await beginAttempts(tx, rollout, [ref.nodeId], {
      status: row.status,
      attempt_direction: host.row.attempt_direction,
      reason: { code: host.row.status_reason, params: host.row.status_reason_params } as Reason,
      awaitsWorkflow: false,
      leaderAttempt: host.ref.attempt,
    });
  }
  const sent = await sendUpgradeCommand(tx, sources, alone(ref), operation);
  return { kind: 'wait', commands: sent.filter(({ isAwaited }) => operation !== 'CONFIRM' || isAwaited), checks: [] };
}

/** Heartbeats count from the last change, because no component has to be healthy beside an old one. */
async function check(tx: Db, components: readonly ComponentAttempt[]): Promise<HostAnswer> {
  const since = components.at(-1)?.changedAt ?? undefined;
  const checks: NextHealthCheck[] = [];
  for (const { ref, check: state } of components) {
    if (state === 'unopened' || state === 'open')
      checks.push(...(await updateNodeBinaryVersion(tx, alone(ref), since)));
  }
  return { kind: 'wait', commands: [], checks: checks.filter((one) => one.kind === 'validate') };
}

async function dropOpenChecks(tx: Db, components: readonly ComponentAttempt[]): Promise<void> {
  const binary = components.find(isAtFault)?.rollout.binary_name ?? 'Another component';
  const reasons = [reason('other_component_failed', { binary, why: 'This check was not finished.' })];
  for (const { validation } of components) {
    if (validation?.status !== 'open') continue;
    await finishCheck(tx, validation.id, { status: 'failed', reasons, catchUpBy: null, watchUntil: null });
    await completeActivity(tx, validation.workflow_id, validation.id);
  }
}

async function passHost(tx: Db, { ref }: Attempt, components: readonly ComponentAttempt[]): Promise<void> {
  // The leader's row is still in progress if its own component did not change.
  const unchanged = { from: 'in_progress', to: 'validating', reason: reason('other_components_changed') } as const;
  await transitionRolloutNode(tx, { ...ref, ...unchanged, actor: 'system:rollout' });
  await updateNodeState(tx, alone(ref), components.every(({ row }) => row.left_stopped) ? 'prior' : 'syncing');
  for (const one of [...components, { ref }]) await markNodeUpgradeSucceeded(tx, alone(one.ref));
}
