/**
 * Decodes a text file: UTF-8, or UTF-16 with the byte order mark that Windows writes. The mark is dropped, and a lone
 * CR becomes LF.
 */
export function decodeText(bytes: Uint8Array): string {
  const encoding = isUtf16(bytes) ? (bytes[0] === 0xff ? 'utf-16le' : 'utf-16be') : 'utf-8';
  return withoutLoneCr(new TextDecoder(encoding).decode(bytes));
}

/** Whether the bytes start with the byte order mark of UTF-16. */
export function isUtf16(bytes: Uint8Array): boolean {
  const mark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  return mark === 0xfffe || mark === 0xfeff;
}

/** Most parsers do not end a line at CR alone. The text keeps its length, so positions in it stay valid. */
export function withoutLoneCr(text: string): string {
  return text.replaceAll(/\r(?!\n)/g, '\n');
}
