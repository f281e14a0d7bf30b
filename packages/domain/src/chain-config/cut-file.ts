/** Signs that a file which still parses was only partly written. */
export interface Cut {
  /** `cut`: no edit plausibly gives this. `shortened`: deleting the last lines gives the same. */
  readonly kind: 'cut' | 'shortened';
  /** Where the file ends now. */
  readonly line: number;
}

const LF = 0x0a;
const HASH = 0x23;
/** Includes NUL, which is every second byte of UTF-16. */
const BLANK: ReadonlySet<number> = new Set([0x00, 0x09, LF, 0x0d, 0x20]);

/**
 * Compares a file with its last valid content. Null when nothing suggests a partial write.
 * @param hasComments whether `#` starts a comment, whose loss changes nothing
 */
export function findCut(before: Uint8Array, now: Uint8Array, hasComments: boolean): Cut | null {
  const line = Math.max(1, countLines(now));
  const isPrefix = now.length < before.length && now.every((byte, index) => byte === before[index]);
  const lostLineBreak = endsWithLineBreak(before) && !endsWithLineBreak(now);
  if (!isPrefix) return lostLineBreak && line < countLines(before) ? { kind: 'shortened', line } : null;
  const lost = before.subarray(now.length);
  if (!hasContent(lost, hasComments)) return null;
  const restOfLine = lost.subarray(0, lost.indexOf(LF) + 1);
  const isCut = now.length === 0 || (lostLineBreak && hasContent(restOfLine, hasComments));
  return { kind: isCut ? 'cut' : 'shortened', line };
}

function endsWithLineBreak(bytes: Uint8Array): boolean {
  return bytes.findLast((byte) => byte !== 0) === LF;
}

function countLines(bytes: Uint8Array): number {
  return bytes.reduce((count, byte) => count + (byte === LF ? 1 : 0), endsWithLineBreak(bytes) ? 0 : 1);
}

function hasContent(bytes: Uint8Array, hasComments: boolean): boolean {
  let inComment = false;
  for (const byte of bytes) {
    if (byte === LF) inComment = false;
    else if (hasComments && byte === HASH) inComment = true;
    else if (!inComment && !BLANK.has(byte)) return true;
  }
  return false;
}
