import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { isSameHeight } from '@hoodcloud/domain/fork/fork-position';
import { FORK_PROBLEMS } from '@hoodcloud/domain/fork/fork-readiness';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { type ArmingGap, type ArmingRow, armingGapOf } from '@hoodcloud/domain/upcoming/arming-gap';
import { sql } from 'kysely';
import { type Db, databaseNow } from '../db/database.ts';
import { DOWN_AS } from '../nodes/down-as.ts';
import { isOnline, silenceCountsFrom } from '../nodes/liveness.ts';
import type { ChainLimits } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { unreadyFork } from '../upcoming/live-readiness.ts';

export interface ArmingGaps {
  /** Those that will not recover by themselves come first. */
  readonly gaps: readonly ArmingGap[];
  /** When the upgrade's newest staged rollout was created or started, in epoch milliseconds; 0 if it has none. */
  readonly startedAt: number;
}

interface NodeRow {
  readonly name: string;
  readonly heartbeatAt: Date | null;
  readonly height: number | null;
  readonly isStandby: boolean;
  readonly rows: ArmingRow[] | null;
}

/** Why nodes of the chain are not ready for an upgrade that has a staged rollout, whether they are in it or not. */
export async function loadArmingGaps(db: Db, chains: ChainLimits, upgrade: UpcomingUpgradeView): Promise<ArmingGaps> {
  const rollouts = await stagedRollouts(db, upgrade);
  if (rollouts.length === 0) return { gaps: [], startedAt: 0 };
  const { rows: nodes } = await sql<NodeRow>`
    select n.name, n.last_heartbeat_at as "heartbeatAt", n.height, (${DOWN_AS} = 'standby') is true as "isStandby",
           (select jsonb_agg(jsonb_build_object(
                     'version', r.target_version, 'rolloutStatus', r.status, 'arms', r.activation <> 'rollout',
                     'status', rn.status, 'skipReason', rn.status_reason, 'stageGoal', rn.stage_goal,
                     'stageState', rn.stage_state, 'stageError', rn.stage_error,
                     'isPermanent', rn.stage_error_permanent, 'wasArmed', rn.was_armed,
                     'changedAt', extract(epoch from rn.stage_changed_at) * 1000) order by r.created_at desc)
              from rollout_nodes rn join rollouts r on r.id = rn.rollout_id
             where rn.node_id = n.id and r.id = any(${rollouts.map(({ id }) => id)}::uuid[])) as rows
      from nodes n join node_components c on c.node_id = n.id and c.binary_name = ${upgrade.binary_name}
     where n.chain_profile_id = ${upgrade.chain_profile_id} and n.removed_at is null
       and n.state not in ('terminating', 'terminated')
     order by n.name`.execute(db);
  const now = await databaseNow(db);
  // Agents that are still reconnecting after an outage of the control plane are not offline.
  const isBack = now >= (await silenceCountsFrom(db, new Date(now)));
  const { height } = upgrade;
  const gaps = nodes.flatMap((node) => {
    const rows = node.rows ?? [];
    const isPast = height === null ? rows.length === 0 : (node.height ?? 0) > height + 1;
    const isThrough = isPast || rows[0]?.skipReason === 'already_at_target';
    const online = !isBack || isOnline(node.heartbeatAt, new Date(now));
    return armingGapOf({ name: node.name, online, isThrough, isStandby: node.isStandby, rows }, now) ?? [];
  });
  if (gaps.length === 0 && isBack && upgrade.prepared) gaps.push(...(await gapsOnTheWay(db, chains, upgrade)));
  return {
    gaps: gaps.sort((one, other) => Number(one.brokeAt === null) - Number(other.brokeAt === null)),
    startedAt: Math.max(...rollouts.map(({ started_at, created_at }) => (started_at ?? created_at).getTime())),
  };
}

/** An armed node still misses the fork if it has stopped or fallen behind, which the fork's own readiness shows. */
async function gapsOnTheWay(db: Db, chains: ChainLimits, upgrade: UpcomingUpgradeView): Promise<ArmingGap[]> {
  const nodes = (await unreadyFork(db, chains, upgrade))?.nodes ?? [];
  return nodes.flatMap(({ node_name, problem }) =>
    problem === null ? [] : [{ text: `${node_name} ${FORK_PROBLEMS[problem]}`, brokeAt: null }],
  );
}

/** A rollout that the control plane canceled itself was not needed any more, so its nodes have lost nothing. */
async function stagedRollouts(db: Db, { rollouts, height }: UpcomingUpgradeView) {
  if (rollouts.length === 0) return [];
  const rows = await db
    .selectFrom('rollouts')
    .select(['id', 'status', 'status_reason', 'start_at_height', 'created_at', 'started_at'])
    .select(sql<string | null>`status_reason_params ->> 'actor'`.as('actor'))
    .where('id', '=', sql<string>`any(${rollouts.map(({ id }) => id)}::uuid[])`)
    .where('stage', '=', true)
    .where('targets_resolved_at', 'is not', null)
    .execute();
  return rows.filter(({ status, status_reason, start_at_height: scheduled, actor }) => {
    if (status_reason === 'fork_handed_over') return false;
    if (height === null) return !isEndedRollout(status);
    return isSameHeight(height, scheduled ?? -2) && !(status === 'canceled' && actor?.startsWith('system:'));
  });
}
