import {
  type UpcomingUpgradeView,
  type UpgradeSourceView,
  upcomingUpgradeSchema,
} from '@hoodcloud/contracts/http/upcoming';
import { expectedAt } from '@hoodcloud/domain/health/chain-height';
import { CLOSED_STATES, isClosed, type UpcomingState } from '@hoodcloud/domain/upcoming/upcoming-state';
import type { Db } from '../db/database.ts';
import { notFound } from '../http/problem-error.ts';
import { shownColumns } from '../http/views.ts';
import type { EntryDetails, EntryRow } from './store/entries.ts';
import { readSourceRows } from './store/source-status.ts';

export interface UpcomingFilter {
  readonly id?: string | undefined;
  readonly chain?: string | undefined;
  /** Default: `open`, which is all but `done` and `cancelled`. */
  readonly state?: UpcomingState | 'open' | 'all' | undefined;
}

interface Row extends EntryRow {
  readonly best_height: number | null;
  readonly grew_at: Date | null;
  readonly block_interval_ms: number | null;
}

/** The calendar in one query: the soonest first, then those without a date. */
export async function readUpcoming(db: Db, filter: UpcomingFilter = {}): Promise<UpcomingUpgradeView[]> {
  const { id, chain, state = 'open' } = filter;
  let query = db
    .selectFrom('upcoming_upgrades as u')
    .leftJoin('chain_heights as h', 'h.chain_profile_id', 'u.chain_profile_id')
    .selectAll('u')
    .select(['h.best_height', 'h.grew_at', 'h.block_interval_ms']);
  if (id !== undefined) query = query.where('u.id', '=', id);
  if (chain !== undefined) query = query.where('u.chain_profile_id', '=', chain);
  if (state === 'open') query = query.where('u.state', 'not in', CLOSED_STATES);
  else if (state !== 'all') query = query.where('u.state', '=', state);
  const rows = await query.orderBy('u.chain_profile_id').orderBy('u.key').execute();
  const timeOf = ({ expected_at }: UpcomingUpgradeView): number =>
    expected_at === null ? Number.MAX_SAFE_INTEGER : Date.parse(expected_at);
  return rows.map(viewOf).sort((a, b) => timeOf(a) - timeOf(b));
}

/** One upgrade in any state; null if there is none. */
export async function readUpcomingUpgrade(db: Db, id: string): Promise<UpcomingUpgradeView | null> {
  return (await readUpcoming(db, { id, state: 'all' }))[0] ?? null;
}

/** @throws ProblemError 404 */
export async function requireUpcoming(db: Db, id: string): Promise<UpcomingUpgradeView> {
  const view = await readUpcomingUpgrade(db, id);
  if (view === null) throw notFound('upcoming_upgrade', id);
  return view;
}

/** The status of every source that has been polled. */
export async function readUpgradeSources(db: Db): Promise<UpgradeSourceView[]> {
  return (await readSourceRows(db)).map((row) => ({
    chain_profile_id: row.chain_profile_id,
    source: row.source,
    binary_name: row.component || null,
    status: row.error === null ? 'ok' : 'failing',
    error: row.error,
    ...(row.warning !== null && { warning: row.warning }),
    failing_since: row.failing_since?.toISOString() ?? null,
    last_attempt_at: row.last_attempt_at.toISOString(),
    last_success_at: row.last_success_at?.toISOString() ?? null,
    next_poll_at: row.next_poll_at?.toISOString() ?? null,
  }));
}

function viewOf(row: Row): UpcomingUpgradeView {
  const { status: _status, ...details } = row.details as EntryDetails;
  return {
    ...details,
    ...shownColumns(upcomingUpgradeSchema, row),
    current_height: row.best_height,
    expected_at: estimate(row, details.height) ?? details.due_at,
    automatic: row.automatic as UpcomingUpgradeView['automatic'],
  };
}

/** A height that a proposal names may be further away than a timestamp can express. */
const LATEST_TIME = Date.UTC(9999, 0);

function estimate(row: Row, height: number | null): string | null {
  if (height === null) return null;
  if (row.reached_at !== null) return row.reached_at.toISOString();
  if (isClosed(row.state) && height <= (row.best_height ?? 0)) return null;
  const heightGrewAt = row.grew_at?.getTime() ?? null;
  const at = expectedAt(height, { bestHeight: row.best_height, heightGrewAt, blockIntervalMs: row.block_interval_ms });
  return at === null || at > LATEST_TIME ? null : new Date(at).toISOString();
}
