import { DRIFT_TEXTS, driftOf } from '@hoodcloud/domain/health/version-drift';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { resolveIncidentOf } from '../incidents/incident-service.ts';
import { type NewIncident, openIncident } from '../incidents/open-incident.ts';

const ACTOR = 'system:component-watch';
/** A manual deploy replaces the file and then restarts the node, so only drift that lasts longer is reported. */
const DRIFT_LASTS_MS = 10_000;

interface Suspect {
  readonly nodeId: string;
  readonly node: string;
  readonly binary: string;
  readonly otherInstances: readonly string[];
  readonly rolledOut: string | null;
  readonly running: string | null;
  readonly installed: string | null;
  /** A rollout is changing it, or has done so since its last report. */
  readonly changing: boolean;
  readonly versionSetAt: Date | null;
}

/** Opens an incident for a second instance and for version drift, and resolves it when the host no longer shows it. */
export function componentIncidents({ db }: Services): Reconciler {
  let driftingSince = new Map<string, number>();
  return {
    name: 'component-incidents',
    intervalMs: 5_000,
    wokenBy: null,
    runs: 'leader',
    run: async (now) => {
      const suspects = await loadSuspects(db);
      const open = await openKeys(db);
      const duplicates = suspects.flatMap(duplicateIncident);
      const drifts = suspects.flatMap((suspect) => driftIncident(suspect).map((incident) => ({ suspect, incident })));
      const settled = drifts.filter(({ suspect }) => !suspect.changing);
      driftingSince = new Map(
        settled.map(({ incident: { dedupeKey: key } }) => [key, driftingSince.get(key) ?? now.getTime()]),
      );
      const due = duplicates.filter(({ dedupeKey }) => !open.has(dedupeKey));
      for (const { suspect, incident } of settled) {
        const lasts = now.getTime() - (driftingSince.get(incident.dedupeKey) ?? 0) >= DRIFT_LASTS_MS;
        if (lasts && !open.has(incident.dedupeKey) && !(await wasAccepted(db, incident, suspect))) due.push(incident);
      }
      const current = new Set([...duplicates, ...drifts.map(({ incident }) => incident)].map((one) => one.dedupeKey));
      const over = [...open].filter((key) => !current.has(key));
      if (due.length + over.length === 0) return 0;
      await db.transaction().execute(async (tx) => {
        for (const incident of due) await openIncident(tx, incident);
        for (const key of over)
          await resolveIncidentOf(tx, key, { actor: ACTOR, reason: 'The host no longer reports the problem.' });
      });
      return due.length + over.length;
    },
  };
}

/** Under Cosmovisor, an armed node changes its version before its rollout starts the attempt. */
async function loadSuspects(db: Db): Promise<Suspect[]> {
  const { rows } = await sql<Suspect>`
    select c.node_id as "nodeId", n.name as node, c.binary_name as binary, c.other_instances as "otherInstances",
           s.rolled_out_checksum as "rolledOut", c.running_checksum as running, c.installed_checksum as installed,
           s.updated_at as "versionSetAt",
           n.state = 'maintenance' or coalesce(c.updated_at < s.updated_at, false) or exists (
             select from rollouts o join rollout_nodes rn on rn.rollout_id = o.id and rn.node_id = n.id
              where o.chain_profile_id = n.chain_profile_id and o.status in ('pending', 'running', 'paused')
                and rn.status = 'pending' and rn.stage_state in ('armed', 'activated')) as changing
      from node_components c
      join nodes n on n.id = c.node_id
      left join node_config_state s on s.node_id = c.node_id and s.binary_name = c.binary_name
     where n.state not in ('terminating', 'terminated', 'failed')
       and (c.other_instances <> '{}' or c.running_checksum <> c.installed_checksum
            or s.rolled_out_checksum <> coalesce(c.running_checksum, c.installed_checksum))`.execute(db);
  return rows;
}

async function openKeys(db: Db): Promise<Set<string>> {
  const rows = await db
    .selectFrom('incidents')
    .select('dedupe_key')
    .where('status', '<>', 'resolved')
    .where('category', 'in', ['duplicate_instance', 'version_drift'])
    .execute();
  return new Set(rows.map(({ dedupe_key }) => dedupe_key));
}

/** A person has resolved this very drift since the version was last recorded, so it is not reported again. */
async function wasAccepted(db: Db, { dedupeKey }: NewIncident, { nodeId, versionSetAt }: Suspect): Promise<boolean> {
  const found = await db
    .selectFrom('incidents')
    .select('id')
    .where('node_id', '=', nodeId)
    .where('dedupe_key', '=', dedupeKey)
    .where('resolved_by', '<>', ACTOR)
    .where('resolved_at', '>', versionSetAt ?? new Date(0))
    .executeTakeFirst();
  return found !== undefined;
}

function duplicateIncident({ nodeId, node, binary, otherInstances }: Suspect): NewIncident[] {
  if (otherInstances.length === 0) return [];
  const why = reason('duplicate_instance', { others: otherInstances.join(', ') });
  return [
    {
      category: 'duplicate_instance',
      severity: 'critical',
      nodeId,
      rolloutId: null,
      dedupeKey: `duplicate_instance:${nodeId}:${binary}`,
      summary: `${node} (${binary}): ${messageOf(why)} Stop one of them now: a validator that runs twice can double sign.`,
      reason: why,
      actor: ACTOR,
    },
  ];
}

function driftIncident(suspect: Suspect): NewIncident[] {
  const kind = driftOf(suspect);
  if (kind === null) return [];
  const { nodeId, node, binary, rolledOut, running, installed } = suspect;
  const why = reason('version_drift', { node, binary, what: DRIFT_TEXTS[kind] });
  return [
    {
      category: 'version_drift',
      severity: 'warning',
      nodeId,
      rolloutId: null,
      dedupeKey: `version_drift:${nodeId}:${binary}:${kind}:${kind === 'file_differs' ? installed : (running ?? installed)}`,
      summary: `${messageOf(why)} Find out what changed it, then roll the version out again or resolve this incident to accept it.`,
      reason: why,
      actor: ACTOR,
      details: { rolled_out_checksum: rolledOut, running_checksum: running, installed_checksum: installed },
    },
  ];
}
