import { type Condition, falseBecause, TRUE, unknownBecause } from '../conditions/condition.ts';
import { hasCrashedTwice, isCrashLooping } from '../health/crash-loop.ts';
import { OFFLINE_AFTER_MS } from '../node/silence.ts';
import { type Reason, reason } from '../reasons/reasons.ts';
import { missedOf, missesOften } from '../signing/miss-rate.ts';
import type { Signing } from '../signing/signing.ts';
import { isCutOff } from '../signing/signing-status.ts';
import type { ApplicationHealth, SyncStatus } from '../state/node-state.ts';
import { isoTime } from '../time/iso-time.ts';

/** In the order of cause and effect, so the first that is not true explains the others. */
export const NODE_CONDITION_TYPES = ['Connected', 'Running', 'Healthy', 'Synced', 'Signing'] as const;
export type NodeConditionType = (typeof NODE_CONDITION_TYPES)[number];

/** `Signing` is absent if the node has nothing to sign. */
export type NodeConditions = Readonly<
  Record<Exclude<NodeConditionType, 'Signing'>, Condition> & { Signing?: Condition }
>;

/** What a node's last heartbeat showed. Times are epoch milliseconds of the server's clock. */
export interface NodeObservation {
  readonly name: string;
  readonly lastHeartbeatAt: number | null;
  /** That of the component which is worst off; null if none was reported. `unreadable`: its runtime does not answer. */
  readonly process: 'running' | 'changing' | 'stopped' | 'crashed' | 'unreadable' | null;
  /** For each component that has restarted, when it did, newest first. */
  readonly restartTimes: readonly (readonly number[])[];
  readonly applicationHealth: ApplicationHealth;
  readonly syncStatus: SyncStatus;
  readonly height: number | null;
  /** Neither its chain nor its reference is ahead of it by more than the block that a halt may leave. */
  readonly isAtHead: boolean;
  /** How far it is behind, if that is too far and it calls itself synced. */
  readonly lag: number | null;
  /** The health rules that are false, with the values that they read. */
  readonly unmetRules: readonly string[] | null;
  readonly probeError: string | null;
  readonly signing: Signing | null;
}

/**
 * The one answer to "is this node fine?". The last report of a silent node says nothing about the present.
 * @param isRecovering whether an outage of the control plane explains silence
 */
export function nodeConditions(seen: NodeObservation, now: number, isRecovering: boolean): NodeConditions {
  const { name: node, lastHeartbeatAt: heardAt } = seen;
  const Signing = signingOf(seen);
  if (heardAt !== null && now - heardAt <= OFFLINE_AFTER_MS) {
    const Running = runningOf(seen, now);
    return {
      Connected: TRUE,
      Running,
      Healthy: healthOf(seen, now),
      Synced: syncOf(seen),
      ...(Signing && { Signing }),
    };
  }
  const offline = reason('agent_offline', { node, since: heardAt === null ? 'ever' : isoTime(heardAt) });
  const isAwaited = isRecovering && heardAt !== null;
  const stale = unknownBecause(isAwaited ? reason('agent_reconnecting') : offline);
  const Connected = isAwaited ? stale : falseBecause(offline);
  return { Connected, Running: stale, Healthy: stale, Synced: stale, ...(Signing && { Signing: stale }) };
}

function runningOf(seen: NodeObservation, now: number): Condition {
  const { name: node, process, restartTimes } = seen;
  if (process === null) return unknownBecause(reason('application_unknown'));
  if (process === 'unreadable') return unknownBecause(reason('runtime_unreadable'));
  if (process === 'stopped') return falseBecause(reason('component_stopped', { node }));
  if (restartTimes.some((times) => isCrashLooping(times, now))) return falseBecause(reason('crash_looping', { node }));
  if (process === 'crashed') return falseBecause(reason('component_crashed', { node }));
  return process === 'running' ? TRUE : falseBecause(reason('component_not_running', { node }));
}

function unanswered({ probeError: cause }: NodeObservation, code: 'application_unknown' | 'sync_unknown'): Condition {
  return unknownBecause(cause === null ? reason(code) : reason('probe_failed', { cause }));
}

function healthOf(seen: NodeObservation, now: number): Condition {
  const { applicationHealth, unmetRules, name: node } = seen;
  const isShaky = seen.restartTimes.some((times) => hasCrashedTwice(times, now));
  if (applicationHealth === 'ok') return isShaky ? falseBecause(reason('crashed_again', { node })) : TRUE;
  if (applicationHealth === 'unknown') return unanswered(seen, 'application_unknown');
  if (seen.process === 'unreadable') return unknownBecause(reason('runtime_unreadable'));
  if (applicationHealth === 'critical') return falseBecause(reason('component_not_running', { node }));
  return falseBecause(reason('health_rule_unmet', { rule: unmetRules?.join('; and ') ?? 'healthy_expression' }));
}

function syncOf(seen: NodeObservation): Condition {
  const { syncStatus, isAtHead, lag } = seen;
  const height = seen.height ?? 'unknown';
  if (syncStatus === 'synced') return TRUE;
  if (syncStatus === 'unknown') return unanswered(seen, 'sync_unknown');
  if (syncStatus === 'syncing') return falseBecause(lag ? reason('node_lagging', { lag }) : reason('node_syncing'));
  return isAtHead
    ? unknownBecause(reason('waiting_for_block', { height }))
    : falseBecause(reason('sync_stalled', { height }));
}

function signingOf({ name: node, signing, syncStatus }: NodeObservation): Condition | undefined {
  if (signing === null) return undefined;
  const { status, standing } = signing;
  const cause = signing.cause ?? 'no signature was read';
  if (status === 'jailed' || status === 'slashed') return falseBecause(reason('validator_jailed', { node, status }));
  if (status === 'not_signing') return falseBecause(reason('validator_not_signing', { node, cause }));
  // A slow node closes in on its chain after each outage, which must not look like a recovery.
  const isClosingIn = syncStatus === 'synced' && signing.currentTurn === null && !signing.error;
  if (status === 'signing') return frequentMisses(signing) ?? TRUE;
  if (standing !== 'active') return undefined;
  return (isClosingIn && frequentMisses(signing)) || unknownBecause(reason('signing_unknown', { node, cause }));
}

/** The `Signing` condition of a validator that misses often; null for any other. */
export function frequentMisses({ turns, unit }: Signing): Condition | null {
  return missesOften(turns) ? falseBecause(reason('misses_often', { missed: missedOf(turns), unit })) : null;
}

/** Why the node is not known to be well: its first false condition, or else its first unknown one. Null if it is well. */
export function problemOf(conditions: NodeConditions): Reason | null {
  const all = NODE_CONDITION_TYPES.flatMap((type) => conditions[type] ?? []);
  return (
    (all.find(({ status }) => status === 'false') ?? all.find(({ status }) => status === 'unknown'))?.reason ?? null
  );
}

/** Whether it is behind its chain without being stuck. */
export function isSyncing(conditions: NodeConditions | undefined): boolean {
  return conditions?.Synced.status === 'false' && conditions.Synced.reason?.code !== 'sync_stalled';
}

/** Whether it is known to miss its turns just now, because no blocks reach it. */
export function missesForLackOfBlocks(node: NodeObservation & { readonly conditions: NodeConditions }): boolean {
  return isCutOff(node.signing) && node.conditions.Signing?.status === 'false';
}
