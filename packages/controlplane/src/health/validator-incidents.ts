import { isUnaccountedFor } from '@hoodcloud/domain/guards/start-ban';
import { isRecovering } from '@hoodcloud/domain/node/silence';
import { messageOf, type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import type { Signing } from '@hoodcloud/domain/signing/signing';
import { GETS_NO_BLOCKS, hasLostKeys } from '@hoodcloud/domain/signing/signing-status';
import { turnCount } from '@hoodcloud/domain/signing/turns';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { type Finding, LastingIncidents, wasAccepted } from '../incidents/lasting-incidents.ts';
import type { NewIncident } from '../incidents/open-incident.ts';
import { IS_REPLACED, IS_STOPPED_IN_CHECK } from '../nodes/down-as.ts';
import { onlineAt, silenceCountsFrom } from '../nodes/liveness.ts';
import { acceptKeyLoss, forgetSigning } from '../nodes/node-readings.ts';
import { loadSharedKeys, type SharedKeys, startBansOf } from '../nodes/shared-keys.ts';

export const ACTOR = 'system:validator-watch';
/** Longer than a heartbeat, so that one reading or a quick restart pages nobody. */
const NOT_SIGNING_MS = 15_000;
const UNKNOWN_MS = 120_000;
/** After a restart, a beacon node knows nothing about liveness for up to two epochs. */
const UNKNOWN_EPOCHS_MS = 1_200_000;
/** Some clients answer while they are still decrypting keystores. */
const KEYS_LOADING_MS = 120_000;

interface Suspect {
  readonly nodeId: string;
  readonly node: string;
  readonly signing: Signing;
  readonly signedAt: Date | null;
  readonly online: boolean;
  readonly inMaintenance: boolean;
  /** False if all that is wrong is that some keys are gone. */
  readonly isInDoubt: boolean;
}

interface KeyLoss extends Finding {
  readonly keysLeft: number;
}

/** Opens an incident for a validator that is jailed, has lost keys, has stopped signing, or can no longer be seen to sign. */
export function validatorIncidents({ db }: Pick<Services, 'db'>): Reconciler {
  const incidents = new LastingIncidents(db, ACTOR, ['validator_not_signing', 'validator_jailed']);
  return {
    name: 'validator-incidents',
    intervalMs: 5_000,
    run: async (now) => {
      const recovering = isRecovering(await silenceCountsFrom(db, now), now.getTime());
      const findings: Finding[] = [];
      const suspects = await loadSuspects(db, now);
      const shared = suspects.length > 0 ? await loadSharedKeys(db) : [];
      const bans = startBansOf(shared);
      for (const suspect of suspects) {
        for (const { keysLeft, ...loss } of keyLossOf(suspect)) {
          if (await wasAccepted(db, loss.incident, new Date(0))) await acceptKeyLoss(db, suspect.nodeId, keysLeft);
          else findings.push(loss);
        }
        if (!suspect.isInDoubt) continue;
        const acceptedAfter = suspect.signedAt ?? new Date(0);
        const rivals = {
          holder: bans.get(suspect.nodeId)?.[0]?.holder,
          silent: silentRivalOf(suspect, shared, recovering),
        };
        const finding = { ...findingOf(suspect, recovering, rivals), acceptedAfter };
        // Whoever resolves the incident of a changed key says that the validator has moved away on purpose.
        if (hasLostKeys(suspect.signing) && (await wasAccepted(db, finding.incident, acceptedAfter))) {
          await forgetSigning(db, suspect.nodeId);
        } else findings.push(finding);
      }
      return incidents.update(findings, now);
    },
  };
}

/** A node that a standby has replaced is left out, because the standby reports on the same key. */
async function loadSuspects(db: Db, now: Date): Promise<Suspect[]> {
  const online = onlineAt(now);
  const inDoubt = sql`(signing ->> 'status' in ('not_signing', 'jailed', 'slashed')
    or signing ->> 'standing' = 'active' and (signing ->> 'status' = 'unknown' or not ${online}))`;
  const { rows } = await sql<Suspect>`
    select id as "nodeId", name as node, signing, signed_at as "signedAt", ${online} as online,
           state = 'maintenance' and not ${IS_STOPPED_IN_CHECK} as "inMaintenance", ${inDoubt} is true as "isInDoubt"
      from nodes n
     where signing is not null and state not in ('terminating', 'terminated', 'failed')
       and (${inDoubt} or signing ->> 'keyLoss' is not null)
       and not ${IS_REPLACED}`.execute(db);
  return rows;
}

/** Resolving the incident accepts this loss only, so a further one opens another. */
function keyLossOf({ nodeId, node, signing: { keyLoss, signedAs }, inMaintenance, isInDoubt }: Suspect): KeyLoss[] {
  if (!keyLoss || !signedAs || signedAs.count >= keyLoss.before) return [];
  const lost = keyLoss.before - signedAs.count;
  const why = reason('validator_keys_lost', { node, lost, before: keyLoss.before });
  const advice =
    "Its other keys still sign. Read the validator client's log. If you removed keys on purpose, resolve this incident.";
  return [
    {
      incident: incidentOf('validator_not_signing', nodeId, why, advice, `${nodeId}:${keyLoss.turn}:${lost}`),
      keysLeft: signedAs.count,
      lastsMs: KEYS_LOADING_MS,
      isExcused: inMaintenance || isInDoubt,
    },
  ];
}

/** Other nodes with a validator's key. */
interface Rivals {
  /** It has loaded the key since. */
  readonly holder: string | undefined;
  /** It was not seen to stop. No ban names it once this node has loaded the key too, even for a moment at boot. */
  readonly silent: string | undefined;
}

/** After an outage of the control plane, a node that was last seen stopped may have taken over too. */
function silentRivalOf({ nodeId }: Suspect, shared: readonly SharedKeys[], recovering: boolean): string | undefined {
  return shared
    .filter(({ holders }) => holders.some((one) => one.nodeId === nodeId))
    .flatMap(({ holders }) => holders)
    .find((one) => one.nodeId !== nodeId && (isUnaccountedFor(one) || (recovering && !one.isReporting)))?.name;
}

function findingOf(
  { nodeId, node, signing, signedAt, online, inMaintenance }: Suspect,
  recovering: boolean,
  { holder, silent }: Rivals,
): Finding {
  const { status, missableBlocks, unit } = signing;
  if (status === 'jailed' || status === 'slashed') {
    const advice =
      status === 'jailed'
        ? 'Fix what kept it from signing, then send an unjail transaction.'
        : 'Stop every host that has its key before you do anything else.';
    return {
      incident: incidentOf(
        'validator_jailed',
        nodeId,
        reason('validator_jailed', { node, status }),
        advice,
        `${nodeId}:${status}`,
      ),
    };
  }
  const isCertain = online && status === 'not_signing';
  const cause = online ? (signing.cause ?? 'no signature was read') : 'its agent is offline';
  const why = reason(isCertain ? 'validator_not_signing' : 'signing_unknown', { node, cause });
  const left =
    missableBlocks === null
      ? ''
      : `At the last reading it was ${turnCount(missableBlocks, 'block')} from being jailed. `;
  const warning = (rival: string, has: string): string =>
    `${rival} has ${has} key and may still be signing. Do not start ${node} until ${rival} is stopped for certain.`;
  const peers = cause.startsWith(GETS_NO_BLOCKS)
    ? 'If it has no peers although its sentries work, restart it, because it may have given up on them. '
    : '';
  const advice = holder
    ? warning(holder, 'taken over its')
    : `${left}Read its log. ${silent ? warning(silent, 'the same') : `${peers}Do not start its key on another host until this one is stopped for certain.`}`;
  return {
    incident: incidentOf('validator_not_signing', nodeId, why, advice, nodeId),
    lastsMs: isCertain ? NOT_SIGNING_MS : online && unit === 'epoch' ? UNKNOWN_EPOCHS_MS : UNKNOWN_MS,
    // An upgrade judges it as long as its agent reports, and one that never signed here may still be syncing.
    isExcused: (online ? inMaintenance : recovering) || (!isCertain && signedAt === null),
  };
}

export function incidentOf(
  category: NewIncident['category'],
  nodeId: string | null,
  why: Reason,
  advice: string,
  key: string,
): NewIncident {
  const summary = `${messageOf(why)} ${advice}`;
  return {
    category,
    severity: 'critical',
    nodeId,
    dedupeKey: `${category}:${key}`,
    summary,
    reason: why,
    actor: ACTOR,
  };
}
