import { isImageKey } from '@hoodcloud/domain/release/artifact-kind';
import { compareVersions } from '@hoodcloud/domain/release/find/compare-versions';
import { latestRelease } from '@hoodcloud/domain/release/find/latest-release';
import { DEFAULT_TAG } from '@hoodcloud/domain/release/find/name-template';
import type { PublishedRelease } from '@hoodcloud/domain/release/find/published-release';
import { isAhead, whyNotComparable } from '@hoodcloud/domain/release-watch/fleet-versions';
import {
  type ComponentRelease,
  componentReleases,
  releasesAfter,
  wantedReleases,
} from '@hoodcloud/domain/release-watch/wanted-releases';
import type { UpgradeAnnouncement } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import type { SourceAccess } from '../polling/source-access.ts';
import type { PolledSource, PollResult, WatchState } from '../polling/source-loop.ts';
import {
  announceRelease,
  type ReleaseMemory,
  type ReleasePoll,
  type ReleaseWatch,
  releaseKey,
} from './announce-release.ts';

/** Of a hundred releases each. */
const MAX_PAGES = 5;

/** A repository's pages by number; null after the last. Each is requested once, however many chains read it. */
type Pages = (index: number) => Promise<readonly PublishedRelease[] | null>;

/** The GitHub releases of every component of the chains with `watch.releases`. */
export function githubSource(access: SourceAccess): PolledSource<ReleaseWatch> {
  return {
    source: 'github',
    watchesOf: (chain, { watch, binaries }) =>
      binaries.flatMap(({ name: binary, releases }) => {
        const subject = releases?.github ?? releases?.versions?.listed_in;
        if (!watch?.releases || releases === undefined || subject === undefined) return [];
        const { prereleases, poll_seconds: pollSeconds } = watch.releases;
        return [{ chain, binary, subject, pollSeconds, releases, prereleases }];
      }),
    open: (repository) => {
      const list = access.github.list(repository, MAX_PAGES);
      const read: ReturnType<Pages>[] = [];
      const pages: Pages = (index) => {
        read[index] ??= list.next().then(({ done, value }) => (done ? null : value));
        return read[index];
      };
      return (watch, state) => pollReleases({ access, watch, ...wantedBy(state.fleet, watch) }, state, pages);
    },
  };
}

/** If no image is published, the other nodes still get their draft. The calendar then says that containers lack one. */
function wantedBy(
  { platforms, keysWithImages: keys }: WatchState['fleet'],
  { releases }: ReleaseWatch,
): Pick<ReleasePoll, 'platforms' | 'hasImages'> {
  if (keys === undefined) return { platforms, hasImages: false };
  if (releases.image !== undefined || !keys.some(isImageKey)) return { platforms: keys, hasImages: true };
  return { platforms: keys.filter((key) => !isImageKey(key)), hasImages: false };
}

async function pollReleases(poll: ReleasePoll, state: WatchState, pages: Pages): Promise<PollResult> {
  const { watch } = poll;
  const { fleet, known } = state;
  const listed = await listReleases(watch, fleet.versions, pages);
  const { versions: scheme, tag = DEFAULT_TAG } = watch.releases;
  // An old release that can be compared says nothing about today's.
  const latest = latestRelease(
    listed.map(({ published }) => published),
    tag,
    scheme,
    fleet.versions[0],
  );
  const offered = listed
    .filter(({ published }) => latest === null || published === latest)
    .map(({ version }) => version);
  const message = whyNotComparable(watch.binary, offered, fleet, scheme);
  let failure: PollResult['failure'] = message === null ? undefined : { message, retryAt: null };
  const keyOf = ({ published }: ComponentRelease): string => releaseKey(watch, published.tag);
  const wanted = new Map(
    wantedReleases(listed, fleet.versions, watch.prereleases, scheme).map((one) => [keyOf(one), one]),
  );
  const isOffered = (release: ComponentRelease): boolean =>
    fleet.versions.some((one) => releasesAfter(one, [release, ...listed], watch.prereleases, scheme).includes(release));
  const announcements: UpgradeAnnouncement[] = [];
  for (const announced of known.filter((one) => isAhead(one, fleet, scheme) && !wanted.has(one.key))) {
    const release = listed.find((one) => keyOf(one) === announced.key) ?? (await askByTag(poll, announced));
    if (release && isOffered(release)) wanted.set(announced.key, release);
    else announcements.push({ ...announced, status: 'cancelled' });
  }
  const cursor = { ...(state.cursor as Record<string, ReleaseMemory> | null) };
  for (const [key, release] of wanted) {
    const before = { announcement: known.find((one) => one.key === key), memory: cursor[key] };
    const result = await announceRelease(poll, release, before);
    announcements.push(result.announcement);
    cursor[key] = result.memory;
    failure ??= result.failure;
  }
  return { announcements, cursor, failure };
}

/** Reads on until every version that nodes run has been passed. A fix for an older line may be the newest release. */
async function listReleases(
  watch: ReleaseWatch,
  running: readonly string[],
  pages: Pages,
): Promise<ComponentRelease[]> {
  const releases: ComponentRelease[] = [];
  for (let index = 0; ; index += 1) {
    const page = await pages(index);
    releases.push(...componentReleases(page ?? [], watch.releases.tag));
    const isListed = (one: string): boolean =>
      releases.some(({ version }) => compareVersions(version, one, watch.releases.versions) === 0);
    if (page === null || running.every(isListed)) return releases;
  }
}

/** Pages shift while they are read, so only this shows that a release was deleted or made a draft again. */
async function askByTag(
  { access, watch }: ReleasePoll,
  { key }: UpgradeAnnouncement,
): Promise<ComponentRelease | undefined> {
  const published = await access.github.byTag(watch.subject, key.slice(releaseKey(watch, '').length));
  return componentReleases(published ? [published] : [], watch.releases.tag)[0];
}
