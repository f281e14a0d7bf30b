import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import type { ChainReaders } from '../manifests/chain-files.ts';
import { ConfigFileNotFoundError } from '../manifests/config-dir.ts';
import { closeCalendar, refreshCalendar } from './refresh-calendar.ts';
import { CALENDAR_INPUT_CHANNEL } from './store/calendar-lock.ts';

/** How often a chain with open upgrades is evaluated although nothing is about to happen. Its nodes may change. */
const QUIET_MS = 30_000;
/** How long a chain is evaluated again after a change, because this process may not have loaded its new files yet. */
const SETTLE_MS = 3000;

interface ChainActivity {
  readonly chain: string;
  /** Changes with the chain's announcements, accepted hashes, rollouts, files and nodes' forks, and its first height. */
  readonly stamp: string;
  readonly open: boolean;
  /** An upgrade is close or is being rolled out. */
  readonly busy: boolean;
}

/** Keeps every chain's calendar current. A chain where nothing happens costs no query of its own. */
export function calendarLoop({ db, log }: Services, files: ChainReaders): Reconciler {
  const last = new Map<string, { readonly stamp: string; readonly since: number; readonly at: number }>();
  const refresh = async (chain: string, activity: ChainActivity | undefined, now: Date): Promise<void> => {
    const { stamp = '', open = false, busy = false } = activity ?? {};
    const at = now.getTime();
    const before = last.get(chain)?.stamp === stamp ? last.get(chain) : undefined;
    const isSettled = before !== undefined && before.at - before.since >= SETTLE_MS;
    if (isSettled && !busy && !(open && at - before.at >= QUIET_MS)) return;
    last.set(chain, { stamp, since: before?.since ?? at, at });
    await db.transaction().execute((tx) => refreshCalendar(tx, files, chain, { now }));
  };
  return {
    name: 'upgrade-calendar',
    intervalMs: 2000,
    wokenBy: CALENDAR_INPUT_CHANNEL,
    restMs: 200,
    run: async (now) => {
      const chains = await files.chains.chains();
      const activities = new Map((await loadActivity(db)).map((activity) => [activity.chain, activity]));
      for (const chain of chains) {
        await refresh(chain, activities.get(chain), now).catch((error: unknown) => {
          // A chain without a valid profile stays as it is until its files change; the rest is tried again.
          if (!(error instanceof FileFormatError || error instanceof ConfigFileNotFoundError)) last.delete(chain);
          log.warn({ err: error, chain }, 'could not update the upcoming upgrades of a chain');
        });
      }
      for (const { chain, open } of activities.values()) {
        if (!open || chains.includes(chain)) continue;
        last.delete(chain);
        await db.transaction().execute((tx) => closeCalendar(tx, chain, now));
      }
      return 0;
    },
  };
}

/** Each write gives a row a new `xmin`, so their sum notices commits in any order, which a timestamp would not. */
async function loadActivity(db: Db): Promise<ChainActivity[]> {
  const { rows } = await sql<ChainActivity>`
    select chain, sum(stamp)::text as stamp, bool_or(open) as open, bool_or(busy) and bool_or(open) as busy from (
      select chain_profile_id as chain, xmin::text::bigint as stamp, false as open, false as busy from upgrade_announcements
      union all select chain_profile_id, xmin::text::bigint, false, false from accepted_hashes
      union all select chain_profile_id, hashtext(id::text || status), false, ended_at is null from rollouts
                 where ended_at is null or ended_at > now() - interval '1 hour'
      union all select chain_profile_id, 1, false, false from chain_heights
      union all select chain_profile_id, revision, false, false from chain_snapshots
      union all select n.chain_profile_id, jsonb_hash(c.fork_schedule), false, false
                  from node_components c join nodes n on n.id = c.node_id where c.fork_schedule is not null
      union all select u.chain_profile_id, 0, true,
                       u.state <> 'missed' and coalesce((u.details->>'height')::bigint - h.best_height < 100, false)
                  from upcoming_upgrades u left join chain_heights h using (chain_profile_id)
                 where u.state not in ('done', 'cancelled')
    ) parts group by chain`.execute(db);
  return rows;
}
