import { namesText } from '@hoodcloud/contracts/http/plan-text';
import { coverageOf, type PagingChannel } from '@hoodcloud/domain/paging/paging';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { pages } from './channel-filter.ts';
import { cursorOf, rulesOf } from './channel-store.ts';

const ADVICE = {
  no_channel: 'No notification channel receives them. Add one: hoodctl notification add NAME TYPE',
  failing: 'Every channel that receives them is failing or behind. See: hoodctl notification list',
} as const;

export async function loadPagingChannels(db: Db): Promise<PagingChannel[]> {
  const rows = await db
    .selectFrom('notification_channels')
    .select(['name', 'type', 'filter', 'failing_since'])
    .select(
      sql<number | null>`(
        select date_part('epoch', now() - occurred_at) * 1000 from events
         where published_seq > (select last_seq from event_cursors where consumer = ${cursorOf('')} || name)
         order by published_seq limit 1)`.as('lagMs'),
    )
    .where('configured', '=', true)
    .execute();
  return rows
    .filter((row) => pages(rulesOf(row)))
    .map((row) => ({
      chains: rulesOf(row).chains ?? null,
      isFailing: row.failing_since !== null,
      lagMs: row.lagMs ?? 0,
    }));
}

/** Those of the chains whose critical incidents would reach nobody, grouped by cause. */
export async function coverageGaps(db: Db, all: readonly string[]): Promise<{ chains: string[]; message: string }[]> {
  const channels = await loadPagingChannels(db);
  return Object.entries(ADVICE).flatMap(([cause, advice]) => {
    const chains = all.filter((chain) => coverageOf(channels, chain) === cause);
    if (chains.length === 0) return [];
    return { chains, message: `Nobody is notified of incidents on ${namesText(chains, 3)}. ${advice}` };
  });
}
