import { isNewerThanSome } from '../release/find/compare-versions.ts';
import { type Announcement, readAnnouncedChecksum } from '../release/import/announcement.ts';
import { evaluateAnnouncement } from '../release/import/evaluate-announcement.ts';
import type { ImportDefectCode } from '../release/import/import-defects.ts';
import { bareVersion } from '../release/import/version-text.ts';
import type { Draft, UpgradeAnnouncement, UpgradeProblem } from '../upcoming/upgrade-announcement.ts';
import { type FleetVersions, isAhead } from './fleet-versions.ts';

/** What a registry entry gives for a manifest. */
export interface RegistryDraft {
  /** As nodes report it, without the directories of a monorepo's tag. */
  readonly version: string | null;
  readonly draft: Draft | null;
  readonly problems: readonly UpgradeProblem[];
}

/** A checksum that cannot be used is as good as none: the right one is looked for in the release. */
const LOOKED_UP: readonly ImportDefectCode[] = ['checksum_wrong_algorithm', 'checksum_malformed'];
/**
 * The calendar reports a missing checksum itself. Cosmovisor reads 64 bare digits as a SHA-256, and a host that gets
 * another hash refuses the download before it stops anything.
 */
const NOT_REPORTED: readonly ImportDefectCode[] = [
  'checksum_missing',
  'checksum_without_algorithm',
  'checksum_upper_case',
  'version_spelled_twice',
];

export interface RegistryFacts {
  readonly binary: string;
  /** The entries of `versions.json`, then the `codebase` of `chain.json`. */
  readonly entries: readonly Announcement[];
  readonly fleet: FleetVersions;
  /** The best height among the chain's nodes; null if unknown, when a fork cannot be told from a patch. */
  readonly height: number | null;
  /** What the registry has announced before. */
  readonly known: readonly UpgradeAnnouncement[];
}

const MAX_ENTRIES = 10;

/**
 * The entries that are newer than the fleet, and those that have left the registry as cancelled. An entry is a fork
 * while its height is ahead. A version that is recommended for it later is an ordinary release.
 */
export function registryAnnouncements({ binary, entries, fleet, height, known }: RegistryFacts): UpgradeAnnouncement[] {
  // A node that has halted for a fork may report the fork's own height. Height 1 is the chain's first version.
  const isPassed = (at: number | null = null): boolean => at !== null && at < Math.max(height ?? 0, 2);
  const announced = distinct(entries).flatMap((entry): UpgradeAnnouncement[] => {
    const { version, draft, problems } = registryDraft(entry, fleet.platforms);
    // Without a version, only a height that is known to be ahead shows that the entry is new.
    const isAheadByHeight = height !== null && (entry.height ?? 0) > height;
    if (version === null ? !isAheadByHeight : !isNewerThanSome(version, fleet.versions)) return [];
    const common = { status: 'scheduled', binary, version, prerelease: entry.prerelease, draft, problems } as const;
    const fork = { key: `upgrade/${entry.name}@${entry.height}`, plan: entry.name, height: entry.height };
    const wasFork = known.some((one) => one.key === fork.key && one.version === version);
    const mayBeAhead = entry.height !== null && !isPassed(entry.height);
    if (wasFork || (mayBeAhead && height !== null)) return [{ ...common, ...fork }];
    if (mayBeAhead) return [];
    return [{ ...common, key: `version/${bareVersion(version ?? '')}` }];
  });
  const gone = known
    .filter((one) => !announced.some(({ key }) => key === one.key) && !isPassed(one.height))
    .filter((one) => isAhead(one, fleet) || !one.version);
  return [...announced.slice(-MAX_ENTRIES), ...gone.map((one) => ({ ...one, status: 'cancelled' as const }))];
}

/** `chain.json` repeats an entry of `versions.json`, and sometimes has the binaries that it lacks. */
function distinct(entries: readonly Announcement[]): Announcement[] {
  const byVersion = new Map<string, Announcement>();
  for (const entry of entries) {
    const key = entry.version === null ? `${entry.place.file} ${entry.place.field}` : bareVersion(entry.version);
    const first = byVersion.get(key);
    if (first === undefined || entry.height !== null) byVersion.set(key, entry);
    else if (first.files.length === 0 && entry.files.length > 0) {
      const defects = entry.defects.filter(({ code }) => code !== 'height_missing');
      byVersion.set(key, { ...first, files: entry.files, defects });
    }
  }
  return [...byVersion.values()];
}

/** The draft for nodes of these platforms. Defects of other platforms' files are left out. */
export function registryDraft(entry: Announcement, platforms: readonly string[]): RegistryDraft {
  const { defects } = evaluateAnnouncement(entry, { platforms, members: {}, allowPrerelease: true, verify: false });
  const files = entry.files
    .filter(({ platform }) => platforms.includes(platform))
    .map(({ platform, url, checksum }) => ({
      platform,
      url,
      checksum: checksum && readAnnouncedChecksum(checksum.text).checksum,
    }));
  const problems = defects
    .filter(({ code, stops }) => (stops || code === 'height_missing') && !NOT_REPORTED.includes(code))
    .map(({ code, message, stops }) => ({ code, message, stops: stops && !LOOKED_UP.includes(code) }));
  return {
    version: entry.version?.slice(entry.version.lastIndexOf('/') + 1) ?? null,
    draft: files.length === 0 ? null : { files },
    problems,
  };
}
