import { bareVersion, isPrerelease } from '../import/version-text.ts';
import { publishedVersion, reportedVersion, type VersionScheme, versionKey } from './version-scheme.ts';

interface Version {
  /** The text before the first number, such as `stable` in `stable2512-2`. */
  readonly line: string;
  readonly numbers: readonly number[];
  readonly prerelease: string | null;
  /** A suffix such as `patch1` or `hotfix`, which follows the release; empty if there is none. */
  readonly fix: string;
  /** Any other suffix, such as a network or a database backend; empty if there is none. */
  readonly variant: string;
}

const BY_NUMBERS = new Intl.Collator('en', { numeric: true });
/** A short number after a hyphen is a patch, as in `stable2512-2`. */
const VERSION = /^([a-z_-]*)(\d{1,15}(?:\.\d{1,15})*(?:-\d{1,3}$)?)((?:[-+_.]|alpha|beta|rc).*)?$/;
/** From a commit or one of these words on, a suffix describes the build and no longer the release. */
const BUILD = /(\+|-(stable|release|g?[0-9a-f]{6,})\b).*/;
const FIX = /(?:^|-)((?:patch|hotfix|fix)\d*|p\d+)(?=$|-)/;

function parse(text: string): Version | null {
  const [, line, digits, suffix = ''] = VERSION.exec(bareVersion(text.trim())) ?? [];
  if (line === undefined || digits === undefined) return null;
  const numbers = digits.split(/[.-]/).map(Number);
  const isEarly = isPrerelease(`0${suffix.replace(/\+.*/, '')}`);
  // Nightly builds differ only in their date.
  const label = suffix
    .replace(isEarly ? /\+.*/ : BUILD, '')
    .replace(/^[-_.]/, '')
    .replace(/(?<=[a-z])[.-](?=\d)/, '');
  if (isEarly) return { line, numbers, prerelease: label, fix: '', variant: '' };
  const variant = label.replace(FIX, '').replace(/^-/, '');
  return { line, numbers, prerelease: null, fix: FIX.exec(label)?.[1] ?? '', variant };
}

/** Both versions in one numbering; null if they share none. Names also order lines that the scheme does not know yet. */
function parsePair(a: string, b: string, scheme: VersionScheme | undefined): [Version, Version] | null {
  for (const spell of [reportedVersion, publishedVersion]) {
    const [one, other] = [parse(spell(a, scheme)), parse(spell(b, scheme))];
    if (one !== null && one.line === other?.line) return [one, other];
  }
  return null;
}

function orderOf(one: Version, other: Version): number {
  for (let at = 0; at < Math.max(one.numbers.length, other.numbers.length); at += 1) {
    const difference = (one.numbers[at] ?? 0) - (other.numbers[at] ?? 0);
    if (difference !== 0) return Math.sign(difference);
  }
  if (one.prerelease === null || other.prerelease === null) {
    return Number(one.prerelease === null) - Number(other.prerelease === null);
  }
  return BY_NUMBERS.compare(one.prerelease, other.prerelease);
}

/**
 * Orders versions as projects and nodes write them. A pre-release comes before its release, and a fix after it. Two
 * variants of one release, such as `v9.0.6` and `v9.0.6-mocha`, are neither the same nor in any order.
 * @returns below 0 if `a` is older, 0 if they are the same version, and null if they cannot be compared
 */
export function compareVersions(a: string, b: string, scheme?: VersionScheme): number | null {
  const pair = parsePair(a, b, scheme);
  if (pair === null) return null;
  const [one, other] = pair;
  return orderOf(one, other) || BY_NUMBERS.compare(one.fix, other.fix) || (one.variant === other.variant ? 0 : null);
}

/** Like `compareVersions`, but fixes and variants count as their release, whose consensus rules and data they share. */
export function compareBaseVersions(a: string, b: string, scheme?: VersionScheme): number | null {
  const pair = parsePair(a, b, scheme);
  return pair && orderOf(...pair);
}

/** The suffix that makes a version a build for some network or purpose, such as `mocha`; empty if it has none. */
export function variantOf(version: string): string {
  return parse(version)?.variant ?? '';
}

/** Whether some node runs an older version. A version that cannot be compared is not newer. */
export function isNewerThanSome(version: string, running: readonly string[], scheme?: VersionScheme): boolean {
  return running.some((one) => (compareVersions(version, one, scheme) ?? 0) > 0);
}

/** Whether two versions have the same major and minor number. */
export function isSameMinor(a: string, b: string, scheme?: VersionScheme): boolean {
  const pair = parsePair(a, b, scheme);
  return pair !== null && [0, 1].every((at) => (pair[0].numbers[at] ?? 0) === (pair[1].numbers[at] ?? 0));
}

/** Whether the two are numbered alike, so that later releases of one can be compared with the other. */
export function isSameNumbering(a: string, b: string, scheme?: VersionScheme): boolean {
  return parsePair(a, b, scheme) !== null;
}

/** The steps that a policy can allow, smallest first. */
export const RELEASE_STEPS = ['patch', 'minor'] as const;
export type ReleaseStep = (typeof RELEASE_STEPS)[number];

/** `unknown`: one of the versions is missing, or is a name or a commit. */
export type VersionStep = ReleaseStep | 'major' | 'same' | 'downgrade' | 'unknown';

/** The step from one version to another. Below 1.0.0 the minor number marks breaking changes, so it counts as major. */
export function versionStep(from: string | null, to: string | null, scheme?: VersionScheme): VersionStep {
  const order = from === null || to === null ? null : compareVersions(to, from, scheme);
  if (from === null || to === null || order === null) return 'unknown';
  if (order <= 0) return order === 0 ? 'same' : 'downgrade';
  if (isSameMinor(from, to, scheme)) return 'patch';
  const major = majorOf(reportedVersion(from, scheme));
  return major === majorOf(reportedVersion(to, scheme)) && major !== 0 ? 'minor' : 'major';
}

function majorOf(version: string): number {
  return Number(/\d+/.exec(bareVersion(version))?.[0]);
}

/** Whether `to` is known to be newer than `from`. */
export function isNewer(to: string | null, from: string | null, scheme?: VersionScheme): boolean {
  return ['patch', 'minor', 'major'].includes(versionStep(from, to, scheme));
}

/** Whether a version has a suffix. That makes it a pre-release or a variant, such as `-mocha`. */
export function hasSuffix(version: string): boolean {
  return /^[\d.]+-|\d[-_][a-z]/.test(bareVersion(version));
}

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
