import type { EventKind, SubjectType } from '@hoodcloud/contracts/common/event-kinds';
import type { EventData } from '@hoodcloud/contracts/events/event-data';
import { type Reason, type ReasonSeverity, severityOf } from '@hoodcloud/domain/reasons/reasons';
import type { Db } from '../db/database.ts';
import { json } from '../db/json.ts';

/** Postgres allows 65,535 parameters per statement, and each event uses ten. */
const MOST_PER_STATEMENT = 1_000;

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

/** Appends events in order, using multi-row inserts. */
export async function appendEvents<Kind extends EventKind>(db: Db, events: readonly NewEvent<Kind>[]): Promise<void> {
  for (let start = 0; start < events.length; start += MOST_PER_STATEMENT) {
    const rows = events.slice(start, start + MOST_PER_STATEMENT).map(rowOf);
    await db.insertInto('events').values(rows).execute();
  }
}

function rowOf<Kind extends EventKind>(event: NewEvent<Kind>) {
  return {
    kind: event.kind,
    subject_type: event.subjectType,
    subject_id: event.subjectId,
    rollout_id: event.rolloutId ?? null,
    node_id: event.nodeId ?? null,
    reason: event.reason?.code ?? null,
    reason_params: json(event.reason?.params ?? {}),
    severity: event.severity ?? (event.reason ? severityOf(event.reason) : 'info'),
    actor: event.actor,
    data: json(event.data ?? {}),
  };
}
