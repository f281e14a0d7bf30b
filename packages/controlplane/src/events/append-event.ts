import type { EventKind, SubjectType } from '@hoodcloud/contracts/common/event-kinds';
import type { EventData } from '@hoodcloud/contracts/events/event-data';
import { type Reason, type ReasonSeverity, severityOf } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import { type Db, json } from '../db/database.ts';

export interface NewEvent<Kind extends EventKind> {
  readonly kind: Kind;
  readonly subjectType: SubjectType;
  readonly subjectId: string;
  readonly rolloutId?: string | null;
  readonly nodeId?: string | null;
  readonly reason?: Reason | null;
  /** Defaults to the severity of the reason, or `info`. */
  readonly severity?: ReasonSeverity;
  /** Who did it: `user:<id>`, `key:<name>`, or `system:<part>`. */
  readonly actor: string;
  /** Must match the schema of the event kind. */
  readonly data?: Readonly<EventData[Kind]>;
}

/** Appends to the history in the caller's transaction, so that a change and its event are stored together. */
export async function appendEvent<Kind extends EventKind>(db: Db, event: NewEvent<Kind>): Promise<void> {
  await appendEvents(db, [event]);
}

/** Appends events in order, in one statement. */
export async function appendEvents<Kind extends EventKind>(db: Db, events: readonly NewEvent<Kind>[]): Promise<void> {
  if (events.length === 0) return;
  const columns = sql`kind, subject_type, subject_id, rollout_id, node_id, reason, reason_params, severity, actor, data`;
  await sql`
    insert into events (${columns})
    select ${columns} from jsonb_populate_recordset(null::events, ${json(events.map(rowOf))})
      with ordinality order by ordinality`.execute(db);
}

function rowOf<Kind extends EventKind>(event: NewEvent<Kind>) {
  return {
    kind: event.kind,
    subject_type: event.subjectType,
    subject_id: event.subjectId,
    rollout_id: event.rolloutId ?? null,
    node_id: event.nodeId ?? null,
    reason: event.reason?.code ?? null,
    reason_params: event.reason?.params ?? {},
    severity: event.severity ?? (event.reason ? severityOf(event.reason) : 'info'),
    actor: event.actor,
    data: event.data ?? {},
  };
}

type Subject = Pick<NewEvent<EventKind>, 'subjectType' | 'subjectId' | 'nodeId' | 'rolloutId'>;

export function nodeSubject(nodeId: string, rolloutId: string | null = null): Subject {
  return { subjectType: 'node', subjectId: nodeId, nodeId, rolloutId };
}

export function rolloutSubject(rolloutId: string): Subject {
  return { subjectType: 'rollout', subjectId: rolloutId, rolloutId };
}
