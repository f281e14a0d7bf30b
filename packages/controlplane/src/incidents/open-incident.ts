import type { INCIDENT_CATEGORIES } from '@hoodcloud/contracts/http/incidents';
import type { Reason, ReasonSeverity } from '@hoodcloud/domain/reasons/reasons';
import { type Db, json } from '../db/database.ts';
import { appendEvent } from '../events/append-event.ts';

export interface NewIncident {
  readonly category: (typeof INCIDENT_CATEGORIES)[number];
  readonly severity: ReasonSeverity;
  readonly nodeId?: string | null;
  readonly rolloutId?: string | null;
  /** For an incident without a node or rollout, so that channels that filter by chain receive it. */
  readonly chain?: string;
  /** Allows one open incident per cause. Either the attempt ID, or `<category>:<node>` if there is no attempt. */
  readonly dedupeKey: string;
  /** One sentence: what happened and what the operator should do. */
  readonly summary: string;
  /** The manifest's recovery plan, shown with the incident (spec "Post-rollback crash loop"). */
  readonly recoveryPlan?: string | null;
  readonly reason: Reason;
  readonly actor: string;
  readonly details?: Readonly<Record<string, unknown>>;
}

/**
 * Opens an incident unless one of the same cause is open already, and appends the event, in the caller's transaction.
 * @returns the id of the incident that is open for this cause now
 */
export async function openIncident(db: Db, incident: NewIncident): Promise<string> {
  const opened = await db
    .insertInto('incidents')
    .values({
      category: incident.category,
      severity: incident.severity,
      node_id: incident.nodeId ?? null,
      rollout_id: incident.rolloutId ?? null,
      chain_profile_id: incident.chain ?? null,
      dedupe_key: incident.dedupeKey,
      summary: incident.summary,
      recovery_plan: incident.recoveryPlan ?? null,
      details: json(incident.details ?? {}),
    })
    .onConflict((conflict) => conflict.column('dedupe_key').where('status', '<>', 'resolved').doNothing())
    .returning('id')
    .executeTakeFirst();
  if (!opened) return idOfOpen(db, incident.dedupeKey);
  await appendEvent(db, {
    kind: 'incident_opened',
    subjectType: 'incident',
    subjectId: opened.id,
    rolloutId: incident.rolloutId ?? null,
    nodeId: incident.nodeId ?? null,
    reason: incident.reason,
    severity: incident.severity,
    actor: incident.actor,
    data: {
      category: incident.category,
      summary: incident.summary,
      chain_profile_id: incident.chain,
      ...chainsIn(incident.details),
    },
  });
  return opened.id;
}

/** An incident of several chains lists them in its details, so that the channels of each receive its events. */
export function chainsIn(details: unknown = {}): { chain_profile_ids?: string[] } {
  const { chain_profile_ids } = details as { chain_profile_ids?: string[] };
  return chain_profile_ids ? { chain_profile_ids } : {};
}

/** Updates the text of an incident whose cause has changed while it was open. */
export async function restateIncident(
  db: Db,
  id: string,
  text: Pick<NewIncident, 'summary' | 'details'>,
): Promise<void> {
  const values = { summary: text.summary, details: json(text.details ?? {}) };
  await db.updateTable('incidents').set(values).where('id', '=', id).execute();
}

async function idOfOpen(db: Db, dedupeKey: string): Promise<string> {
  const { id } = await db
    .selectFrom('incidents')
    .select('id')
    .where('dedupe_key', '=', dedupeKey)
    .where('status', '<>', 'resolved')
    .executeTakeFirstOrThrow();
  return id;
}
