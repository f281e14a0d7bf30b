import type { ChainProfile } from '@hoodcloud/contracts/files/chain-profile';
import { FileFormatError } from '@hoodcloud/contracts/files/yaml-file';
import { ReleaseError } from '@hoodcloud/contracts/releases/release-error';
import { backoffMs } from '@hoodcloud/domain/network/backoff';
import { keysNeededBy } from '@hoodcloud/domain/release/artifact-kind';
import type { FleetVersions } from '@hoodcloud/domain/release-watch/fleet-versions';
import type { UpgradeAnnouncement, UpgradeSource } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import type { Db } from '../../db/database.ts';
import type { Reconciler, Services } from '../../feature/feature.ts';
import type { ChainFiles } from '../../manifests/chain-files.ts';
import { ConfigFileNotFoundError } from '../../manifests/config-dir.ts';
import { loadFleet } from '../../upcoming/load-calendar-facts.ts';
import { contentOf, readAnnouncements, recordAnnouncements } from '../../upcoming/store/announcements.ts';
import { forgetSource, readSourceRows, recordSourcePoll, type SourceRow } from '../../upcoming/store/source-status.ts';

/** One component of one chain that follows a source. */
export interface Watch {
  readonly chain: string;
  readonly binary: string;
  /** What is read, such as a repository. Watches with the same subject are polled together and share requests. */
  readonly subject: string;
  readonly pollSeconds: number;
}

export interface WatchState {
  readonly fleet: FleetVersions;
  readonly known: readonly UpgradeAnnouncement[];
  readonly cursor: unknown;
}

export interface PollResult {
  /** Those that are left out stay as they are. */
  readonly announcements: readonly UpgradeAnnouncement[];
  readonly cursor?: unknown;
  /** Shows the source as failing. What could be read is stored anyway. */
  readonly failure?: Pick<ReleaseError, 'message' | 'retryAt'> | undefined;
}

export interface PolledSource<Watched extends Watch> {
  readonly source: UpgradeSource;
  watchesOf(chain: string, profile: ChainProfile): Watched[];
  /** Starts one poll of a subject. The result is called for each of its watches, and may throw ReleaseError. */
  open(subject: string): (watch: Watched, state: WatchState) => Promise<PollResult>;
}

const RETRY_MS = 60_000;

/** Polls a source on the internet, one request at a time as GitHub asks. The schedule is in the database. */
export function sourceLoop<Watched extends Watch>(
  services: Services,
  chains: ChainFiles,
  polled: PolledSource<Watched>,
  stopping: AbortSignal,
): Reconciler {
  const { db } = services;
  const { source } = polled;
  return {
    name: `${source}-source`,
    intervalMs: 5_000,
    run: async (now) => {
      const profiles = await readProfiles(chains);
      const watches = [...profiles].flatMap(([chain, profile]) => (profile ? polled.watchesOf(chain, profile) : []));
      const rows = await readSourceRows(db, source);
      const rowOf = ({ chain, binary }: Watch): SourceRow | undefined =>
        rows.find((row) => row.chain_profile_id === chain && row.component === binary);
      const watched = new Set(watches.map(rowOf));
      for (const row of rows) {
        const { chain_profile_id: chain, component } = row;
        if (watched.has(row) || profiles.get(chain) === null) continue;
        await db.transaction().execute((tx) => forgetSource(tx, { chain, source, component }));
      }
      const due = watches.filter((watch) => dueAt(watch, rowOf(watch)) <= now.getTime());
      for (const subject of new Set(due.map((watch) => watch.subject))) {
        const read = polled.open(subject);
        for (const watch of watches.filter((one) => one.subject === subject)) {
          await pollWatch(services, { source, watch, row: rowOf(watch), now, stopping }, (state) => read(watch, state));
        }
      }
      return 0;
    },
  };
}

/** A shorter interval in the profile applies at once, but does not shorten the wait after a rate limit. */
function dueAt({ pollSeconds }: Watch, row: SourceRow | undefined): number {
  if (!row?.next_poll_at) return 0;
  const planned = row.next_poll_at.getTime();
  return row.error === null ? Math.min(planned, row.last_attempt_at.getTime() + pollSeconds * 1000) : planned;
}

interface Poll {
  readonly source: UpgradeSource;
  readonly watch: Watch;
  readonly row: SourceRow | undefined;
  readonly now: Date;
  readonly stopping: AbortSignal;
}

async function pollWatch(
  { db, log }: Services,
  { source, watch, row, now, stopping }: Poll,
  read: (state: WatchState) => Promise<PollResult>,
): Promise<void> {
  const id = { chain: watch.chain, source, component: watch.binary };
  const fleet = await fleetVersions(db, watch);
  const recorded = await readAnnouncements(db, watch.chain, source);
  const known = recorded.filter(({ component }) => component === watch.binary).map(contentOf);
  let result: PollResult = { announcements: [] };
  try {
    if (fleet !== null) result = await read({ fleet, known, cursor: row?.cursor ?? null });
  } catch (error) {
    stopping.throwIfAborted();
    // Whatever one source answers, the other chains are still polled.
    if (!(error instanceof ReleaseError)) log.error({ ...id, err: error }, 'could not poll an upgrade source');
    const unexpected = { message: "An internal error occurred. See the reconciler's log.", retryAt: null };
    result = { announcements: [], failure: error instanceof ReleaseError ? error : unexpected };
  }
  const { announcements, cursor, failure } = result;
  if (failure && !row?.error) log.warn({ ...id, why: failure.message }, 'an upgrade source is failing');
  const capMs = watch.pollSeconds * 1000;
  const waitMs = failure || fleet === null ? backoffMs({ firstMs: RETRY_MS, capMs }, row?.failures ?? 0) : capMs;
  const nextPollAt = new Date(Math.max(now.getTime() + waitMs, failure?.retryAt ?? 0));
  await db.transaction().execute(async (tx) => {
    await recordAnnouncements(tx, { ...id, announcements });
    await recordSourcePoll(tx, { ...id, at: now, error: failure?.message ?? null, nextPollAt, cursor });
  });
}

/** Null if no node has the component. */
async function fleetVersions(db: Db, { chain, binary }: Watch): Promise<FleetVersions | null> {
  const nodes = (await loadFleet(db, chain)).filter((node) => node.binary === binary);
  if (nodes.length === 0) return null;
  const distinct = (values: (string | null)[]): string[] => [...new Set(values.flatMap((one) => one || []))].sort();
  const platforms = distinct(nodes.map(({ platform }) => platform));
  return {
    versions: distinct(nodes.map(({ version }) => version)),
    platforms: platforms.length > 0 ? platforms : ['linux/amd64'],
    ...(nodes.some(({ artifactKind, platform }) => artifactKind === 'image' && platform) && {
      keysWithImages: keysNeededBy(nodes),
    }),
  };
}

/** Every chain's profile. It is null if it cannot be loaded, so that a typo does not count as switching a source off. */
export async function readProfiles(chains: ChainFiles): Promise<Map<string, ChainProfile | null>> {
  const profiles = new Map<string, ChainProfile | null>();
  for (const chain of await chains.chains()) {
    try {
      profiles.set(chain, (await chains.profile(chain)).profile);
    } catch (error) {
      if (!(error instanceof FileFormatError || error instanceof ConfigFileNotFoundError)) throw error;
      profiles.set(chain, null);
    }
  }
  return profiles;
}
