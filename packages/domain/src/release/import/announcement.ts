import type { AnnouncedLocation, ImportDefect, ImportDefectCode } from './import-defects.ts';
import { bareVersion } from './version-text.ts';

/** A file that an announcement names for a platform; texts as they were announced. */
export interface AnnouncedFile extends AnnouncedLocation {
  readonly platform: string;
  /** Without its `checksum` query parameter. */
  readonly url: string;
  readonly checksum: AnnouncedChecksum | null;
  /** A conflicting checksum for the same file. Neither one is used. */
  readonly disputedBy?: AnnouncedChecksum;
}

/** A checksum as announced, and where. */
export interface AnnouncedChecksum extends AnnouncedLocation {
  readonly text: string;
  /** Set if the source implies SHA-256, as the name `SHA256SUMS` does. */
  readonly says: 'sha256' | null;
}

/** One announced version, in a form that is independent of its source. */
export interface Announcement {
  readonly place: AnnouncedLocation;
  /** The name of the upgrade; null if not given. */
  readonly name: string | null;
  /** Null if not given, or if the source contradicts itself. */
  readonly version: string | null;
  readonly prerelease: boolean;
  /** The block height of the upgrade; null if not given. */
  readonly height: number | null;
  /** ISO 8601; null if not given. */
  readonly releasedAt: string | null;
  readonly files: readonly AnnouncedFile[];
  /** Platforms that have files, none of which could be chosen. A defect says why. */
  readonly withheld: readonly string[];
  readonly defects: readonly ImportDefect[];
}

/** For a file that cannot be read as an announcement. */
export const NOTHING_ANNOUNCED: Omit<Announcement, 'place' | 'defects'> = {
  name: null,
  version: null,
  prerelease: false,
  height: null,
  releasedAt: null,
  files: [],
  withheld: [],
};

/** Removes `?checksum=…` from a URL. It is go-getter's parameter and is not meant for the server. */
export function splitAddress(address: string): { readonly url: string; readonly checksum: string | null } {
  const [, before = address, query] = /^([^?#]*)\?([^#]*)/.exec(address) ?? [];
  if (query === undefined) return { url: address, checksum: null };
  const parts = query.split('&');
  const given = parts.find((part) => part.startsWith('checksum='));
  const rest = parts.filter((part) => !part.startsWith('checksum='));
  if (given === undefined) return { url: address, checksum: null };
  const url = rest.length === 0 ? before : `${before}?${rest.join('&')}`;
  return { url, checksum: decoded(given.slice('checksum='.length)) };
}

/** Decodes percent escapes. Text with a malformed escape is returned unchanged. */
export function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // such as `%zz`, or bytes that are not UTF-8
  }
}

/** The file name: the last path segment of a URL, without its query. */
export function fileNameOf(url: string): string {
  const path = url.split(/[?#]/)[0] ?? url;
  return path.slice(path.lastIndexOf('/') + 1);
}

/** The value if it is an object, otherwise null. */
export function asRecord(value: unknown): Readonly<Record<string, unknown>> | null {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : null;
}

/** The trimmed value if it is a string that is not blank, otherwise null. */
export function asText(value: unknown): string | null {
  return typeof value === 'string' && value.trim() !== '' ? value.trim() : null;
}

/** Chains encode 64-bit integers as strings. */
export function heightOf(value: unknown): number | null {
  const height = typeof value === 'string' && /^\d{1,15}$/.test(value) ? Number(value) : value;
  return typeof height === 'number' && Number.isInteger(height) && height > 0 ? height : null;
}

/** GitHub's pages for a release, a directory or a file, and its archives of source code. */
const NOT_A_DOWNLOAD = /^\/[^/]+\/[^/]+(\/?$|\/(releases(\/?$|\/tag\/|\/latest\/?$)|tree\/|blob\/|archive\/))/;

/** Why an announced URL cannot be downloaded as a binary; null if it can. */
export function addressDefect(
  url: string,
): 'image_only' | 'url_malformed' | 'url_not_download' | 'url_not_https' | null {
  if (/^(docker|oci):\/\//i.test(url)) return 'image_only';
  if (!URL.canParse(url)) {
    return /^[a-z0-9.-]+(:\d+)?(\/[\w.-]+)+(:[\w.-]+|@sha256:[0-9a-f]+)$/.test(url) ? 'image_only' : 'url_malformed';
  }
  const { protocol, host, pathname, searchParams } = new URL(url);
  // A checksum that was appended without its `?` becomes part of the file name.
  if (/\Wchecksum=/.test(pathname)) return 'url_malformed';
  if (host === 'github.com' && NOT_A_DOWNLOAD.test(pathname) && !searchParams.has('raw')) return 'url_not_download';
  if (protocol === 'https:') return null;
  return protocol === 'http:' ? 'url_not_https' : 'url_malformed';
}

/** The release tag in a download URL of GitHub or a similar host. A monorepo's tag may contain `/`. */
export function releaseInAddress(url: string): string | null {
  const tag = /^[^?#]*?\/releases\/download\/([^?#]+)\/[^/?#]*(?:[?#]|$)/.exec(url)?.[1];
  return tag === undefined ? null : decoded(tag);
}

/** Whether a tag is that of a version, possibly with a build's timestamp after it. */
export function isReleaseOf(tag: string, version: string): boolean {
  return [tag, tag.replace(/-\d{8,}$/, '')].some((one) => bareVersion(one) === bareVersion(version));
}

/** By the file's name. Null for a binary or a Debian package, which have no member to name. */
export function archiveKind(url: string): 'archive' | 'unsupported' | null {
  const name = fileNameOf(url).toLowerCase();
  if (/\.(tar\.(gz|xz|bz2|zst)|tgz|txz|tbz2?|zip)$/.test(name)) return 'archive';
  return /\.(tar|gz|xz|bz2|zst|lz4|7z|rar|rpm|dmg|pkg)$/.test(name) ? 'unsupported' : null;
}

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
