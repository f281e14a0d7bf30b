import { excusedUntil } from '@hoodcloud/domain/health/other-causes';
import { type WatchVerdict, watchUpgrade } from '@hoodcloud/domain/health/upgrade-watch';
import { VALIDATOR } from '@hoodcloud/domain/node/node-types';
import { messageOf, type ReasonCode, reason } from '@hoodcloud/domain/reasons/reasons';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import { sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { endCatchUps } from '../health-checks/check-results.ts';
import { endWatches, HAS_LATER_ATTEMPT, noteWatch } from '../health-checks/watches.ts';
import { openIncident } from '../incidents/open-incident.ts';
import { HAS_HALTED_UNSEEN, IS_AT_HALT_HEIGHT } from '../nodes/at-halt.ts';
import { mayBeUnwell } from '../nodes/node-conditions.ts';
import { wakeRollout } from '../temporal/temporal-outbox.ts';
import { loadSentriesAwayAt } from './behind-sentry.ts';
import type { ChainEvaluators } from './chain-evaluators.ts';
import { loadValidations, type OpenValidation } from './open-validations.ts';
import { inputOf, kindOf } from './validation-input.ts';
import { loadSurroundings, type WatchSurroundings } from './watch-surroundings.ts';

const ACTOR = 'system:upgrade-watch';
/** Several times the longest that trouble must last. */
const READINGS_MS = 300_000;
/** A row becomes visible slightly after its timestamp. */
const OVERLAP_MS = 2_000;
const SWEEP_MS = 10_000;

/** Regressions that are over once the node is well. One that crashes, for instance, is well in between. */
const SHOWN_BY_CONDITIONS: readonly ReasonCode[] = [
  'stopped_signing',
  'sync_stalled',
  'fell_behind',
  'health_regressed',
  'probe_failed',
  'application_unknown',
];

interface Suspect {
  readonly id: string;
  readonly passedAt: number;
  /** An operator accepted it with its faults, so only a crash is news. */
  readonly wasForced: boolean;
  readonly crashed: readonly string[];
  readonly isLatest: boolean;
  /** A fork explains whatever it shows. */
  readonly hasHalted: boolean;
  readonly version: string;
  readonly groupId: string | null;
}

/** Watches nodes after their health check. Trouble holds their rollout, and trouble that lasts opens an incident. */
export function upgradeWatch({ db }: Pick<Services, 'db'>, evaluators: ChainEvaluators): Reconciler {
  let ranAt = 0;
  let sweptAt = 0;
  /** By check. A node needs time to recover from what it was excused for, so its trouble counts afresh from then. */
  const excusedAt = new Map<string, number>();
  return {
    name: 'upgrade-watch',
    intervalMs: 1_000,
    run: async (at) => {
      const now = at.getTime();
      const sweeps = now - sweptAt >= SWEEP_MS;
      if (sweeps) {
        await db.transaction().execute((tx) => sweep(tx, at));
        sweptAt = now;
        for (const [id, time] of excusedAt) if (now - time > READINGS_MS) excusedAt.delete(id);
      }
      const suspects = await loadSuspects(db, at, new Date(sweeps ? 0 : ranAt - OVERLAP_MS));
      ranAt = now;
      if (suspects.size === 0) return 0;
      const sharedBy = new Map<string, WatchSurroundings>();
      let changed = 0;
      const chosen = sql`id = any(${[...suspects.keys()]}::uuid[])`;
      for await (const check of loadValidations(db, chosen, sql`${new Date(now - READINGS_MS)}`)) {
        const suspect = suspects.get(check.id);
        const chain = await evaluators.of(check.chainProfileId);
        if (!suspect) continue;
        const others = sharedBy.get(check.rolloutId) ?? (await loadSurroundings(db, check, at));
        sharedBy.set(check.rolloutId, others);
        const { passedAt, crashed, wasForced, isLatest } = suspect;
        const input = {
          ...inputOf(check, chain, { now, peers: null, silenceCountsFrom: 0 }),
          ...others,
          passedAt,
          crashed,
          isLatest,
        };
        const until = excusedUntil(input, check.nodeType === VALIDATOR || check.baseline.signing?.isValidator === true);
        if (until !== null) excusedAt.set(check.id, until);
        const verdict = watchUpgrade({
          ...input,
          sentriesAwayAt: isLatest && !input.policy.isSentry ? await loadSentriesAwayAt(db, check, at) : null,
          excusedAt: excusedAt.get(check.id) ?? 0,
          ...(wasForced && { readings: [] }),
        });
        if (await record(db, check, suspect, suspect.hasHalted ? { kind: 'well' } : verdict)) changed += 1;
      }
      return changed;
    },
  };
}

/**
 * The watched checks whose heartbeats are worth reading. A node that exits at the next fork's height has not crashed,
 * and neither counts a component that was not healthy before.
 */
async function loadSuspects(db: Db, now: Date, heardSince: Date): Promise<Map<string, Suspect>> {
  const { rows } = await sql<Suspect>`
    with latest as (
      select (select rn.id from rollout_nodes rn where rn.rollout_id = o.id order by rn.started_at desc nulls last limit 1)
        from rollouts o where o.status in ('running', 'paused') and o.strategy <> 'all_at_once')
    select v.id, extract(epoch from v.ended_at)::float8 * 1000 as "passedAt", coalesce(c.crashed, '{}') as crashed,
           v.reasons -> 0 ->> 'code' = 'passed_by_operator' as "wasForced", o.target_version as version,
           o.group_id as "groupId", (rn.id in (table latest)) is true as "isLatest", c.has_halted is true as "hasHalted"
      from health_validations v
      join nodes n on n.id = v.node_id
      join rollout_nodes rn on rn.id = v.rollout_node_id
      join rollouts o on o.id = rn.rollout_id
      left join chain_heights h on h.chain_profile_id = n.chain_profile_id
     cross join lateral (
        select array_agg(binary_name::text) filter (
                 where (crashed or restart_times[1] > v.ended_at) and not ${IS_AT_HALT_HEIGHT}
                   and (binary_name = v.binary_name or v.baseline -> 'othersWell' ? binary_name)) as crashed,
               bool_or(${HAS_HALTED_UNSEEN}) as has_halted,
               bool_or(binary_name = v.binary_name and v.expected_checksum in (installed_checksum, '')) as has_release
          from node_components c where node_id = n.id) c
     where v.watch_until is not null and n.state <> 'maintenance' and n.last_heartbeat_at > ${heardSince}
       and (v.watch_reason is not null or c.has_release and (
              c.crashed is not null or ${mayBeUnwell(now)} or rn.id in (table latest)))
       and not ${HAS_LATER_ATTEMPT}`.execute(db);
  return new Map(rows.map((row) => [row.id, row]));
}

function record(db: Database, check: OpenValidation, suspect: Suspect, verdict: WatchVerdict): Promise<boolean> {
  const { id, nodeId, nodeName, rolloutId, binaryName } = check;
  return db.transaction().execute(async (tx) => {
    if (!(await noteWatch(tx, id, verdict))) return false;
    if (!isEndedRollout(check.rolloutStatus)) await wakeRollout(tx, rolloutId);
    if (verdict.kind !== 'regressed') return true;
    const why = reason('upgrade_regressed', { node: nodeName, why: messageOf(verdict.reason) });
    await openIncident(tx, {
      category: 'upgrade_regressed',
      // A validator that is cut off has paged somebody by itself.
      severity:
        verdict.reason.code === 'validator_cut_off' || (await hasJustPaged(tx, nodeId)) ? 'warning' : 'critical',
      nodeId,
      rolloutId,
      dedupeKey: `upgrade_regressed:${id}`,
      summary: `${messageOf(why)} It runs ${binaryName} ${suspect.version} since rollout ${rolloutId}. ${adviceOf(check, suspect)}`,
      reason: why,
      actor: ACTOR,
      details: {
        attempt_id: check.attemptId,
        reasons: [verdict.reason],
        was_unwell: SHOWN_BY_CONDITIONS.includes(verdict.reason.code),
      },
    });
    return true;
  });
}

/** Each component of a group has a watch of its own, and they all see the same trouble. */
async function hasJustPaged(tx: Db, nodeId: string): Promise<boolean> {
  const { rows } = await sql`
    select from incidents
     where node_id = ${nodeId} and status <> 'resolved' and category = 'upgrade_regressed' and severity = 'critical'
       and created_at > now() - interval '1 minute'`.execute(tx);
  return rows.length > 0;
}

function adviceOf(check: OpenValidation, { groupId }: Suspect): string {
  if (kindOf(check) === 'fork') return 'The old version cannot run after the fork, so read its log and roll out a fix.';
  const command = groupId ? `group rollback ${groupId}` : `rollout rollback ${check.rolloutId}`;
  return `Read its log. If the release is the cause, run: hoodctl ${command} --reason "…"`;
}

async function sweep(tx: Db, now: Date): Promise<void> {
  for (const rolloutId of await endWatches(tx, now)) await wakeRollout(tx, rolloutId);
}

/** Lets the next batch start once a node that passed while it was still syncing reports that it is synced. */
export function catchUpWatch({ db }: Services): Reconciler {
  return {
    name: 'catch-up',
    intervalMs: 2_000,
    run: () =>
      db.transaction().execute(async (tx) => {
        const rows = await endCatchUps(tx);
        for (const id of new Set(rows.filter(({ active }) => active).map(({ rollout_id }) => rollout_id))) {
          await wakeRollout(tx, id);
        }
        return rows.length;
      }),
  };
}
