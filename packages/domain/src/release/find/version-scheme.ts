import { bareVersion } from '../import/version-text.ts';

/** How a project's versions differ from plain numbers that only rise. */
export interface VersionScheme {
  /** Release lines that the project has given up, by their first numbers: `1.0` or `2022`. */
  readonly retired?: readonly string[] | undefined;
  /** The major and minor number that nodes report for each named line. `NAME-2` is that line's second patch. */
  readonly names?: Readonly<Record<string, string>> | undefined;
  /** The suffixes of networks that have releases of their own. */
  readonly networks?: readonly string[] | undefined;
  /** The networks that begin its tags, as in `mainnet-v1.2.3`. A node that reports only numbers follows the first. */
  readonly prefixes?: readonly string[] | undefined;
  /** From this major version on, releases have two numbers, although nodes report three. */
  readonly two_numbers_from?: number | undefined;
}

/** A version as nodes report it: `1.21.2` for `stable2512-2`, or `v1.2.3` for `mainnet-v1.2.3`. Any other text stays as it is. */
export function reportedVersion(version: string, { names = {}, prefixes = [] }: VersionScheme = {}): string {
  const prefix = prefixes.find((one) => version.startsWith(`${one}-`));
  if (prefix !== undefined) return version.slice(prefix.length + 1);
  const [, name = '', patch = '0', suffix = ''] = /^([^-]+)(?:-(\d{1,3}))?(-.*)?$/.exec(bareVersion(version)) ?? [];
  return Object.hasOwn(names, name) ? `${names[name]}.${patch}${suffix}` : version;
}

/** A version as the project publishes it: `stable2512-2` for `v1.21.2`, or `29.1` for `v29.1.0`. */
export function publishedVersion(version: string, { names = {}, two_numbers_from }: VersionScheme = {}): string {
  const [, line, patch, suffix = ''] = /^(\d+\.\d+)\.(\d+)([^.\d].*)?$/.exec(bareVersion(version)) ?? [];
  if (line === undefined) return version;
  const name = Object.keys(names).find((one) => names[one] === line);
  if (name !== undefined) return `${name}${patch === '0' ? '' : `-${patch}`}${suffix}`;
  const isShort = patch === '0' && two_numbers_from !== undefined && Number.parseInt(line, 10) >= two_numbers_from;
  return isShort ? `${line}${suffix}` : version;
}

/** One text for all spellings of a release. Unlike a comparison, it tells two commits of one version apart. */
export function versionKey(version: string, scheme?: VersionScheme): string {
  return bareVersion(publishedVersion(version, scheme));
}

export function isSameVersion(a: string | null, b: string | null, scheme?: VersionScheme): boolean {
  return a !== null && b !== null && versionKey(a, scheme) === versionKey(b, scheme);
}

export function isRetired(version: string, { retired = [] }: VersionScheme = {}): boolean {
  return retired.some((line) => `${bareVersion(version)}.`.startsWith(`${line}.`));
}
