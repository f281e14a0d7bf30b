import { isNewer } from '../release/find/compare-versions.ts';
import type { VersionScheme } from '../release/find/version-scheme.ts';
import { isClosed, type UpcomingState } from '../upcoming/upcoming-state.ts';
import type { ForkSign } from './automatic-facts.ts';

const WARNING =
  /(?<!\b(?:non|not|no)[ -](?:an? )?)\b(?:(?:consensus|state|state[ -]machine)[ -]breaking|hard[ -]?fork|(?:coordinated|network|chain) upgrade|(?:upgrade|halt)[ -]height)\b/i;

/** The words with which release notes warn of a fork; null if they have none. A false alarm only asks for a person. */
export function forkWarningIn(notes: string): string | null {
  return WARNING.exec(notes.replace(/[*_`]/g, '').replace(/\s+/g, ' '))?.[0] ?? null;
}

/** The first fork that a node would get by going from `running` to `version`, which contains all releases between. */
export function forkBetween(
  signs: readonly ForkSign[],
  running: string | null,
  version: string,
  scheme?: VersionScheme,
): ForkSign | null {
  return (
    signs.find((sign) => isNewer(sign.version, running, scheme) && !isNewer(sign.version, version, scheme)) ?? null
  );
}

/** The name of an unfinished upgrade that has a height; null if there is none. */
export function forkAheadOf(
  upgrades: readonly { readonly name: string; readonly height: number | null; readonly state: UpcomingState }[],
): string | null {
  return upgrades.find(({ height, state }) => height !== null && !isClosed(state))?.name ?? null;
}
