export const SAME_BINARY = 'the release is the very binary that the node already has, so it cannot cross the fork';

/**
 * Whether a fork cannot be crossed with the binary that halts for it. A coordinated restart at a halt height may change
 * only configs or data.
 * @param changesMore the release also has config changes, arguments or hooks
 */
export function needsNewBinary(plan: string | null, changesMore: boolean): boolean {
  return plan !== null || !changesMore;
}

/** A bare number may be a commit or a date, so a version needs a `v` or a dot. */
const NUMBERS = String.raw`(?:v\d+|\d+\.\d+)(?:\.\d+)*`;
const VERSION = String.raw`(${NUMBERS}(?:[-+][\w.+-]{1,60})?)(?:[\s/)]|$)`;
/** A first line with the client's name before its version. The lines below it may have those of libraries. */
const BANNER = new RegExp(String.raw`^(?:[a-z][\w-]*[ '(/]+){1,4}(?=v?\d+\.\d+\.\d)${VERSION}`, 'i');
/** A line with a version after at most two words. */
const VERSION_LINE = new RegExp(String.raw`^(?:\* )?(?:[a-z][\w-]*:? +){0,2}${VERSION}`, 'i');
const ANYWHERE = new RegExp(String.raw`(?<![\w.])${NUMBERS}`, 'gi');
/** What a build calls itself when it was not made from a release's tag. */
const UNTAGGED = /^v?0\.0\.0|-\d+-g[0-9a-f]{6,}/;

/**
 * The version that a binary printed in its trial run, if that is clearly not the release's. Clients also print commits,
 * several versions or nothing, and none of that is evidence.
 */
export function contradictingVersion(output: string, release: string): string | null {
  const lines = output.trim().split(/\s*\n\s*/);
  const banner = BANNER.exec(lines[0] ?? '')?.[1];
  const [printed, ...others] = banner ? [banner] : new Set(lines.flatMap((line) => VERSION_LINE.exec(line)?.[1] ?? []));
  const wanted = numbersIn(release);
  if (printed === undefined || others.length > 0 || UNTAGGED.test(printed) || wanted.length === 0) return null;
  const fits = (one: readonly number[]): boolean =>
    wanted.some((other) => one.slice(0, other.length).every((number, at) => number === other[at]));
  return numbersIn(output).some(fits) ? null : printed;
}

/** The numbers of each version in a text. */
function numbersIn(text: string): number[][] {
  return (text.match(ANYWHERE) ?? []).map((version) => version.replace(/^v/i, '').split('.').map(Number));
}
