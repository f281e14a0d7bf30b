import type { CommandProgress, HostPart } from '@hoodcloud/domain/group/host-step';
import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import { isAbandoned } from '@hoodcloud/domain/rollout/decide/check-controls';
import { type AgentCommandRow, findCommand } from '../../commands/attempt-commands.ts';
import type { Db } from '../../db/database.ts';
import { findValidation, type ValidationRow } from '../../health-checks/attempt-checks.ts';
import { followersOf, lockRolloutNode, type RolloutNodeRow, type RolloutRow } from '../store/rollout-row.ts';
import { type Attempt, readRollout } from './latest-attempts.ts';
import { isAwaited } from './write-commands.ts';

/** One component of a host's attempt, with its locked row. */
export interface ComponentAttempt extends Attempt, HostPart {
  readonly rollout: RolloutRow;
  /** A follower's attempt begins with its command. Until then, `ref` names the attempt that it will be. */
  readonly hasBegun: boolean;
  readonly changedAt: Date | null;
  readonly validation: ValidationRow | null;
}

/** The components that the latest attempt of a leader's locked row changes, in upgrade order. */
export async function lockComponents(tx: Db, host: RolloutNodeRow): Promise<ComponentAttempt[]> {
  const leader = await readRollout(tx, host.rollout_id);
  const components: ComponentAttempt[] = [];
  for (const rollout of [leader, ...(await followersOf(tx, leader))]) {
    if (host.host_rollout_ids?.includes(rollout.id)) components.push(await lockComponent(tx, host, rollout));
  }
  return components;
}

/** The attempts that followers have begun as part of a locked row's latest attempt; none unless it is a leader's. */
export async function lockFollowerAttempts(tx: Db, host: RolloutNodeRow): Promise<Attempt[]> {
  if (host.host_rollout_ids === null) return [];
  return (await lockComponents(tx, host)).filter(({ row, hasBegun }) => hasBegun && row.id !== host.id);
}

async function lockComponent(tx: Db, host: RolloutNodeRow, rollout: RolloutRow): Promise<ComponentAttempt> {
  const node = { rolloutId: rollout.id, nodeId: host.node_id };
  const row = await lockRolloutNode(tx, node);
  if (!row) throw new Error(`node ${host.node_id} vanished from rollout ${rollout.id}`);
  const hasBegun = row.id === host.id || row.leader_attempt === host.attempt_count;
  const ref = { ...node, attempt: row.attempt_count + (hasBegun ? 0 : 1) };
  const upgrade = await findCommand(tx, ref, 'UPGRADE');
  const confirmation = await findCommand(tx, ref, 'CONFIRM');
  const validation = await findValidation(tx, ref);
  const confirmationMayFail = isAwaited('CONFIRM', rollout, row);
  return {
    ...{ rollout, row, ref, hasBegun, validation, confirmationMayFail },
    changedAt: upgrade?.ended_at ?? null,
    commands: {
      UPGRADE: progressOf(upgrade),
      COMPENSATE: progressOf(await findCommand(tx, ref, 'COMPENSATE')),
      CONFIRM: confirmation && !confirmationMayFail ? 'completed' : progressOf(confirmation),
    },
    check: checkOf(row, validation),
    migrates: rollout.migration_type === 'breaking',
  };
}

function progressOf(command: AgentCommandRow | null): CommandProgress {
  if (command === null) return 'unsent';
  return command.ended_at === null ? 'open' : (command.outcome ?? 'unanswered');
}

function checkOf({ status }: RolloutNodeRow, validation: ValidationRow | null): HostPart['check'] {
  const reasons = (validation?.reasons ?? []) as readonly Reason[];
  if (isAbandoned(reasons)) return 'abandoned';
  // A check that was cut short for another component's failure says nothing about this one.
  if (validation?.status === 'failed') return reasons[0]?.code === 'other_component_failed' ? 'unopened' : 'failed';
  return status === 'validating' ? (validation?.status ?? 'passed') : 'unopened';
}
