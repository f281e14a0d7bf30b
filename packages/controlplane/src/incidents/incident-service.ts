import type { EventData } from '@hoodcloud/contracts/events/event-data';
import { type Selectable, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { IncidentsTable } from '../db/generated/tables.ts';
import { appendEvent } from '../events/append-event.ts';
import { chainsIn } from './open-incident.ts';

type IncidentRow = Selectable<IncidentsTable>;

/** A request to acknowledge or resolve an incident. */
export interface IncidentRequest {
  readonly id: string;
  readonly actor: string;
  readonly reason?: string | undefined;
}

/** Why the control plane resolves an incident by itself. */
type Resolution = Pick<EventData['incident_resolved'], 'why' | 'replaced_by'>;

/**
 * Records that an operator has seen the incident. Idempotent.
 * @returns whether this call acknowledged it
 */
export async function acknowledgeIncident(db: Db, { id, actor, reason }: IncidentRequest): Promise<boolean> {
  const row = await db
    .updateTable('incidents')
    .set({ status: 'acknowledged', acknowledged_at: new Date(), acknowledged_by: actor })
    .where('id', '=', id)
    .where('status', '=', 'open')
    .returningAll()
    .executeTakeFirst();
  if (!row) return false;
  await appendChange(db, 'incident_acknowledged', row, actor, { reason: reason ?? null });
  return true;
}

/**
 * Resolves the incident, after which the same cause can open a new one. Idempotent.
 * @returns whether this call resolved it
 */
export async function resolveIncident(db: Db, order: IncidentRequest, resolution: Resolution = {}): Promise<boolean> {
  const row = await db
    .updateTable('incidents')
    .set({ status: 'resolved', resolved_at: new Date(), resolved_by: order.actor })
    .where('id', '=', order.id)
    .where('status', '<>', 'resolved')
    .returningAll()
    .executeTakeFirst();
  if (!row) return false;
  await appendChange(db, 'incident_resolved', row, order.actor, { reason: order.reason ?? null, ...resolution });
  return true;
}

/** Resolves the incident that is open for a cause, if there is one. */
export async function resolveIncidentOf(db: Db, dedupeKey: string, order: Omit<IncidentRequest, 'id'>): Promise<void> {
  const open = await db
    .selectFrom('incidents')
    .select('id')
    .where('dedupe_key', '=', dedupeKey)
    .where('status', '<>', 'resolved')
    .executeTakeFirst();
  if (open) await resolveIncident(db, { ...order, id: open.id });
}

/** Resolves a node's incidents of one category. */
export async function resolveNodeIncidents(
  tx: Db,
  nodeId: string,
  category: IncidentRow['category'] | 'all',
  { actor, why }: { readonly actor: string; readonly why: string },
): Promise<void> {
  const rows = await tx
    .updateTable('incidents')
    .set({ status: 'resolved', resolved_at: sql<Date>`now()`, resolved_by: actor })
    .where('node_id', '=', nodeId)
    .where((eb) => (category === 'all' ? eb.lit(true) : eb('category', '=', category)))
    .where('status', '<>', 'resolved')
    .returningAll()
    .execute();
  for (const row of rows) await appendChange(tx, 'incident_resolved', row, actor, { why });
}

async function appendChange(
  db: Db,
  kind: 'incident_acknowledged' | 'incident_resolved',
  row: IncidentRow,
  actor: string,
  cause: EventData['incident_resolved'],
): Promise<void> {
  const { id: subjectId, node_id: nodeId, rollout_id: rolloutId, category, summary, severity } = row;
  const chain_profile_id = row.chain_profile_id ?? undefined;
  const data = { ...cause, ...chainsIn(row.details), chain_profile_id, category, summary, incident_severity: severity };
  await appendEvent(db, { kind, subjectType: 'incident', subjectId, nodeId, rolloutId, actor, data });
}
