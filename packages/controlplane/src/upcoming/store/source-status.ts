import type { UpgradeSource } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { type Selectable, sql } from 'kysely';
import { type Db, json } from '../../db/database.ts';
import type { UpgradeSourcesTable } from '../../db/generated/tables.ts';
import { storableText } from '../../db/storable-json.ts';
import type { SourceId } from './announcements.ts';
import { wakeCalendar } from './calendar-lock.ts';

export type SourceRow = Selectable<UpgradeSourcesTable>;

export interface SourcePoll extends SourceId {
  readonly at: Date;
  /** Why the poll failed, for the operator; null if it succeeded. */
  readonly error: string | null;
  /** What is doubtful about its result. */
  readonly warning?: string | null;
  readonly nextPollAt?: Date | null;
  /** Any JSON that the next poll needs. If omitted, the stored one is kept. */
  readonly cursor?: unknown;
}

/** Records a source's success or failure. */
export async function recordSourcePoll(db: Db, poll: SourcePoll): Promise<void> {
  const { chain, source, component = '', at, error, nextPollAt = null, cursor } = poll;
  const row = {
    last_attempt_at: at,
    next_poll_at: nextPollAt,
    warning: poll.warning ? storableText(poll.warning, 1000) : null,
    ...(cursor === undefined ? {} : { cursor: json(cursor) }),
    ...(error === null
      ? { last_success_at: at, error, failing_since: null, failures: 0 }
      : { error: storableText(error, 1000), failing_since: at, failures: 1 }),
  };
  const again = {
    failing_since: sql<Date>`coalesce(upgrade_sources.failing_since, excluded.failing_since)`,
    failures: sql<number>`upgrade_sources.failures + 1`,
  };
  await db
    .insertInto('upgrade_sources')
    .values({ chain_profile_id: chain, source, component, ...row })
    .onConflict((conflict) =>
      conflict
        .columns(['chain_profile_id', 'source', 'component'])
        .doUpdateSet(error === null ? row : { ...row, ...again }),
    )
    .execute();
}

/** The sources that have been polled, of one kind or of all. */
export function readSourceRows(db: Db, source?: UpgradeSource): Promise<SourceRow[]> {
  const query = db.selectFrom('upgrade_sources').selectAll();
  return (source === undefined ? query : query.where('source', '=', source))
    .orderBy('chain_profile_id')
    .orderBy('source')
    .orderBy('component')
    .execute();
}

/** Removes the status and the announcements of a source that was switched off. */
export async function forgetSource(tx: Db, { chain, source, component = '' }: SourceId): Promise<void> {
  const id = { chain_profile_id: chain, source, component };
  await tx
    .deleteFrom('upgrade_sources')
    .where((where) => where.and(id))
    .execute();
  await tx
    .deleteFrom('upgrade_announcements')
    .where((where) => where.and(id))
    .execute();
  await wakeCalendar(tx);
}
