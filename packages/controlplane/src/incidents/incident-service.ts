import { type Selectable, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { IncidentsTable } from '../db/generated/tables.ts';
import { appendEvent } from '../events/append-event.ts';

/** A request to acknowledge or resolve an incident. */
export interface IncidentRequest {
  readonly id: string;
  readonly actor: string;
  readonly reason?: string | undefined;
}

/**
 * Records that an operator has seen the incident. Idempotent.
 * @returns whether this call acknowledged it
 */
export async function acknowledgeIncident(db: Db, order: IncidentRequest): Promise<boolean> {
  const row = await db
    .updateTable('incidents')
    .set({ status: 'acknowledged', acknowledged_at: new Date(), acknowledged_by: order.actor })
    .where('id', '=', order.id)
    .where('status', '=', 'open')
    .returning(['node_id', 'rollout_id'])
    .executeTakeFirst();
  if (!row) return false;
  await appendChange(db, 'incident_acknowledged', row, order);
  return true;
}

/**
 * Resolves the incident, after which the same cause can open a new one. Idempotent.
 * @returns whether this call resolved it
 */
export async function resolveIncident(db: Db, order: IncidentRequest): Promise<boolean> {
  const row = await db
    .updateTable('incidents')
    .set({ status: 'resolved', resolved_at: new Date(), resolved_by: order.actor })
    .where('id', '=', order.id)
    .where('status', '<>', 'resolved')
    .returning(['node_id', 'rollout_id'])
    .executeTakeFirst();
  if (!row) return false;
  await appendChange(db, 'incident_resolved', row, order);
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

async function appendChange(
  db: Db,
  kind: 'incident_acknowledged' | 'incident_resolved',
  row: { node_id: string | null; rollout_id: string | null },
  { id, actor, reason }: IncidentRequest,
): Promise<void> {
  const { node_id: nodeId, rollout_id: rolloutId } = row;
  const data = { reason: reason ?? null };
  await appendEvent(db, { kind, subjectType: 'incident', subjectId: id, nodeId, rolloutId, actor, data });
}

/** Resolves a node's incidents of one category. The caller appends the events. */
export function resolveNodeIncidents(
  tx: Db,
  nodeId: string,
  category: Selectable<IncidentsTable>['category'] | 'all',
  actor: string,
): Promise<{ id: string }[]> {
  return tx
    .updateTable('incidents')
    .set({ status: 'resolved', resolved_at: sql<Date>`now()`, resolved_by: actor })
    .where('node_id', '=', nodeId)
    .where((eb) => (category === 'all' ? eb.lit(true) : eb('category', '=', category)))
    .where('status', '<>', 'resolved')
    .returning('id')
    .execute();
}
