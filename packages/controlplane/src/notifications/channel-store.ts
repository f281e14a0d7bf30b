import type { ChannelConfig } from '@hoodcloud/contracts/files/notification-channels';
import { sql } from 'kysely';
import { type Database, type Db, json } from '../db/database.ts';
import { moveCursor } from '../events/event-cursor.ts';
import { newestSeq } from '../events/event-read-model.ts';
import type { ChannelFilter } from './channel-filter.ts';

/** What a channel receives, and how fast. It holds no address and no secret. */
export interface ChannelRules extends ChannelFilter, Pick<ChannelConfig, 'name' | 'max_attempts' | 'max_per_minute'> {}

/** The columns that store a channel's rules. Earlier releases read them too, and need the nulls. */
export function columnsOf(rules: ChannelRules) {
  const {
    type,
    events = null,
    chains = null,
    min_severity,
    send_resolved,
    max_attempts,
    max_per_minute = null,
  } = rules;
  return { type, filter: json({ events, chains, min_severity, send_resolved, max_attempts, max_per_minute }) };
}

export function rulesOf({ name, type, filter }: { name: string; type: string; filter: unknown }): ChannelRules {
  const given = Object.entries(filter as object).filter(([, value]) => value !== null);
  return { ...Object.fromEntries(given), name, type } as ChannelRules;
}

/** The name of a channel's event cursor. */
export function cursorOf(channel: string): string {
  return `channel:${channel}`;
}

/**
 * Syncs the stored channels with the notifications file. A new channel receives only future events. A removed channel
 * keeps its cursor and its dead letters. A channel of the file replaces an added one of the same name.
 */
export async function registerChannels(db: Database, configs: readonly ChannelConfig[]): Promise<void> {
  const names = configs.map(({ name }) => name);
  await db.transaction().execute(async (tx) => {
    for (const config of configs) await registerChannel(tx, config);
    await tx
      .updateTable('notification_channels')
      // A reconciler of an earlier release turns off the added channels too.
      .set({ configured: sql`settings is not null` })
      .where('name', '<>', sql<string>`all(${names}::text[])`)
      .execute();
  });
}

async function registerChannel(tx: Db, config: ChannelConfig): Promise<void> {
  const { name } = config;
  const settings = { ...columnsOf(config), configured: true, settings: null };
  const known = await tx.updateTable('notification_channels').set(settings).where('name', '=', name).executeTakeFirst();
  if (known.numUpdatedRows > 0) return;
  await tx
    .insertInto('notification_channels')
    .values({ name, ...settings })
    .execute();
  await moveCursor(tx, cursorOf(name), await newestSeq(tx));
}

export interface ChannelState {
  readonly attempts: number;
  /** Whether the channel is backing off after a failure. */
  readonly resting: boolean;
  /** Messages sent in the current one-minute window. */
  readonly sentInMinute: number;
}

/** Null: the channel is not registered yet. */
export async function readChannelState(db: Db, name: string): Promise<ChannelState | null> {
  const row = await db
    .selectFrom('notification_channels')
    .select([
      'attempts',
      sql<boolean>`next_attempt_at > clock_timestamp()`.as('resting'),
      sql<number>`case when window_started_at > clock_timestamp() - interval '1 minute' then sent_in_window else 0 end`.as(
        'sentInMinute',
      ),
    ])
    .where('name', '=', name)
    .executeTakeFirst();
  return row ?? null;
}

/** Records a successful delivery and clears the failure state. Advances the cursor if `lastSeq` is given. */
export async function noteDelivered(db: Database, name: string, lastSeq: number | null): Promise<void> {
  await db.transaction().execute(async (tx) => {
    if (lastSeq !== null) await moveCursor(tx, cursorOf(name), lastSeq);
    const sameWindow = sql<boolean>`window_started_at > clock_timestamp() - interval '1 minute'`;
    await tx
      .updateTable('notification_channels')
      .set({
        attempts: 0,
        next_attempt_at: sql`clock_timestamp()`,
        failing_since: null,
        last_error: null,
        last_delivered_at: sql`clock_timestamp()`,
        window_started_at: sql`case when ${sameWindow} then window_started_at else clock_timestamp() end`,
        sent_in_window: sql`case when ${sameWindow} then sent_in_window + 1 else 1 end`,
      })
      .where('name', '=', name)
      .execute();
  });
}

/** Records a failed attempt. The same message is retried after `pauseMs`. */
export async function noteFailure(
  db: Db,
  name: string,
  error: string,
  attempts: number,
  pauseMs: number,
): Promise<void> {
  await db
    .updateTable('notification_channels')
    .set({
      attempts,
      last_error: error,
      failing_since: sql`coalesce(failing_since, clock_timestamp())`,
      next_attempt_at: sql`clock_timestamp() + make_interval(secs => ${pauseMs / 1000})`,
    })
    .where('name', '=', name)
    .execute();
}

/** Shows the channel as failing until its next delivery, without using up a try of the message that is next. */
export async function markFailing(db: Db, name: string, error: string): Promise<void> {
  await db
    .updateTable('notification_channels')
    .set({ last_error: error, failing_since: sql`coalesce(failing_since, clock_timestamp())` })
    .where('name', '=', name)
    .execute();
}

/** Stores events as dead letters and advances the cursor past them. */
export async function buryEvents(
  db: Database,
  name: string,
  seqs: readonly number[],
  outcome: { readonly error: string; readonly attempts: number; readonly pauseMs: number },
): Promise<void> {
  await db.transaction().execute(async (tx) => {
    const letter = { channel: name, status: 'dead' as const, attempts: outcome.attempts, last_error: outcome.error };
    await tx
      .insertInto('notification_deliveries')
      .values(seqs.map((event_seq) => ({ ...letter, event_seq, ended_at: new Date() })))
      .execute();
    await moveCursor(tx, cursorOf(name), Math.max(...seqs));
    await noteFailure(tx, name, outcome.error, 0, outcome.pauseMs);
  });
}
