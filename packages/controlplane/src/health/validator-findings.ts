import { someNames } from '@hoodcloud/contracts/http/timed-fork-text';
import { isUnaccountedFor, likelySigner } from '@hoodcloud/domain/guards/start-ban';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import type { Signing } from '@hoodcloud/domain/signing/signing';
import { hasLostKeys, isCutOff, isJustBack, missingKey } from '@hoodcloud/domain/signing/signing-status';
import { turnCount } from '@hoodcloud/domain/signing/turns';
import type { Db } from '../db/database.ts';
import { type Finding, type LastingIncidents, resolvedAfter } from '../incidents/lasting-incidents.ts';
import { acceptKeyLoss, forgetSigning } from '../nodes/node-readings.ts';
import { holdersAmong, othersWithKey } from '../nodes/others-with-key.ts';
import { loadSharedKeys, type SharedKeys, startBansOf } from '../nodes/shared-keys.ts';
import { awaitedNodes, loadStartRequests } from '../nodes/start-requests.ts';
import { chainsOf, hostOf, type Suspect } from './suspects.ts';

export const ACTOR = 'system:validator-watch';
/** Longer than a heartbeat, so that one reading or a quick restart pages nobody. */
const NOT_SIGNING_MS = 15_000;
/** A host counts as offline only after half a minute of silence. */
const OFFLINE_MS = 10_000;
const UNKNOWN_MS = 120_000;
/** Its health check may wait much longer for peers than the chain waits for its signatures. */
const CUT_OFF_IN_CHECK_MS = 60_000;
/** A start is usually confirmed within two heartbeats. */
const UNCONFIRMED_MS = 30_000;
/** A validator that has never signed here may still be syncing. */
const NEVER_SIGNED_MS = 1_800_000;
/** After a restart, a beacon node knows nothing about liveness for up to two epochs. */
const UNKNOWN_EPOCHS_MS = 1_200_000;
/** Some clients answer while they are still decrypting keystores. */
const KEYS_LOADING_MS = 120_000;

/** What a validator's trouble may be part of. */
export interface Surroundings {
  readonly isRecovering: boolean;
  /** The chains that have an incident for standing still. */
  readonly haltedChains: ReadonlySet<string>;
  /** By host: its nodes that are offline. */
  readonly offlineHosts: ReadonlyMap<string, readonly Suspect[]>;
}

/**
 * The validators that are jailed, have lost keys, have stopped signing, or can no longer be seen to sign. A node that a
 * standby has replaced is left out, because the standby reports on the same key.
 */
export async function validatorFindings(
  db: Db,
  incidents: LastingIncidents,
  suspects: readonly Suspect[],
  around: Surroundings,
): Promise<Finding[]> {
  const validators = suspects.filter((one): one is Validator => one.signing !== null && !one.isReplaced);
  const shared = validators.some(isInDoubt) ? await loadSharedKeys(db) : [];
  const bans = startBansOf(shared);
  const requests = validators.some(isDownInUpgrade) ? await loadStartRequests(db) : [];
  const asking = new Set(requests.map(({ nodeId }) => nodeId));
  const isAccepted = async (finding: Finding): Promise<boolean> => (await incidents.accepted(db, [finding])).size > 0;
  const findings: Finding[] = [];
  for (const validator of validators) {
    const { id, signing } = validator;
    for (const loss of keyLossOf(validator)) {
      if (await isAccepted(loss)) await acceptKeyLoss(db, id, signing.signedAs?.count ?? 0);
      else findings.push(loss);
    }
    if (!isInDoubt(validator)) continue;
    const rivals = {
      holder: bans.get(id)?.[0]?.holder,
      successor: await loadSuccessor(db, validator),
      silent: silentRivalOf(id, shared, around.isRecovering),
      later: laterHolderOf(id, shared),
      awaited: requests.flatMap((request) => (request.nodeId === id ? awaitedNodes(request, asking, shared) : [])),
    };
    const isUnconfirmed = isDownInUpgrade(validator) && !around.isRecovering && asking.has(id);
    const finding = {
      ...findingOf(validator, around, rivals),
      ...(isUnconfirmed && { isExcused: false, lastsMs: UNCONFIRMED_MS }),
      isAccepted: resolvedAfter(validator.signedAt),
    };
    // Whoever resolves the incident of a changed key says that the validator has moved away on purpose.
    const mayHaveMoved = hasLostKeys(signing) && !signing.signedAs?.wasIgnored;
    if (mayHaveMoved && (await isAccepted(finding))) await forgetSigning(db, id);
    else findings.push(finding);
  }
  return findings;
}

type Validator = Suspect & { readonly signing: Signing };

function isDownInUpgrade({ inMaintenance, conditions }: Suspect): boolean {
  return inMaintenance && conditions.Running.status === 'false';
}

/** One that misses many turns still signs, and nobody must start its key elsewhere for that. */
export function isInDoubt({ conditions: { Signing } }: Suspect): boolean {
  return Signing !== undefined && Signing.status !== 'true' && Signing.reason?.code !== 'misses_often';
}

/** Resolving the incident accepts this loss only, so a further one opens another. */
function keyLossOf(validator: Validator): Finding[] {
  const { id, name: node, signing, inMaintenance } = validator;
  const { keyLoss, signedAs } = signing;
  if (!keyLoss || !signedAs || signedAs.count >= keyLoss.before) return [];
  const lost = keyLoss.before - signedAs.count;
  const why = reason('validator_keys_lost', { node, lost, before: keyLoss.before });
  const advice =
    "Its other keys still sign. Read the validator client's log. If you removed keys on purpose, resolve this incident.";
  return [
    {
      ...criticalFinding('validator_not_signing', id, why, advice, `${id}:${keyLoss.turn}:${lost}`),
      lastsMs: KEYS_LOADING_MS,
      isExcused: inMaintenance || isInDoubt(validator),
      isAccepted: () => true,
    },
  ];
}

/** Other nodes with a validator's key. */
interface Rivals {
  /** It has loaded the key since. */
  readonly holder: string | undefined;
  /** It has the key that this node runs without. They share no loaded key, so no ban names it. */
  readonly successor: string | undefined;
  /** It was not seen to stop. No ban names it once this node has loaded the key too, even for a moment at boot. */
  readonly silent: string | undefined;
  /** It has run with the key since. No ban names it once it is stopped, but it may have the newer signing state. */
  readonly later: string | undefined;
  /** Its start waits for their reports. */
  readonly awaited: readonly string[];
}

async function loadSuccessor(db: Db, { id, chain, signing }: Validator): Promise<string | undefined> {
  const key = missingKey(signing);
  if (key === undefined) return undefined;
  const holders = await holdersAmong(db, await othersWithKey(db, { nodeId: id, chainProfileId: chain }, key));
  return likelySigner(holders.filter(({ state }) => state !== 'stopped'))?.name;
}

/** After an outage of the control plane, a node that was last seen stopped may have taken over too. */
function silentRivalOf(nodeId: string, shared: readonly SharedKeys[], recovering: boolean): string | undefined {
  return shared
    .filter(({ holders }) => holders.some((one) => one.nodeId === nodeId))
    .flatMap(({ holders }) => holders)
    .find((one) => one.nodeId !== nodeId && (isUnaccountedFor(one) || (recovering && !one.isReporting)))?.name;
}

function laterHolderOf(nodeId: string, shared: readonly SharedKeys[]): string | undefined {
  for (const { holders } of shared) {
    const own = holders.find((one) => one.nodeId === nodeId);
    const [last] = holders.toSorted((a, b) => b.loadedAt - a.loadedAt);
    if (own && last && last.nodeId !== nodeId && last.loadedAt > own.loadedAt) return last.name;
  }
  return undefined;
}

function findingOf(validator: Validator, around: Surroundings, rivals: Rivals): Finding {
  const { id, name: node, signing, conditions } = validator;
  const { status } = signing;
  if (status === 'jailed' || status === 'slashed') {
    const advice =
      status === 'jailed'
        ? 'Fix what kept it from signing, then send an unjail transaction.'
        : 'Stop every host that has its key before you do anything else.';
    return criticalFinding(
      'validator_jailed',
      id,
      reason('validator_jailed', { node, status }),
      advice,
      `${id}:${status}`,
    );
  }
  if (conditions.Connected.status === 'true' && conditions.Signing?.reason) {
    const advice = adviceOf(validator, isCutOff(signing), rivals);
    return {
      ...criticalFinding('validator_not_signing', id, conditions.Signing.reason, advice, id),
      ...timingOf(validator, around),
      isLocal: missingKey(signing) !== undefined || conditions.Running.status === 'false',
    };
  }
  const host = hostOf(validator).id;
  const others = around.offlineHosts.get(host)?.flatMap((one) => (one.id === id ? [] : one.name)) ?? [];
  const beside = others.length === 0 ? '' : `Also offline on its host: ${others.join(', ')}. `;
  const why = reason('signing_unknown', { node, cause: 'its agent is offline' });
  return {
    ...criticalFinding('validator_not_signing', id, why, beside + adviceOf(validator, false, rivals), id),
    details: chainsOf(around.offlineHosts.get(host)),
    lastsMs: OFFLINE_MS,
    isLocal: true,
    isExcused: around.isRecovering,
    // A warning of a second signer must not get lost in the page of another node.
    cause: {
      key: host,
      since: new Date(validator.lastHeartbeatAt ?? 0),
      saysMore: Boolean(rivals.holder ?? rivals.successor ?? rivals.silent),
    },
  };
}

function timingOf(validator: Validator, { haltedChains }: Surroundings): Pick<Finding, 'lastsMs' | 'isExcused'> {
  const { signing, signedAt, conditions, inMaintenance, isRestarting, chain } = validator;
  if (inMaintenance) return { lastsMs: CUT_OFF_IN_CHECK_MS, isExcused: !isCutOff(signing) };
  if (conditions.Signing?.status === 'false')
    return { lastsMs: isRestarting || isJustBack(signing) ? UNKNOWN_MS : NOT_SIGNING_MS };
  const usual = signing.unit === 'epoch' ? UNKNOWN_EPOCHS_MS : UNKNOWN_MS;
  const isExcused = haltedChains.has(chain) && conditions.Healthy.status !== 'unknown';
  return { lastsMs: signedAt === null ? NEVER_SIGNED_MS : usual, isExcused };
}

function adviceOf(
  { name: node, signing, wasKeptDown }: Validator,
  hasNoBlocks: boolean,
  { holder, successor, silent, later, awaited }: Rivals,
): string {
  if (successor)
    return `${successor} has its validator key and may be signing. Do not restart ${node} or give it that key until ${successor} is stopped for certain. If you gave ${node} another key on purpose, resolve this incident.`;
  const { missableBlocks } = signing;
  const left =
    missableBlocks === null
      ? ''
      : `At the last reading it was ${turnCount(missableBlocks, 'block')} from being jailed. `;
  const warning = (rival: string, has: string): string =>
    `${rival} has ${has} key and may still be signing. Do not start ${node} until ${rival} is stopped for certain.`;
  const peers = hasNoBlocks
    ? 'If it has no peers although its sentries work, restart it, because it may have given up on them. '
    : '';
  const first = wasKeptDown
    ? 'Its upgrade has left it down, because its key might have been in use elsewhere. Make sure that no other node signs, and run hoodcloud-agent start-node on its host.'
    : 'Read its log.';
  const next =
    awaited.length === 0
      ? first
      : `Its agent does not start it, because its key may be in use on ${someNames(awaited)}. Make sure that no other node signs. Then, once the upgrade has left ${node} down, run hoodcloud-agent start-node --force on its host.`;
  if (holder) return warning(holder, 'taken over its');
  if (later && !silent && !hasNoBlocks && awaited.length === 0)
    return `${left}${later} has run with its key since. Do not start ${node} until you know that ${later} stays stopped, and that ${node} has the signing state with the greater height.`;
  return `${left}${next} ${silent ? warning(silent, 'the same') : `${peers}Do not start its key on another host until this one is stopped for certain.`}`;
}

export function criticalFinding(
  category: Finding['category'],
  nodeId: string | null,
  why: Reason,
  advice: string,
  key: string,
): Finding {
  const summary = `${messageOf(why)} ${advice}`;
  return { category, severity: 'critical', nodeId, dedupeKey: `${category}:${key}`, summary, reason: why };
}
