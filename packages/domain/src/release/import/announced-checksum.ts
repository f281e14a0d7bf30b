import type { AnnouncedChecksum } from './announcement.ts';
import type { ImportDefectCode } from './import-defects.ts';

/** What an announced checksum is: a SHA-256, or what is wrong with it. */
export interface ChecksumReading {
  /** `sha256:<64 hex>`; null if unusable. A hash without an algorithm must still be verified against the file. */
  readonly checksum: string | null;
  readonly defect: ImportDefectCode | null;
  readonly params: Readonly<Record<string, string>>;
}

/** Hash algorithms by their length in hex digits. */
const LENGTHS: Readonly<Record<number, string>> = { 32: 'MD5', 40: 'SHA-1', 96: 'SHA-384', 128: 'SHA-512' };

/**
 * Reads `sha256:<hex>`, or a bare hash if its source says that it is SHA-256. Nothing is trimmed, padded or assumed: 65
 * digits are not a mistyped SHA-256, and 64 bare digits may be another algorithm.
 * @param says the algorithm that the source implies; null if only the text can name it
 */
export function readAnnouncedChecksum(text: string, says: 'sha256' | null = null): ChecksumReading {
  const bad = (defect: ImportDefectCode, more: Record<string, string> = {}) => ({
    checksum: null,
    defect,
    params: { checksum: text, ...more },
  });
  const [, named, digits = ''] = /^(?:([A-Za-z0-9-]+):)?(.*)$/s.exec(text.trim()) ?? [];
  const algorithm = named?.toLowerCase() ?? says;
  if (algorithm !== null && algorithm !== 'sha256' && algorithm !== 'sha-256') {
    return bad('checksum_wrong_algorithm', { algorithm: algorithm.toUpperCase() });
  }
  const hex = /^[0-9a-f]+$/i.test(digits);
  const byLength = hex ? LENGTHS[digits.length] : undefined;
  if (byLength !== undefined) return bad('checksum_wrong_algorithm', { algorithm: `${byLength} by its length` });
  if (!hex || digits.length !== 64) {
    const length = hex ? `${digits.length}` : `${digits.length} characters, not all hex digits`;
    return bad('checksum_malformed', { length });
  }
  const checksum = `sha256:${digits.toLowerCase()}`;
  if (algorithm === null) return { checksum, defect: 'checksum_without_algorithm', params: { checksum: text } };
  if (digits !== digits.toLowerCase()) return { checksum, defect: 'checksum_upper_case', params: { checksum: text } };
  return { checksum, defect: null, params: {} };
}

/** A comparison key that is equal for two notations of one SHA-256. Any other text must match exactly. */
export function sameHash({ text, says }: AnnouncedChecksum): string {
  return readAnnouncedChecksum(text, says).checksum ?? text;
}
