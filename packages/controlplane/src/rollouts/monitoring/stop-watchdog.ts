import { reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Database, Db } from '../../db/database.ts';
import type { Reconciler } from '../../feature/feature.ts';
import { resolveIncident } from '../../incidents/incident-service.ts';
import { openIncident } from '../../incidents/open-incident.ts';
import { type OverdueStop, overdueStops } from '../store/overdue-stops.ts';

const ACTOR = 'system:stop-watchdog';

/** Keeps an incident open for every stop that exceeded its timeout. The agent never kills a node; an operator must. */
export function stopWatchdog(db: Database): Reconciler {
  return {
    name: 'stop-watchdog',
    intervalMs: 2_000,
    run: () => db.transaction().execute((tx) => watchStops(tx)),
  };
}

/** @returns how many incidents were opened or resolved */
export async function watchStops(db: Db): Promise<number> {
  const overdue = await overdueStops(db);
  const unreported = await withoutIncident(db, overdue);
  for (const stop of unreported) await raise(db, stop);
  const ended = await incidentsOfEndedStops(db, overdue.map(keyOf));
  for (const id of ended) await resolveIncident(db, { id, actor: ACTOR, reason: 'the node has stopped' });
  return unreported.length + ended.length;
}

function keyOf({ commandId, action }: OverdueStop): string {
  return `stop_timed_out:${commandId}:${action}`;
}

/** An incident that a person has resolved is not opened again. */
async function withoutIncident(db: Db, stops: readonly OverdueStop[]): Promise<OverdueStop[]> {
  if (stops.length === 0) return [];
  const known = await db
    .selectFrom('incidents')
    .select('dedupe_key')
    .where('dedupe_key', 'in', stops.map(keyOf))
    .execute();
  const keys = new Set(known.map(({ dedupe_key }) => dedupe_key));
  return stops.filter((stop) => !keys.has(keyOf(stop)));
}

/** An expired command does not show whether the node stopped, so its incident stays open until a result arrives. */
async function incidentsOfEndedStops(db: Db, overdueKeys: readonly string[]): Promise<string[]> {
  const { rows } = await sql<{ id: string }>`
    select i.id from incidents i join agent_commands c on c.id = (i.details ->> 'command_id')::uuid
     where i.category = 'stop_timed_out' and i.status <> 'resolved' and i.dedupe_key <> all(${overdueKeys})
       and (c.ended_at is null or c.outcome is not null or c.late_result is not null)`.execute(db);
  return rows.map(({ id }) => id);
}

async function raise(db: Db, stop: OverdueStop): Promise<void> {
  const { nodeId, nodeName, rolloutId, binaryName, commandId } = stop;
  await openIncident(db, {
    category: 'stop_timed_out',
    severity: 'critical',
    nodeId,
    rolloutId,
    dedupeKey: keyOf(stop),
    summary: `${binaryName} on ${nodeName} has not stopped within its stop timeout. The agent never kills it, and the rollout waits. Read its log on the host: wait if it is still flushing; if it hangs or ignores the stop signal, end the process yourself. The agent then restores the previous version.`,
    reason: reason('stop_timed_out', { node: nodeName }),
    actor: ACTOR,
    details: { command_id: commandId },
  });
}
