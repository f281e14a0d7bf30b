import type { AnnouncedLocation, ImportDefect } from './import-defects.ts';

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
