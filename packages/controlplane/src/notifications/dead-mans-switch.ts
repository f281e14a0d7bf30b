import { networkErrorText } from '@hoodcloud/domain/network/network-error';
import { type PagingFacts, whyCannotPage } from '@hoodcloud/domain/paging/paging';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { guardedFetch } from '../network/guarded-fetch.ts';
import { silenceCountsFrom } from '../nodes/liveness.ts';
import { loadPagingChannels } from './channel-coverage.ts';

const PING_MS = 60_000;
const RECHECK_MS = 5000;
const TIMEOUT_MS = 10_000;

/**
 * Requests a URL once a minute for as long as the control plane could page, so that the service behind it raises the
 * alarm when it cannot.
 * @param watched the loops that a page depends on, whichever instance leads them
 */
export function deadMansSwitch({ db, log }: Services, url: string, watched: readonly Reconciler[]): Reconciler {
  let obstacle: string | null = null;
  return {
    name: 'dead-mans-switch',
    get intervalMs() {
      return obstacle === null ? PING_MS : RECHECK_MS;
    },
    run: async (now) => {
      const before = obstacle;
      obstacle = whyCannotPage(await loadFacts(db, watched, now));
      if (obstacle === null) {
        await ping(url);
        if (before !== null) log.info({}, "the dead man's switch is being pinged");
      } else if (obstacle !== before) log.warn({}, `the dead man's switch is not pinged: ${obstacle}`);
      return 0;
    },
  };
}

async function loadFacts(db: Db, watched: readonly Reconciler[], now: Date): Promise<PagingFacts> {
  const leases = await db
    .selectFrom('leader_leases')
    .select(['name', sql<number | null>`date_part('epoch', now() - succeeded_at) * 1000`.as('ms')])
    .execute();
  const chains = await db
    .selectFrom('nodes')
    .select('chain_profile_id')
    .distinct()
    .where('removed_at', 'is', null)
    .execute();
  return {
    chains: chains.map(({ chain_profile_id }) => chain_profile_id),
    channels: await loadPagingChannels(db),
    loops: watched.map(({ name, intervalMs }) => ({
      name,
      intervalMs,
      sinceSuccessMs: leases.find((lease) => lease.name === name)?.ms ?? null,
    })),
    hearsAgents: (await silenceCountsFrom(db, now)) <= now.getTime(),
  };
}

/** Whoever knows the URL can hide an outage, so no error repeats it. */
async function ping(url: string): Promise<void> {
  const get = guardedFetch([new URL(url).origin]);
  const answer = await get(url, { signal: AbortSignal.timeout(TIMEOUT_MS) }).catch((cause: unknown) => {
    throw new Error(`the dead man's switch was not reached: ${networkErrorText(cause)}`);
  });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`the dead man's switch answered ${answer.status}`);
  // Healthchecks.io answers 200 even for a check that does not exist.
  if (text.startsWith('OK (not found)')) throw new Error("the dead man's switch does not know this check");
}
