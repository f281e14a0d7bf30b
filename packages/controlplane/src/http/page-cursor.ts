import type { Page, PageQuery } from '@hoodcloud/contracts/common/fields';
import { type SelectQueryBuilder, sql } from 'kysely';
import { ProblemError } from './problem-error.ts';

/** Where a page ended: values of the columns that the list is ordered by. */
export type CursorValues = readonly (string | number)[];

/** Encodes the opaque cursor that a client sends to get the next page. */
export function encodeCursor(values: CursorValues): string {
  return Buffer.from(JSON.stringify(values)).toString('base64url');
}

/** The type of a cursor value. Checked here, so that a forged cursor does not cause a database error. */
export type CursorKind = 'text' | 'uuid' | 'time' | 'number';

const FITS: Readonly<Record<CursorKind, (value: unknown) => boolean>> = {
  text: (value) => typeof value === 'string' && !value.includes('\u0000'),
  uuid: (value) => typeof value === 'string' && /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(value),
  time: (value) =>
    typeof value === 'string' && /^\d{4}-\d\d-\d\d[ T][\d:.]{8,15}(Z|[+-]\d\d(:?\d\d)?)$/.test(value) && isTime(value),
  number: (value) => Number.isSafeInteger(value),
};

/** Postgres omits the minutes of a UTC offset. */
function isTime(text: string): boolean {
  return !Number.isNaN(Date.parse(text.replace(/([+-]\d\d)$/, '$1:00')));
}

/**
 * Decodes a cursor from `encodeCursor`.
 * @param kinds the expected types of its values
 * @throws ProblemError 400 when the cursor is invalid
 */
export function decodeCursor(cursor: string, kinds: readonly CursorKind[]): CursorValues {
  let values: unknown;
  try {
    values = JSON.parse(Buffer.from(cursor, 'base64url').toString('utf8'));
  } catch (cause) {
    throw badCursor(cause);
  }
  const fits =
    Array.isArray(values) && values.length === kinds.length && kinds.every((kind, at) => FITS[kind](values[at]));
  if (!fits) throw badCursor(values);
  return values as CursorValues;
}

function badCursor(cause: unknown): ProblemError {
  const errors = [{ field: 'querystring.cursor', code: 'invalid', message: 'use next_cursor from the previous page' }];
  return new ProblemError(400, 'invalid_cursor', 'The cursor is not valid for this list.', { errors, cause });
}

/** Builds a page from a query for `limit + 1` rows. The extra row shows whether there is a next page. */
export function toPage<Row, Item>(
  rows: readonly Row[],
  limit: number,
  toItem: (row: Row) => Item,
  cursorOf: (row: Row) => CursorValues,
): Page<Item> {
  const shown = rows.slice(0, limit);
  const last = shown.at(-1);
  const more = rows.length > limit && last !== undefined;
  return { items: shown.map(toItem), next_cursor: more ? encodeCursor(cursorOf(last)) : null };
}

/**
 * Reads one page of a query, newest first.
 * @param table the name or alias of the table whose `created_at` and `id` give the order
 * @param ties the order by `id` of rows that were created together
 * @throws like `decodeCursor`
 */
export async function newestFirst<Schema, From extends keyof Schema, Row extends { id: string }, Item>(
  select: SelectQueryBuilder<Schema, From, Row>,
  table: From & string,
  { cursor, limit }: PageQuery,
  toItem: (row: Row) => Item,
  ties: 'asc' | 'desc' = 'desc',
): Promise<Page<Item>> {
  const [at, id] = [sql.ref(`${table}.created_at`), sql.ref(`${table}.id`)];
  // As text, because a Date would lose the microseconds.
  let page = select.select(sql`${at}::text`.as('cursor_at'));
  if (cursor) {
    const [lastAt, lastId] = decodeCursor(cursor, ['time', 'uuid']);
    const follows = ties === 'asc' ? sql`${id} > ${lastId}` : sql`${id} < ${lastId}`;
    page = page.where(sql<boolean>`${at} <= ${lastAt} and (${at} < ${lastAt} or ${follows})`);
  }
  page = page.orderBy(at, 'desc').orderBy(id, ties);
  const rows = (await page.limit(limit + 1).execute()) as unknown as (Row & { cursor_at: string })[];
  return toPage(rows, limit, toItem, (row) => [row.cursor_at, row.id]);
}
