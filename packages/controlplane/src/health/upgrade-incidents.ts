import { SENTRY } from '@hoodcloud/domain/node/node-types';
import { problemOf } from '@hoodcloud/domain/node-health/node-conditions';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { resolveIncident } from '../incidents/incident-service.ts';
import { restateIncident } from '../incidents/open-incident.ts';
import { isAmong, loadUnwell } from '../nodes/node-conditions.ts';
import { loadUnreachedSentries } from '../nodes/unreached-sentries.ts';

const ACTOR = 'system:upgrade-watch';
/** The heartbeats just after a failure may be from before it, and a crashing node is well for moments. */
const WELL_MS = 30_000;

interface Candidate {
  readonly id: string;
  readonly nodeId: string;
  /** The cut-off validator for which it was blamed. A sentry has none, because it may still refuse one that is well. */
  readonly validatorId: string | null;
  readonly summary: string;
  readonly details: Readonly<Record<string, unknown>>;
  /** The node has passed a later check or upgrade of the same component, or the upgrade that stalled was undone. */
  readonly isSuperseded: boolean;
  /** Nothing is left to do once the node is well. */
  readonly endsWhenWell: boolean;
}

/** Resolves the incidents that attempts and their checks have opened, once their nodes have recovered. */
export function upgradeIncidents({ db }: Pick<Services, 'db'>): Reconciler {
  let wellSince = new Map<string, number>();
  return {
    name: 'upgrade-incidents',
    intervalMs: 5_000,
    run: async (at) => {
      const now = at.getTime();
      const open = await loadCandidates(db);
      if (open.length === 0) return 0;
      const unwell = await loadUnwell(db, at, isAmong(open.flatMap(nodesOf)));
      const isWell = (nodeId: string): boolean => {
        const conditions = unwell.get(nodeId)?.conditions;
        return !(conditions && problemOf(conditions));
      };
      const well = open.filter((one) => one.endsWhenWell && nodesOf(one).every(isWell));
      wellSince = new Map(well.map(({ id }) => [id, wellSince.get(id) ?? now]));
      const over = open.filter(({ id, isSuperseded }) => isSuperseded || now - (wellSince.get(id) ?? now) >= WELL_MS);
      const ended = over.length === 0 ? [] : await withoutUnreached(db, at, over);
      for (const { id, isSuperseded } of ended) {
        const reason = isSuperseded
          ? 'The node was rolled back, or has been upgraded since.'
          : 'The node is healthy again.';
        await db.transaction().execute((tx) => resolveIncident(tx, { id, actor: ACTOR, reason }));
      }
      return ended.length;
    },
  };
}

function nodesOf({ nodeId, validatorId }: Candidate): string[] {
  return validatorId === null ? [nodeId] : [nodeId, validatorId];
}

/** A sentry has not recovered before its validator is back. Its incident says what is left to do. */
async function withoutUnreached(db: Db, now: Date, over: readonly Candidate[]): Promise<Candidate[]> {
  const unreached = await loadUnreachedSentries(db, now);
  for (const { incidentId, name, validator } of unreached) {
    const known = over.find(({ id }) => id === incidentId);
    const summary = `${validator} still has fewer peers than before the upgrade of ${name}, so rollouts count that sentry as unavailable. If all its sentries run, restart ${validator}, which may have stopped dialing that one. If the loss is intended, resolve this incident.`;
    if (known && known.summary !== summary) await restateIncident(db, incidentId, { summary, details: known.details });
  }
  return over.filter(({ id }) => !unreached.some(({ incidentId }) => incidentId === id));
}

/** Good health does not show that the keys are right, so lost keys must be back, and added ones need a person. */
async function loadCandidates(db: Db): Promise<Candidate[]> {
  const { rows } = await sql<Candidate>`
    select i.id, i.node_id as "nodeId", validator.id as "validatorId", i.summary, i.details,
           exists (select from rollout_nodes rn join health_validations v on v.rollout_node_id = rn.id
                    where rn.node_id = i.node_id and v.binary_name = o.binary_name and v.status = 'passed'
                      and v.created_at > i.created_at)
             -- A node that stays stopped gets no check.
             or i.category = 'upgrade_failed' and exists (
                  select from rollout_nodes rn join rollouts fix on fix.id = rn.rollout_id
                   where rn.node_id = i.node_id and fix.binary_name = o.binary_name and rn.status = 'succeeded'
                     and rn.started_at > i.created_at)
             or i.category = 'upgrade_stalled' and own.status in ('failed', 'rolled_back')
                and own.upgrade_phase = 'ROLLED_BACK' as "isSuperseded",
           n.state <> 'maintenance' and (
             -- Somebody has put the earlier release back.
             i.category <> 'upgrade_failed' and c.running_checksum = own.previous_installed_checksum
               and c.running_checksum <> own.running_checksum
             or case i.category
                  when 'upgrade_stalled' then not i.details @> '{"reasons": [{"code": "network_changed"}]}'
                  when 'upgrade_rollback_failed'
                    then i.details @> '{"was_unwell": true}' and c.running_checksum = own.previous_installed_checksum
                  else i.details @> '{"was_unwell": true}' or validator.id is not null end) as "endsWhenWell"
      from incidents i
      join nodes n on n.id = i.node_id
      join rollouts o on o.id = i.rollout_id
      join rollout_nodes own on own.rollout_id = i.rollout_id and own.node_id = i.node_id
      left join node_components c on c.node_id = n.id and c.binary_name = o.binary_name
      left join nodes validator on i.category = 'upgrade_regressed' and n.node_type <> ${SENTRY}
       and i.details #>> '{reasons,0,code}' = 'validator_cut_off' and validator.removed_at is null
       and validator.name = i.details #>> '{reasons,0,params,validator}'
     where i.status <> 'resolved'
       and i.category in ('upgrade_failed', 'upgrade_rollback_failed', 'upgrade_stalled', 'upgrade_regressed')
       and not exists (
         select from health_validations v
          where v.rollout_node_id = own.id
            and (v.reasons @> '[{"code": "keys_added"}]' or v.reasons @> '[{"code": "keys_changed"}]'
                 and (n.signing #> '{keys,identity}' = v.baseline #> '{signing,keys,identity}') is not true))`.execute(
    db,
  );
  return rows;
}
