import {
  type AnnouncedChecksum,
  type AnnouncedFile,
  type Announcement,
  decoded,
  fileNameOf,
  sameHash,
} from './announcement.ts';
import { type ImportDefect, importDefect } from './import-defects.ts';

/** One line of a list of checksums. */
interface ListedChecksum extends AnnouncedChecksum {
  /** The name of the hashed file, without directories. */
  readonly name: string;
}

/** A parsed checksum list. */
export interface ChecksumList {
  readonly sums: readonly ListedChecksum[];
  readonly defects: readonly ImportDefect[];
}

/** `SHA256 (NAME) = HASH`, as BSD's and OpenSSL's tools write it. */
const BSD = /^([A-Z0-9/-]+) ?\((.+)\) ?= ?(\S+)$/;
/** `HASH  NAME` or `HASH *NAME`, as `sha256sum`, `shasum` and goreleaser write it. */
const GNU = /^\\?(?:sha256:)?([0-9a-fA-F]{16,})[ \t]+\*?(\S.*)$/;
const ALONE = /^(?:sha256:)?([0-9a-fA-F]{16,})$/;

/**
 * Reads a published checksum list: SHA256SUMS, goreleaser's checksums.txt, or `NAME.sha256` for one file. Hashes are
 * taken to be SHA-256 unless the list's name or the line says otherwise.
 * @param file the name or URL of the list
 */
export function readChecksumList(text: string, file: string): ChecksumList {
  const sums: ListedChecksum[] = [];
  const defects: ImportDefect[] = [];
  const other = otherAlgorithm(fileNameOf(file));
  for (const { line, number } of contentLines(text)) {
    const place = { file, field: `line ${number}` };
    const found = readLine(line, file);
    if (found === null) {
      defects.push(importDefect('checksum_line_malformed', place, { line: line.slice(0, 100) }));
      continue;
    }
    const algorithm = found.algorithm ?? other;
    const named = algorithm === null ? found.hash : `${algorithm}:${found.hash}`;
    sums.push({ ...place, name: fileNameOf(found.name), text: named, says: 'sha256' });
  }
  return { sums, defects };
}

function readLine(line: string, file: string): { hash: string; name: string; algorithm: string | null } | null {
  const [, algorithm, bsdName, bsdHash] = BSD.exec(line) ?? [];
  if (algorithm && bsdName && bsdHash)
    return { hash: bsdHash, name: bsdName, algorithm: algorithm.replace(/^SHA2-/, 'SHA') };
  const [, hash, name] = GNU.exec(line) ?? [];
  if (hash && name) return { hash, name, algorithm: null };
  const [, alone] = ALONE.exec(line) ?? [];
  const own = fileNameOf(file).replace(/\.(sha256|sha256sum|sha256\.txt)$/i, '');
  return alone && own !== fileNameOf(file) ? { hash: alone, name: own, algorithm: null } : null;
}

/** The algorithm in a list's file name, if it is not SHA-256. */
function otherAlgorithm(name: string): string | null {
  return (
    /(?:^|[^a-z0-9])(md5|sha-?1|sha-?384|sha-?512|sha3-?256|blake2[bs]?|blake3|b2)(?:sums?)?(?![0-9])/i.exec(
      name,
    )?.[1] ?? null
  );
}

/** The lines with content, without comments and without the PGP armor of a signed list. */
function contentLines(text: string): { line: string; number: number }[] {
  const signature = text.indexOf('-----BEGIN PGP SIGNATURE-----');
  const body = signature < 0 ? text : text.slice(0, signature);
  return body
    .split(/\r?\n/)
    .map((line, index) => ({ line: line.trim(), number: index + 1 }))
    .filter(({ line }) => line !== '' && !/^(#|-----BEGIN PGP SIGNED MESSAGE|Hash: )/.test(line));
}

/** Adds the checksums from the lists to the announcement's files. If two conflict, neither is used. */
export function withChecksums(announcement: Announcement, lists: readonly ChecksumList[]): Announcement {
  const sums = lists.flatMap((list) => list.sums);
  const defects = [...announcement.defects, ...lists.flatMap((list) => list.defects)];
  const files = announcement.files.map((file): AnnouncedFile => {
    const given = sums.filter(({ name }) => name === fileNameOf(file.url) || name === decodedName(file.url));
    const [one, ...others] = file.checksum === null ? given : [...given, file.checksum];
    const other = others.find((sum) => one && sameHash(one) !== sameHash(sum));
    if (one === undefined) return file;
    if (other === undefined) return { ...file, checksum: one };
    return { ...file, checksum: one, disputedBy: other };
  });
  return { ...announcement, files, defects };
}

/** The file name of a URL, with percent escapes decoded. */
export function decodedName(url: string): string {
  return decoded(fileNameOf(url));
}

/**
 * Checks that a checksum list vouches for a download. If the list has the URL's file name, that entry decides.
 * Otherwise any entry may match, because mirrors and release APIs serve files under other names.
 * @returns the reason that it does not; null if it does
 */
export function whyNotListed(
  download: { readonly url: string; readonly checksum: string },
  list: { readonly url: string; readonly text: string },
): string | null {
  const listName = fileNameOf(list.url).replace(/\.(asc|sig)$/, '');
  const sums = readChecksumList(list.text, listName).sums.flatMap(({ name, text }) => {
    const hex = /^(?:sha-?256:)?([0-9a-f]{64})$/i.exec(text)?.[1];
    return hex === undefined ? [] : [{ name, checksum: `sha256:${hex.toLowerCase()}` }];
  });
  if (sums.length === 0) return 'the signed list has no SHA-256 checksums';
  const name = decodedName(download.url);
  const named = sums.filter((sum) => sum.name === name || sum.name === fileNameOf(download.url));
  if ((named.length > 0 ? named : sums).some(({ checksum }) => checksum === download.checksum)) return null;
  return named[0] === undefined
    ? `the signed list has neither ${name} nor its checksum`
    : `the signed list has ${named[0].checksum} for ${name}, but the manifest has ${download.checksum}`;
}
