import { reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Database, Db } from '../../db/database.ts';
import type { Reconciler } from '../../feature/feature.ts';
import { type Finding, LastingIncidents } from '../../incidents/lasting-incidents.ts';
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
  const incidents = new LastingIncidents({
    actor: ACTOR,
    categories: ['stop_timed_out'],
    whenOver: 'the node has stopped',
  });
  const findings = (await overdueStops(db)).map(findingOf);
  const answered = await incidentsOfAnsweredCommands(db);
  return incidents.update(db, findings, new Date(), { staysOpen: ({ id }) => !answered.includes(id) });
}

/** An expired command does not show whether the node stopped, so its incident stays open until a result arrives. */
async function incidentsOfAnsweredCommands(db: Db): Promise<string[]> {
  const { rows } = await sql<{ id: string }>`
    select i.id from incidents i join agent_commands c on c.id = (i.details ->> 'command_id')::uuid
     where i.category = 'stop_timed_out' and i.status <> 'resolved'
       and (c.ended_at is null or c.outcome is not null or c.late_result is not null)`.execute(db);
  return rows.map(({ id }) => id);
}

function findingOf({ nodeId, nodeName, rolloutId, binaryName, commandId, action }: OverdueStop): Finding {
  return {
    category: 'stop_timed_out',
    severity: 'critical',
    nodeId,
    rolloutId,
    dedupeKey: `stop_timed_out:${commandId}:${action}`,
    summary: `${binaryName} on ${nodeName} has not stopped within its stop timeout. The agent never kills it, and the rollout waits. Read its log on the host: wait if it is still flushing; if it hangs or ignores the stop signal, end the process yourself. The agent then restores the previous version.`,
    reason: reason('stop_timed_out', { node: nodeName }),
    details: { command_id: commandId },
    isAccepted: () => true,
  };
}
