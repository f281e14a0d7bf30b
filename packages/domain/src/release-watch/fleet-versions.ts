import { isNewerThanSome, isSameNumbering } from '../release/find/compare-versions.ts';
import { isRetired, type VersionScheme } from '../release/find/version-scheme.ts';
import type { UpgradeAnnouncement } from '../upcoming/upgrade-announcement.ts';

/** The distinct versions and platforms of the nodes that run one component. */
export interface FleetVersions {
  readonly versions: readonly string[];
  readonly platforms: readonly string[];
  /** Present if any node is a container: what `keysNeededBy` gives. */
  readonly keysWithImages?: readonly string[];
}

/** Why a source cannot tell which of its versions are new; null if it can. */
export function whyNotComparable(
  binary: string,
  offered: readonly string[],
  { versions }: FleetVersions,
  scheme?: VersionScheme,
): string | null {
  if (versions.length === 0) return `No node reports its version of ${binary}, so newer ones cannot be told.`;
  const retired = versions.find((one) => isRetired(one, scheme));
  if (retired !== undefined) {
    return `Nodes report ${binary} ${retired}, of a release line that the project has retired. Its current releases may have lower numbers, and are then not listed for these nodes.`;
  }
  const isComparable = offered.some((one) => versions.some((running) => isSameNumbering(one, running, scheme)));
  if (offered.length === 0 || isComparable) return null;
  return `Nodes report ${binary} ${versions[0]}, which cannot be compared with versions such as ${offered[0]}.`;
}

/** Whether an announcement is still ahead of some node. One that is not stays as it is, whatever its source does. */
export function isAhead(
  { status, version }: UpgradeAnnouncement,
  { versions }: FleetVersions,
  scheme?: VersionScheme,
): boolean {
  return status !== 'cancelled' && isNewerThanSome(version ?? '', versions, scheme);
}
