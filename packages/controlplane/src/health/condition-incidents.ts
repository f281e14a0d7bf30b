import { isRecovering } from '@hoodcloud/domain/node/silence';
import { alertOf } from '@hoodcloud/domain/node-health/node-alerts';
import { frequentMisses, missesForLackOfBlocks, problemOf } from '@hoodcloud/domain/node-health/node-conditions';
import { messageOf, type Reason } from '@hoodcloud/domain/reasons/reasons';
import { hasJustMissed } from '@hoodcloud/domain/signing/miss-rate';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { type Finding, LastingIncidents, type StoredIncident } from '../incidents/lasting-incidents.ts';
import { silenceCountsFrom } from '../nodes/liveness.ts';
import type { ChainEvaluators } from './chain-evaluators.ts';
import { haltFindings, hostFindings } from './outage-findings.ts';
import { hostOf, loadSuspects, type Suspect } from './suspects.ts';
import { ACTOR, isInDoubt, type Surroundings, validatorFindings } from './validator-findings.ts';

/** Longer than a restart of Docker. */
const RUNTIME_AWAY_MS = 60_000;

/** Keeps incidents open for the conditions of chains and nodes. It sees them together, so that one cause is one page. */
export function conditionIncidents({ db }: Pick<Services, 'db'>, evaluators: ChainEvaluators): Reconciler {
  const incidents = new LastingIncidents({
    actor: ACTOR,
    categories: ['validator_not_signing', 'validator_jailed', 'chain_halted', 'host_offline', 'node_unhealthy'],
    whenOver: 'The problem is no longer reported.',
    namesRollout: true,
  });
  const unobservedAt = new Map<string, number>();
  return {
    // The name is a lease that earlier releases take too, and a label of metrics.
    name: 'validator-incidents',
    intervalMs: 5_000,
    run: async (now) => {
      const suspects = await loadSuspects(db, now);
      const members = suspects.filter(({ isGuest }) => !isGuest);
      const recovering = isRecovering(await silenceCountsFrom(db, now), now.getTime());
      const halts = await haltFindings(db, evaluators, suspects, now, { isRecovering: recovering, unobservedAt });
      const silent = members.filter(({ conditions }) => conditions.Connected.status !== 'true');
      const around: Surroundings = {
        isRecovering: recovering,
        haltedChains: new Set(halts.flatMap(({ chain, isExcused }) => (isExcused ? [] : (chain ?? [])))),
        offlineHosts: Map.groupBy(silent, (node) => hostOf(node).id),
      };
      const cutOff = members.filter((one) => missesForLackOfBlocks(one) && !one.isReplaced);
      const findings = [
        ...halts,
        ...(await validatorFindings(db, incidents, suspects, around)),
        ...hostFindings(around),
        ...members.flatMap((node) => nodeFinding(db, node, around, cutOff)),
      ];
      const unwell = new Set(
        members.filter((one) => problemOf(one.conditions) && one.downAs !== 'standby').map(({ id }) => id),
      );
      return incidents.update(db, findings, now, {
        staysOpen: (one) => one.category === 'node_unhealthy' && unwell.has(one.node_id ?? ''),
        // A runtime that keeps restarting answers now and then.
        flickers: (gone) => gone.category === 'node_unhealthy' && gone.reason?.code === 'runtime_unreadable',
      });
    },
  };
}

/** @param cutOff the validators that get no blocks. The page of one stands for the nodes that are stuck where it is */
function nodeFinding(db: Db, node: Suspect, { haltedChains }: Surroundings, cutOff: readonly Suspect[]): Finding[] {
  const { id, name, conditions } = node;
  // Each of its longer outages puts such a validator in doubt, and must not begin the wait for this incident again.
  const misses = isInDoubt(node) && node.signing ? frequentMisses(node.signing) : null;
  const alert = alertOf(misses ? { ...conditions, Signing: misses } : conditions);
  const isChanging = node.inMaintenance || node.isRestarting;
  if ((isChanging || node.isSwapDue) && alert?.when === 'runtime_unreadable')
    return [waitingUpgrade(db, node, alert.reason)];
  const hasOtherIncident = (isInDoubt(node) && !misses) || node.hasUpgradePage || haltedChains.has(node.chain);
  const isPlanned = isChanging || node.downAs === 'standby';
  if (alert === null || hasOtherIncident || isPlanned) return [];
  // A node that has never answered is being set up.
  const severity = node.height === null ? 'warning' : alert.severity;
  // The misses of a release that has been undone are still among its last turns.
  const mayHaveRecovered = alert.when === 'misses_often' && node.signing !== null && !hasJustMissed(node.signing);
  const isBeside = ({ chain, height }: Suspect): boolean =>
    chain === node.chain && Math.abs((height ?? 0) - (node.height ?? 0)) <= 1;
  return [
    {
      category: 'node_unhealthy',
      severity,
      nodeId: id,
      dedupeKey: `node_unhealthy:${id}:${severity}`,
      summary: `${name} is not healthy. ${messageOf(alert.reason)} See hoodctl node show ${name}.`,
      reason: alert.reason,
      lastsMs: alert.lastsMs,
      isPutOff: isInDoubt(node) || mayHaveRecovered,
      isExcused: alert.when === 'sync_stalled' && cutOff.some(isBeside),
      isAccepted: async (resolved) => !(await wasHealthySince(db, resolved)),
    },
  ];
}

/** Its agent waits without a limit, so no failure will report this. */
function waitingUpgrade(db: Db, { id, name }: Suspect, why: Reason): Finding {
  return {
    category: 'node_unhealthy',
    severity: 'critical',
    nodeId: id,
    dedupeKey: `node_unhealthy:${id}:critical`,
    summary: `${name} may be down in the middle of an upgrade. ${messageOf(why)} If that runtime, such as systemd or Docker, is still away, repair it. Once it answers, leave it alone: the upgrade continues by itself.`,
    reason: why,
    lastsMs: RUNTIME_AWAY_MS,
    isAccepted: async (resolved) => !(await wasHealthySince(db, resolved)),
  };
}

async function wasHealthySince(db: Db, { node_id, created_at }: StoredIncident): Promise<boolean> {
  const { rows } = await sql`
    select from events
     where node_id = ${node_id} and kind = 'node_state_changed' and data ->> 'to' = 'healthy'
       and occurred_at > ${created_at} limit 1`.execute(db);
  return rows.length > 0;
}
