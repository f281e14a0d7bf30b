import { compareBaseVersions } from '../release/find/compare-versions.ts';

export const SAME_BINARY = 'the release is the very binary that the node already has, so it cannot cross the fork';

/**
 * Whether a fork cannot be crossed with the binary that halts for it. A coordinated restart at a halt height may change
 * only configs or data.
 * @param changesMore the release also has config changes, arguments or hooks
 */
export function needsNewBinary(plan: string | null, changesMore: boolean): boolean {
  return plan !== null || !changesMore;
}

/** A line with a version after at most two words. A bare number may be a commit, so it needs a `v` or a dot. */
const VERSION_LINE = /^(?:[a-z][\w-]*:? +){0,2}((?:v\d+|\d+\.\d+)(?:\.\d+)*(?:[-+][\w.+-]{1,60})?)(?:\s|$)/i;
/** What a build calls itself when it was not made from a release's tag. */
const UNTAGGED = /^v?0\.0\.0|-\d+-g[0-9a-f]{6,}/;

/**
 * The version that a binary printed in its trial run, if that is clearly not the release's. Clients also print commits,
 * several versions or nothing, and none of that is evidence.
 */
export function contradictingVersion(output: string, release: string): string | null {
  const [printed, ...others] = new Set(output.split('\n').flatMap((line) => VERSION_LINE.exec(line.trim())?.[1] ?? []));
  if (printed === undefined || others.length > 0 || UNTAGGED.test(printed)) return null;
  const [one, other] = [numbersOf(printed), numbersOf(release)];
  if (one.slice(0, other.length).every((number, at) => number === other[at])) return null;
  return compareBaseVersions(printed, release) ? printed : null;
}

function numbersOf(version: string): number[] {
  return (/\d+(\.\d+)*/.exec(version)?.[0].split('.') ?? []).map(Number);
}
