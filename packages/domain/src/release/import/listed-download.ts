import { fileNameOf } from './announcement.ts';
import { decodedName, readChecksumList } from './checksum-list.ts';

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
