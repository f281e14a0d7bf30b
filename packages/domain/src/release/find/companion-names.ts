import type { ArtifactSignature } from '../target-artifact.ts';

/** Where projects without a preset usually keep checksums, next to the download. */
const USUAL_LISTS = ['SHA256SUMS', 'SHA256SUMS.asc', 'SHA256SUMS.txt', 'sha256sum.txt', 'checksums.txt'];
const LIST_NAME = /sha-?256|checksums?/i;
const NOT_A_LIST = /\.(sig|minisig|pem|crt|json|bundle|sigstore)$|sha-?512|md5/i;

/**
 * The names of the files that may hold a download's SHA-256, the most specific first.
 * @param expected the list that the preset names
 * @param listed the release's files; null on a server that does not list them
 */
export function checksumListNames(asset: string, expected: string | null, listed: readonly string[] | null): string[] {
  const own = [...(expected === null ? [] : [expected]), `${asset}.sha256`, `${asset}.sha256sum`];
  if (listed === null) return [...new Set([...own, ...USUAL_LISTS])];
  const ofAnotherAsset = (name: string): boolean =>
    listed.includes(name.replace(/\.sha256(sum)?$/i, '')) && /\.sha256(sum)?$/i.test(name);
  const shared = listed.filter((name) => LIST_NAME.test(name) && !NOT_A_LIST.test(name) && !ofAnotherAsset(name));
  return [...new Set([...own.filter((name) => listed.includes(name)), ...shared.sort()])];
}

/** Without reading them: the list that the operator gave, or else the only one. A list's signature is no other list. */
export function likelyList(names: readonly string[], given: readonly string[]): string | null {
  const lists = names.filter((name) => !name.endsWith('.asc') || !names.includes(name.slice(0, -4)));
  return lists.find((name) => given.includes(name)) ?? (lists.length === 1 ? lists[0] : null) ?? null;
}

/** A file that may hold a signature. */
export interface SignatureName {
  readonly format: ArtifactSignature['format'];
  readonly name: string;
  /** The checksum list that it signs; null if it signs the download, or is itself a clear-signed list. */
  readonly list: string | null;
}

const ENDINGS = [
  ['.minisig', 'minisign'],
  ['.sigstore.json', 'cosign_bundle'],
  ['.asc', 'openpgp'],
  ['.sig', 'openpgp'],
] as const;

/** The usual names of signatures of a download, and then of the list that has its checksum. */
export function signatureNames(asset: string, list: string | null): SignatureName[] {
  const of = (name: string, signed: string | null): SignatureName[] =>
    ENDINGS.map(([ending, format]) => ({ format, name: `${name}${ending}`, list: signed }));
  if (list === null) return of(asset, null);
  return [
    ...of(asset, null),
    ...(list.endsWith('.asc') ? [{ format: 'openpgp', name: list, list: null } as const] : of(list, list)),
  ];
}
