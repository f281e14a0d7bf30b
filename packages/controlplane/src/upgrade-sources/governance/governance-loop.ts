import { endGovernancePoll, GOVERNANCE_REPORT_CHANNEL, readAskedNodes } from '../../commands/governance-queries.ts';
import type { Database } from '../../db/database.ts';
import type { Reconciler, Services } from '../../feature/feature.ts';
import { disagreementsAbout } from '../../incidents/disagreements.ts';
import type { ChainFiles } from '../../manifests/chain-files.ts';
import { forgetSource } from '../../upcoming/store/source-status.ts';
import { readProfiles } from '../polling/source-loop.ts';
import { type WatchedChain, watchedChain } from './candidate-nodes.ts';
import { advancePoll } from './governance-poll.ts';
import { nodeAnswer } from './node-answer.ts';

/** The longest delay before a new chain or a lost agent is noticed. */
const INTERVAL_MS = 5_000;

/**
 * Reads the governance of every watched chain through its own nodes. A poll's progress is in the database, so another
 * leader continues it, and no chain waits for another chain's node.
 */
export function governanceLoop({ db, log }: Services, chains: ChainFiles, send: typeof fetch): Reconciler {
  let intervalMs = INTERVAL_MS;
  return {
    name: 'governance',
    get intervalMs() {
      return intervalMs;
    },
    wokenBy: GOVERNANCE_REPORT_CHANNEL,
    restMs: 100,
    run: async (now) => {
      const [asked, polls] = await Promise.all([readAskedNodes(db), lastPolls(db)]);
      intervalMs = INTERVAL_MS;
      for (const [chain, profile] of await readProfiles(chains)) {
        if (profile === null) continue;
        const watched = watchedChain(profile);
        const last = polls.get(chain);
        const answers = asked.filter((one) => one.chain === chain).map((one) => nodeAnswer(one, now.getTime()));
        if (watched === null) {
          if (last !== undefined || answers.length > 0) await switchOff(db, chain);
          continue;
        }
        intervalMs = Math.min(intervalMs, watched.poll_seconds * 1000);
        const isDue = answers.length > 0 || last === undefined || dueAt(last, watched) <= now.getTime();
        if (!isDue || !answers.every((answer) => answer !== null)) continue;
        await advancePoll({ db, fetch: send, watched, now }, answers).catch((error: unknown) =>
          log.error({ err: error, chain }, 'a governance poll failed; retrying'),
        );
      }
      return 0;
    },
  };
}

interface LastPoll {
  readonly last_attempt_at: Date;
  readonly next_poll_at: Date | null;
}

async function lastPolls(db: Database): Promise<Map<string, LastPoll>> {
  const rows = await db
    .selectFrom('upgrade_sources')
    .select(['chain_profile_id', 'last_attempt_at', 'next_poll_at'])
    .where('source', '=', 'governance')
    .execute();
  return new Map(rows.map((row) => [row.chain_profile_id, row]));
}

/** A shorter interval in the profile applies at once. */
function dueAt({ last_attempt_at, next_poll_at }: LastPoll, { poll_seconds }: WatchedChain): number {
  return Math.min(next_poll_at?.getTime() ?? 0, last_attempt_at.getTime() + poll_seconds * 1000);
}

function switchOff(db: Database, chain: string): Promise<void> {
  return db.transaction().execute(async (tx) => {
    await endGovernancePoll(tx, chain);
    await disagreementsAbout(`plan:${chain}`).update(tx, [], new Date());
    await forgetSource(tx, { chain, source: 'governance' });
  });
}
