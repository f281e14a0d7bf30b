import { ARMED_FOR_MS, type StageGoal, type StageState } from '../fork/staging.ts';
import type { NodeUpgradeStatus } from '../state/node-upgrade-status.ts';
import { isEndedRollout, type RolloutStatus } from '../state/rollout-status.ts';

/** A node's row in a staged rollout of an upgrade. Times are epoch milliseconds. */
export interface ArmingRow {
  readonly version: string;
  readonly rolloutStatus: RolloutStatus;
  /** Its agents swap by themselves. Otherwise a staged node is ready. */
  readonly arms: boolean;
  readonly status: NodeUpgradeStatus;
  readonly skipReason: string | null;
  readonly stageGoal: StageGoal | null;
  readonly stageState: StageState | null;
  readonly stageError: string | null;
  /** Only a person can end the error. */
  readonly isPermanent: boolean;
  readonly wasArmed: boolean;
  readonly changedAt: number | null;
}

export interface ArmingNode {
  readonly name: string;
  readonly online: boolean;
  /** It is past the height, or needs no rollout to get there. */
  readonly isThrough: boolean;
  /** It is down, and another node signs in its place. */
  readonly isStandby?: boolean;
  /** Newest rollout first. */
  readonly rows: readonly ArmingRow[];
}

/** Why a node is not ready for a fork. */
export interface ArmingGap {
  /** A clause that starts with the node's name. */
  readonly text: string;
  /** When something broke that will not recover by itself; null if the node is merely not ready yet. */
  readonly brokeAt: number | null;
  /** It is armed with no release at all. */
  readonly halts?: boolean;
}

/** @returns null if the node will cross with the newest release, or has begun to */
export function armingGapOf({ name, online, isThrough, isStandby, rows }: ArmingNode, now: number): ArmingGap | null {
  if (isThrough || rows.some(hasBegun)) return null;
  const gap = (text: string, broken?: ArmingRow): ArmingGap => ({
    text: `${name} ${text}`,
    brokeAt: broken ? (broken.changedAt ?? now) : null,
  });
  if (rows.some((row) => row.skipReason === 'stopped_before_fork' && isReady(row, now)))
    return isStandby ? null : gap('was down at the fork, and has not synced to it');
  const pending = rows.filter((row) => row.status === 'pending' && !isEndedRollout(row.rolloutStatus));
  // A replacement that has skipped the node leaves it with the earlier release.
  const newest = pending.length === 0 ? undefined : rows.find((row) => !isEndedRollout(row.rolloutStatus));
  const ready = pending.find((row) => isReady(row, now));
  if (newest && newest !== ready && (ready || newest.isPermanent)) {
    const stays = ready ? ` and stays armed with ${ready.version}` : '';
    const what = newest.stageState === 'not_ready' ? 'could not stage' : 'is not armed with';
    const why = newest.stageError === null ? '' : `: ${newest.stageError}`;
    return {
      ...gap(`${what} ${newest.version}${stays}${why}`, newest.isPermanent ? newest : undefined),
      halts: !ready,
    };
  }
  if (ready && !online) return gap('has an offline agent');
  if (ready) return ready.stageError === null ? null : gap(`is armed, but ${ready.stageError}`);
  const lost = rows.find(({ wasArmed }) => wasArmed);
  const state = lost ? 'is no longer armed' : newest?.arms === false ? 'is not staged' : 'is not armed';
  return { ...gap(`${state}: ${whyNotReady(newest ?? rows[0], online)}`, lost), halts: true };
}

function hasBegun({ status, stageState }: ArmingRow): boolean {
  return (status !== 'pending' && status !== 'skipped') || stageState === 'activated';
}

function isReady({ arms, stageGoal, stageState, changedAt }: ArmingRow, now: number): boolean {
  if (!arms) return stageState === 'staged' || stageState === 'armed';
  const hasExpired = changedAt !== null && now - changedAt >= ARMED_FOR_MS;
  return stageState === 'armed' && stageGoal !== 'staged' && stageGoal !== 'unstaged' && !hasExpired;
}

function whyNotReady(row: ArmingRow | undefined, online: boolean): string {
  if (row === undefined) return 'it is in no rollout for this upgrade';
  if (isEndedRollout(row.rolloutStatus)) return `its rollout is ${row.rolloutStatus.replace('_', ' ')}`;
  if (row.status === 'skipped') return `its rollout skipped it (${row.skipReason})`;
  if (row.rolloutStatus === 'paused') return 'its rollout is paused';
  if (!online) return 'its agent is offline';
  if (row.stageError !== null) return row.stageError;
  const isHeld = row.stageGoal === 'unstaged' || (row.stageGoal === 'staged' && row.stageState !== 'staging');
  return isHeld ? 'a hold, a freeze, a window or a trust rule applies' : 'its staging has not finished';
}
