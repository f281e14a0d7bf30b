import { sql } from 'kysely';

/** Case-insensitive substring match on a column such as `n.name`. `%` and `_` are not wildcards. */
export function containsText(column: string, part: string) {
  return sql<boolean>`position(lower(${part}) in lower(${sql.ref(column)})) > 0`;
}
