import { type Reason, reason } from '../../reasons/reasons.ts';
import { bareVersion } from '../import/version-text.ts';
import { compareBaseVersions, compareVersions, hasSuffix } from './compare-versions.ts';
import { reportedVersion, type VersionScheme, versionKey } from './version-scheme.ts';

/** A release and the versions that it upgrades from: `v1.4.2`, `1.4.x` or `>=1.4.0`. With none, it takes any. */
export interface UpgradeStep {
  readonly version: string;
  readonly from: readonly string[];
}

/** A client's releases from `since` on cannot migrate the data of releases before `oldest`. */
export interface RequiredStep {
  readonly since: string;
  readonly oldest: string;
}

/** What a node must run to be upgraded. */
export interface SourceRule {
  /** The target, then the release that leads to it, and so on. */
  readonly steps: readonly UpgradeStep[];
  /** The rule is a preset's, which knows nothing about an operator's own builds and lets them pass. */
  readonly comparableOnly?: true;
  readonly scheme?: VersionScheme;
}

/** The lowest version that a pattern names. */
function baseOf(pattern: string): string {
  return pattern.replace(/^>=\s*|\.x$/, '');
}

/** Whether the text is a version, a release line or a lower bound. */
export function isVersionPattern(text: string): boolean {
  const base = baseOf(text);
  if (!/^\w[\w.+/-]*$/.test(base) || base.endsWith('.x')) return false;
  return base === text || compareVersions(base, base) === 0;
}

function matches(version: string, pattern: string, scheme: VersionScheme | undefined): boolean {
  const [bare, base] = [bareVersion(version), baseOf(pattern)];
  const compare = hasSuffix(base) ? compareVersions : compareBaseVersions;
  if (pattern.startsWith('>=')) return (compare(version, base, scheme) ?? -1) >= 0;
  if (pattern.endsWith('.x')) {
    const spellings = [bare, bareVersion(reportedVersion(version, scheme))];
    return spellings.some((one) => `${one}.`.startsWith(`${bareVersion(base)}.`));
  }
  // Nodes append commits to their version. A suffix in the pattern names one build.
  return bare === bareVersion(base) || (!hasSuffix(base) && compare(version, base, scheme) === 0);
}

function accepts({ from }: UpgradeStep, version: string, scheme: VersionScheme | undefined): boolean {
  return from.length === 0 || from.some((pattern) => matches(version, pattern, scheme));
}

/**
 * The rule of a release; null if it upgrades from anything. A manifest's list replaces what the preset says.
 * @param known the releases of the component that have a manifest, from which the intermediate steps are chosen
 */
export function sourceRuleOf(
  target: UpgradeStep,
  known: readonly UpgradeStep[],
  required: readonly RequiredStep[],
  scheme?: VersionScheme,
): SourceRule | null {
  const newestFirst = (a: string, b: string): number => compareVersions(b, a, scheme) ?? 0;
  const withPreset = (step: UpgradeStep): UpgradeStep => {
    const bounds = required
      .filter(({ since }) => matches(step.version, `>=${since}`, scheme))
      .map(({ oldest }) => oldest);
    const [oldest] = bounds.sort(newestFirst);
    return step.from.length > 0 || oldest === undefined ? step : { ...step, from: [`>=${oldest}`] };
  };
  const releases = known.toSorted((a, b) => newestFirst(a.version, b.version));
  const steps: UpgradeStep[] = [];
  const named = (version: string): UpgradeStep =>
    releases.find((one) => matches(one.version, version, scheme)) ?? { version, from: [] };
  const before = (next: UpgradeStep): UpgradeStep | undefined =>
    [...releases, ...next.from.map(baseOf).map(named)]
      .filter(
        ({ version }) => accepts(next, version, scheme) && (compareVersions(version, next.version, scheme) ?? -1) <= 0,
      )
      .map(withPreset)
      // A release with the same requirement brings a node no closer.
      .find(({ version, from }) => steps.every((step) => step.version !== version && `${step.from}` !== `${from}`));
  let step: UpgradeStep | undefined = withPreset(target);
  if (step.from.length === 0) return null;
  while (step !== undefined) {
    steps.push(step);
    step = step.from.length === 0 ? undefined : before(step);
  }
  return { steps, ...(target.from.length === 0 && { comparableOnly: true }), ...(scheme && { scheme }) };
}

/** The releases that lead from a version to the target, which is the last; empty if none are known to. */
function pathFrom(version: string, steps: readonly UpgradeStep[], scheme: VersionScheme | undefined): string[] {
  const first = steps.findIndex((step) => accepts(step, version, scheme));
  const path = steps.slice(0, first + 1).map((step) => step.version);
  return path.some((one) => (compareVersions(one, version, scheme) ?? 1) < 0) ? [] : path.reverse();
}

/**
 * Why a node may not be upgraded from its version; null if it may.
 * @param version null if unknown
 */
export function sourceRefusal(version: string | null, { steps, comparableOnly, scheme }: SourceRule): Reason | null {
  const [target] = steps;
  if (target === undefined) return null;
  if (comparableOnly && compareVersions(version ?? '', target.version, scheme) === null) return null;
  // Another build or config of the version that runs migrates nothing.
  if (
    version !== null &&
    (accepts(target, version, scheme) || versionKey(version, scheme) === versionKey(target.version, scheme))
  )
    return null;
  const path = version === null ? [] : pathFrom(version, steps, scheme);
  return reason('source_version_mismatch', {
    running: version ?? 'an unknown version',
    version: target.version,
    wanted: target.from.join(' or '),
    ...(path.length > 0 && { path: `Upgrade it in steps: ${[version, ...path].join(' → ')}.` }),
  });
}
