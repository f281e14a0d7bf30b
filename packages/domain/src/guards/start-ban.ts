import { OFFLINE_AFTER_MS } from '../node/silence.ts';

/** Another node has loaded a local key of this component. */
export interface StartBan {
  readonly binaryName: string;
  readonly holder: string;
  /** False if it stays down after a crash, or its agent is offline. A person can then know better, but no automatic start can. */
  readonly holderRuns: boolean;
  /** Epoch milliseconds at which it was last seen with the key. A host stores it by its own clock. */
  readonly holderSeenAt?: number;
  /** Only on a host: its node was started since then, so it has taken the key over, unknown to the control plane. */
  readonly isOutdated?: true;
}

/**
 * What a ban means to its host, given its node's last start. The control plane repeats a ban until it has seen the node
 * with the key, and the host may notice that start only after the last repetition.
 */
export function banOnHost(ban: StartBan, startedAtMs: number | undefined): StartBan {
  const isOutdated = ban.holderSeenAt !== undefined && startedAtMs !== undefined && startedAtMs > ban.holderSeenAt;
  return isOutdated ? { ...ban, holderRuns: false, isOutdated } : ban;
}

/** What only the control plane knows about starting a node. */
export interface StartRules {
  readonly validator: boolean;
  readonly bans: readonly StartBan[];
  /** For each component that asks to start and may: its first local key, or an empty string. */
  readonly checkedKeys?: readonly string[];
}

/** A component that had a local key when it last ran. */
export interface KeyHolder {
  readonly nodeId: string;
  readonly name: string;
  readonly binaryName: string;
  /** `loaded`: its running process names its keys. `starting`: it runs without doing so, starts, stops or is being upgraded. */
  readonly state: 'loaded' | 'starting' | 'crashed' | 'stopped';
  /** It has just reported that it is stopped, even if `state` allows for the start that its upgrade may make. */
  readonly isSeenStopped?: boolean;
  /** It has just been restarted after a crash, so a further crash does not keep it down either. */
  readonly isRestarted?: boolean;
  /** False if `state` is only the last that was heard. */
  readonly isReporting: boolean;
  /** It is silent, and counts as reporting only because the control plane has been away. */
  readonly isPresumed?: boolean;
  /** Epoch milliseconds at which it was last `loaded`, or started with the key; 0 if unknown. */
  readonly loadedAt: number;
  /** Epoch milliseconds of its last report. */
  readonly reportedAt?: number;
}

/** It was just seen running with the key. */
export function signs({ state, isReporting }: KeyHolder): boolean {
  return state === 'loaded' && isReporting;
}

const RESTART_MS = 60_000;

/** The last to run with the key, unless it was seen to stay stopped for longer than a restart. */
export function likelySigner(holders: readonly KeyHolder[]): KeyHolder | undefined {
  const [latest] = holders.toSorted((a, b) => b.loadedAt - a.loadedAt);
  const staysStopped = latest?.state === 'stopped' && (latest.reportedAt ?? Infinity) - latest.loadedAt >= RESTART_MS;
  return staysStopped ? undefined : latest;
}

/** It may run or start without anybody seeing that. */
export function isUnaccountedFor({ state, isReporting, isPresumed = false }: KeyHolder): boolean {
  return state !== 'stopped' && (!isReporting || isPresumed);
}

/**
 * Why one of the holders of a key must not be started; null if it may. The key belongs to whoever loaded it last, until
 * that node is stopped on purpose. So a dead host does not block the standby that replaced it, and the standby's own
 * restart does not free the old validator.
 */
export function startBanOf(own: KeyHolder, holders: readonly KeyHolder[]): StartBan | null {
  const runs = ({ state, isReporting, isRestarted = false }: KeyHolder): boolean =>
    (state !== 'crashed' || isRestarted) && isReporting;
  const rivals = holders.filter(
    (other) =>
      other.nodeId !== own.nodeId &&
      (signs(other) || (other.state !== 'stopped' && other.loadedAt > own.loadedAt && !signs(own))),
  );
  const rival = rivals.find(runs) ?? rivals[0];
  return rival
    ? { binaryName: own.binaryName, holder: rival.name, holderRuns: runs(rival), holderSeenAt: rival.loadedAt }
    : null;
}

/** This node is to be started, by a person or after an interrupted upgrade. */
export interface KeyRequest {
  readonly nodeId: string;
  /** Epoch milliseconds. */
  readonly askedAt: number;
}

/**
 * The other holders of a key that keep this one from being started. Each must have reported since the request that it is
 * down and not asking too. An earlier report proves nothing, because its node may have been started since.
 */
export function awaitedHolders(
  request: KeyRequest,
  holders: readonly KeyHolder[],
  asking: ReadonlySet<string>,
): KeyHolder[] {
  const staysDown = ({ nodeId, state, reportedAt = 0 }: KeyHolder): boolean =>
    reportedAt >= request.askedAt && (state === 'stopped' || state === 'crashed') && !asking.has(nodeId);
  const own = holders.find(({ nodeId }) => nodeId === request.nodeId);
  return holders.filter(
    (holder) => holder.nodeId !== request.nodeId && !staysDown(holder) && !(own && hasReplaced(own, holder, request)),
  );
}

/** An upgrade's ordinary restart may take as long, and asks nobody. */
const BRIEF_ABSENCE_MS = 120_000;

/**
 * Whether a node in its upgrade has only just run with the key, in place of one that had fallen silent with it. A person
 * has given that one up, and waiting for it would leave the key without a signer.
 */
function hasReplaced(own: KeyHolder, old: KeyHolder, { askedAt }: KeyRequest): boolean {
  const wasGivenUp =
    isUnaccountedFor(old) && old.state !== 'crashed' && (old.reportedAt ?? Infinity) < own.loadedAt - OFFLINE_AFTER_MS;
  return wasGivenUp && own.state === 'starting' && askedAt - own.loadedAt < BRIEF_ABSENCE_MS;
}

/** A component of another node of the chain. */
export interface Neighbour {
  readonly name: string;
  /** Epoch milliseconds of its last report. */
  readonly reportedAt: number;
  /** It has had keys and may be running, but that report names none. */
  readonly withholdsKeys: boolean;
}

/**
 * Whether a key may have been given to this node without the control plane seeing it, as during an outage. A node that was
 * offline before the key's last use does not count, because one dead host would then block every start on its chain.
 * @param keySeenAt epoch milliseconds at which a node was last seen to run with the key
 */
export function mayHaveKeyUnseen({ askedAt }: KeyRequest, keySeenAt: number, node: Neighbour): boolean {
  const wasOnline = node.reportedAt > keySeenAt - OFFLINE_AFTER_MS;
  return wasOnline && (node.reportedAt < askedAt || node.withholdsKeys);
}
