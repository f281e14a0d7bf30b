import { compareVersions } from './compare-versions.ts';
import { type VersionScheme, versionKey } from './version-scheme.ts';

export interface DatedVersion {
  readonly version: string;
  /** Epoch milliseconds; null if unknown. */
  readonly releasedAt: number | null;
}

export interface Downgrade {
  readonly by: 'number' | 'date';
  readonly message: string;
}

/** The UTC day of a release, or the one in a name such as `nightly-2026-08-21`. Fixes reach several lines on one day. */
function dayOf({ version, releasedAt }: DatedVersion): string | null {
  if (releasedAt !== null) return new Date(releasedAt).toISOString().slice(0, 10);
  const found = /(?<![\da-f])(20\d\d)[-.]?(0[1-9]|1[0-2])[-.]?([0-3]\d)(?![\da-f])/.exec(version);
  return found ? found.slice(1).join('-') : null;
}

/**
 * Whether the target is older than what runs; null if it is not, or nothing says so. A higher number can be older: the
 * first release of a line lacks the fixes and migrations that were backported to the previous line since.
 */
export function findDowngrade(running: DatedVersion, target: DatedVersion, scheme?: VersionScheme): Downgrade | null {
  if (versionKey(running.version, scheme) === versionKey(target.version, scheme)) return null;
  const risk = `It may lack fixes, and may not read the data that ${running.version} wrote.`;
  if ((compareVersions(target.version, running.version, scheme) ?? 0) < 0) {
    return {
      by: 'number',
      message: `This is a downgrade: ${target.version} is lower than ${running.version}. ${risk}`,
    };
  }
  const [from, to] = [dayOf(running), dayOf(target)];
  if (from === null || to === null || to >= from) return null;
  const dates = `${target.version} (${to}) was released before ${running.version} (${from})`;
  return { by: 'date', message: `This is a downgrade by date: ${dates}. ${risk}` };
}
