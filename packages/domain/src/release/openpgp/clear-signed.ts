const BEGIN = '-----BEGIN PGP SIGNED MESSAGE-----';

/**
 * Separates a clear-signed message (RFC 9580, section 7) into its text, in the form that was signed, and the armored
 * signatures. Whatever precedes the message is dropped. Null if the file is not clear-signed.
 */
export function splitClearSigned(file: string): { text: string; signatures: string } | null {
  const lines = file.split('\n').map(withoutTrailingBlanks);
  const begin = lines.findIndex((line) => line.endsWith(BEGIN));
  const blank = lines.indexOf('', begin);
  const end = lines.indexOf('-----BEGIN PGP SIGNATURE-----', blank);
  if (begin < 0 || blank < 0 || end < 0) return null;
  const text = lines.slice(blank + 1, end).map((line) => (line.startsWith('- ') ? line.slice(2) : line));
  return { text: text.join('\r\n'), signatures: lines.slice(end).join('\n') };
}

/** A loop, because a regular expression anchored at the end takes quadratic time on a long run of blanks. */
function withoutTrailingBlanks(line: string): string {
  let end = line.length;
  while (end > 0 && ' \t\r'.includes(line.charAt(end - 1))) end--;
  return line.slice(0, end);
}
