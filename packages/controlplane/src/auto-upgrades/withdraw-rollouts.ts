import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { coversComponent } from '@hoodcloud/domain/automatic/decide-automatic';
import { decideWithdrawal, type Withdrawal, type WithdrawalFacts } from '@hoodcloud/domain/automatic/decide-withdrawal';
import { forkAheadOf } from '@hoodcloud/domain/automatic/fork-signs';
import { isSameHeight } from '@hoodcloud/domain/fork/fork-position';
import { hasNodeType, nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { ACTIVE_ROLLOUT_STATUSES, isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { policyAuthorOf } from '../auth/same-person.ts';
import type { Database, Db } from '../db/database.ts';
import { openIncident } from '../incidents/open-incident.ts';
import { requestGroupControl } from '../rollout-groups/request-group-control.ts';
import { requestControl } from '../rollouts/control/request-control.ts';
import type { RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import { loadForkPositions } from '../rollouts/snapshot/load-fork-positions.ts';
import type { RolloutRow } from '../rollouts/store/rollout-row.ts';
import { readUpcoming } from '../upcoming/read-upcoming.ts';
import { lockCalendar } from '../upcoming/store/calendar-lock.ts';
import { type ActingPolicy, AUTOMATIC_ACTOR } from './automatic-policies.ts';
import { differsFromDraft, isAdopted } from './outdated-release.ts';

export interface WithdrawalParts {
  readonly db: Database;
  readonly sources: RolloutSources;
  readonly policies: readonly ActingPolicy[];
}

/** The active rollouts that wait for a height or that a policy created. */
export async function withdrawableRollouts(db: Db): Promise<Pick<RolloutRow, 'id' | 'chain_profile_id'>[]> {
  const rows = await db
    .selectFrom('rollouts')
    .select(['id', 'chain_profile_id', 'start_at_height', 'created_by'])
    .where('status', 'in', ACTIVE_ROLLOUT_STATUSES)
    .where('direction', '=', 'upgrade')
    .execute();
  return rows.filter(({ start_at_height, created_by }) => start_at_height !== null || policyAuthorOf(created_by));
}

/** Stops a rollout if its upgrade was withdrawn or has changed. The staging loop then disarms its nodes. */
export function withdrawRollout(
  { db, sources, policies }: WithdrawalParts,
  { id, chain_profile_id: chain }: Pick<RolloutRow, 'id' | 'chain_profile_id'>,
): Promise<void> {
  return db.transaction().execute(async (tx) => {
    await lockCalendar(tx, chain);
    const rollout = await tx.selectFrom('rollouts').selectAll().where('id', '=', id).executeTakeFirstOrThrow();
    const upgrades = await readUpcoming(tx, { chain, state: 'all' });
    const upgrade = upgradeOf(rollout, upgrades);
    if (upgrade === undefined || isEndedRollout(rollout.status)) return;
    const withdrawal = decideWithdrawal({
      ...(await loadProgress(tx, rollout, upgrade)),
      ...(await loadChanges(tx, rollout, upgrade)),
      forkAhead: forkAheadOf(upgrades),
      stagesForks: policies.some(
        (policy) =>
          policy.spec.forks !== undefined &&
          coversComponent(policy, chain, rollout.binary_name) &&
          (policy.spec.scope.node_types?.some((type) => hasNodeType(nodeTypesOf(rollout), type)) ?? true),
      ),
    });
    if (withdrawal === null || (await wasRequested(tx, rollout, upgrade, withdrawal))) return;
    await stop(tx, sources, rollout, withdrawal);
  });
}

/** A plan that has moved is listed at both heights. */
function upgradeOf(
  { id, start_at_height }: RolloutRow,
  upgrades: readonly UpcomingUpgradeView[],
): UpcomingUpgradeView | undefined {
  return upgrades.find(
    ({ rollouts, height }) =>
      rollouts.some((rollout) => rollout.id === id) &&
      (start_at_height === null || isSameHeight(height ?? -1, start_at_height)),
  );
}

async function loadProgress(
  tx: Db,
  rollout: RolloutRow,
  { plan, height }: UpcomingUpgradeView,
): Promise<Pick<WithdrawalFacts, 'status' | 'hasBegun' | 'fork' | 'positions'>> {
  const nodes = await tx
    .selectFrom('rollout_nodes')
    .select(['node_id', 'attempt_count', 'stage_state'])
    .where('rollout_id', '=', rollout.id)
    .where('status', '<>', 'skipped')
    .execute();
  const fork = rollout.start_at_height === null || height === null ? null : { plan, height };
  const nodeIds = nodes.map(({ node_id }) => node_id);
  return {
    status: rollout.status,
    hasBegun: nodes.some(({ attempt_count, stage_state }) => attempt_count > 0 || stage_state === 'activated'),
    fork,
    positions: fork === null ? [] : [...(await loadForkPositions(tx, rollout, nodeIds)).values()],
  };
}

async function loadChanges(
  tx: Db,
  rollout: RolloutRow,
  upgrade: UpcomingUpgradeView,
): Promise<Pick<WithdrawalFacts, 'automatic' | 'cancelCause' | 'fromGovernance' | 'filesChanged' | 'hasHeight'>> {
  const { cancel_cause: cancelCause, announcements, height } = upgrade;
  const automatic = policyAuthorOf(rollout.created_by) !== null;
  // An upgrade is also withdrawn when its source is switched off, which says nothing about the chain's plan.
  const fromGovernance = announcements.some(
    ({ source, status }) => source === 'governance' && (cancelCause !== 'withdrawn' || status === 'cancelled'),
  );
  const filesChanged = automatic && (await haveFilesChanged(tx, rollout, upgrade));
  return { automatic, cancelCause, fromGovernance, filesChanged, hasHeight: height !== null };
}

async function haveFilesChanged(tx: Db, rollout: RolloutRow, upgrade: UpcomingUpgradeView): Promise<boolean> {
  const { draft, manifests, height } = upgrade;
  if (height === null && draft?.changed) return true;
  if (!(await isAdopted(tx, rollout))) return false;
  const isWritten = manifests.some(
    ({ node_type, adopted }) => hasNodeType(nodeTypesOf(rollout), node_type) && !adopted,
  );
  return isWritten || differsFromDraft(rollout, upgrade);
}

/** Whoever resumes a rollout that was paused here has overruled it, until the plan is withdrawn once more. */
async function wasRequested(
  tx: Db,
  { id, group_id }: RolloutRow,
  { state, state_changed_at }: UpcomingUpgradeView,
  { control }: Withdrawal,
): Promise<boolean> {
  const columns = ['kind', 'actor', 'created_at'] as const;
  const controls = await (group_id === null
    ? tx.selectFrom('rollout_controls').select(columns).where('rollout_id', '=', id).execute()
    : tx.selectFrom('rollout_group_controls').select(columns).where('group_id', '=', group_id).execute());
  const since = state === 'cancelled' ? Date.parse(state_changed_at) : 0;
  return controls.some(
    ({ kind, actor, created_at }) =>
      kind === 'cancel' || (kind === control && actor === AUTOMATIC_ACTOR && created_at.getTime() >= since),
  );
}

/** Canceling its own rollout is routine for a policy. Anything else leaves a decision to a person. */
async function stop(tx: Db, sources: RolloutSources, rollout: RolloutRow, { control, why }: Withdrawal): Promise<void> {
  const { id, group_id: groupId, chain_profile_id: chain } = rollout;
  const order = { kind: control, actor: AUTOMATIC_ACTOR, reason: why };
  if (groupId === null) await requestControl(tx, sources, { ...order, rolloutId: id });
  else await requestGroupControl(tx, sources.targets, { ...order, groupId });
  if (control === 'cancel' && policyAuthorOf(rollout.created_by) !== null) return;
  const withdrawn = reason('upgrade_withdrawn', { action: control === 'cancel' ? 'canceled' : 'paused', why });
  await openIncident(tx, {
    category: 'automatic_upgrade',
    severity: 'warning',
    rolloutId: id,
    dedupeKey: `upgrade_withdrawn:${id}`,
    summary: `${chain}, ${rollout.binary_name} ${rollout.target_version}: ${messageOf(withdrawn)}`,
    reason: withdrawn,
    actor: AUTOMATIC_ACTOR,
  });
}
