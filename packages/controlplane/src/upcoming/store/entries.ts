import { isDeepStrictEqual } from 'node:util';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import type { StoredEntry } from '@hoodcloud/domain/upcoming/calendar-facts';
import type { AnnouncementStatus } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { type Selectable, sql } from 'kysely';
import { type Db, json } from '../../db/database.ts';
import type { UpcomingUpgradesTable } from '../../db/generated/tables.ts';
import { reasonView } from '../../http/views.ts';
import { wakeCalendar } from './calendar-lock.ts';

export type EntryRow = Selectable<UpcomingUpgradesTable>;

/** The `details` column: the view's computed fields, and what the leading source said. */
export type EntryDetails = Omit<UpcomingUpgradeView, keyof EntryRow | 'current_height' | 'expected_at'> & {
  readonly status: AnnouncementStatus;
};

export type EntryContent = Pick<EntryRow, 'key' | 'members' | 'state' | 'reached_at' | 'dismissed_by'> & {
  readonly details: EntryDetails;
};

export function readEntryRows(db: Db, chain: string): Promise<EntryRow[]> {
  return db.selectFrom('upcoming_upgrades').selectAll().where('chain_profile_id', '=', chain).execute();
}

export function storedEntryOf(row: EntryRow): StoredEntry {
  const { binary_name: binary, plan, version, height, status, cancel_cause: cancelCause } = row.details as EntryDetails;
  const { id, key, members, state, reached_at, dismissed_by: dismissedBy } = row;
  const reachedAt = reached_at?.getTime() ?? null;
  return { id, key, members, state, binary, plan, version, height, status, cancelCause, reachedAt, dismissedBy };
}

/** Stores an entry unless it is unchanged. @returns its ID */
export async function writeEntry(
  tx: Db,
  chain: string,
  before: EntryRow | undefined,
  content: EntryContent,
  now: Date,
): Promise<string> {
  const row = { ...content, details: json(content.details), updated_at: now };
  if (before === undefined) {
    const values = { ...row, chain_profile_id: chain, created_at: now, state_changed_at: now };
    return (await tx.insertInto('upcoming_upgrades').values(values).returning('id').executeTakeFirstOrThrow()).id;
  }
  if (isDeepStrictEqual(before, { ...before, ...content })) return before.id;
  await tx
    .updateTable('upcoming_upgrades')
    .set({
      ...row,
      revision: before.revision + 1,
      ...(before.state === content.state ? {} : { state_changed_at: now }),
    })
    .where('id', '=', before.id)
    .execute();
  return before.id;
}

export async function deleteEntry(tx: Db, id: string): Promise<void> {
  await tx.deleteFrom('upcoming_upgrades').where('id', '=', id).execute();
}

/** @param actor null to take a dismissal back */
export async function markDismissed(tx: Db, id: string, actor: string | null): Promise<void> {
  await tx.updateTable('upcoming_upgrades').set({ dismissed_by: actor }).where('id', '=', id).execute();
}

export async function markAdopted(tx: Db, chain: string, contentHashes: readonly string[]): Promise<void> {
  await tx
    .insertInto('adopted_manifests')
    .values(contentHashes.map((hash) => ({ chain_profile_id: chain, content_hash: hash })))
    .onConflict((conflict) => conflict.doNothing())
    .execute();
}

/** Records why a policy has or has not started an upgrade; null if none covers it. */
export async function noteAutomatic(
  db: Db,
  upcomingId: string,
  note: { readonly policy: string; readonly reason: Reason } | null,
): Promise<void> {
  const automatic = note === null ? sql`null::jsonb` : json({ policy: note.policy, reason: reasonView(note.reason) });
  await db
    .updateTable('upcoming_upgrades')
    .set({ automatic })
    .where('id', '=', upcomingId)
    .where('automatic', 'is distinct from', automatic)
    .execute();
}

/** Records that a rollout was created for an upcoming upgrade, with which it then stays whatever else changes. */
export async function linkRollout(tx: Db, upcomingId: string, rolloutId: string): Promise<void> {
  await tx
    .insertInto('upcoming_rollouts')
    .values({ rollout_id: rolloutId, upcoming_id: upcomingId })
    .onConflict((conflict) => conflict.doNothing())
    .execute();
  await wakeCalendar(tx);
}
