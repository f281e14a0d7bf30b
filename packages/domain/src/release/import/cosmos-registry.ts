import {
  type AnnouncedFile,
  type Announcement,
  asRecord,
  asText,
  heightOf,
  isReleaseOf,
  NOTHING_ANNOUNCED,
  releaseInAddress,
} from './announcement.ts';
import { type AnnouncedLocation, type ImportDefect, importDefect } from './import-defects.ts';
import { readBinaries } from './upgrade-plan.ts';
import { bareVersion, isPrerelease } from './version-text.ts';

/** What to read from a registry file. */
export interface RegistryQuestion {
  /** Name of the file for messages. */
  readonly file: string;
  /** `name`, `tag` or `recommended_version` of the entry. */
  readonly version: string;
  /** The version that the operator gave; null to use the file's. */
  readonly targetVersion: string | null;
}

interface Entry {
  readonly value: Readonly<Record<string, unknown>>;
  readonly field: string;
}

/**
 * Reads one version from the Cosmos chain registry: from the list in `versions.json`, or from `chain.json`, whose
 * `codebase` is the current version.
 */
export function readCosmosRegistry(document: unknown, question: RegistryQuestion): Announcement {
  const { file, version } = question;
  const place = (field: string): AnnouncedLocation => ({ file, field });
  const entries = entriesOf(document);
  if (entries === null) {
    const what = 'This is neither a versions.json ("versions") nor a chain.json ("codebase")';
    return nothing(place(''), [importDefect('file_malformed', place(''), { what })]);
  }
  const named = entries.filter(({ value }) => value.name === version);
  const found = named.length > 0 ? named : entries.filter(({ value }) => spellings(value).includes(version));
  const [entry] = found;
  if (entry === undefined) {
    const known = entries.map(({ value }) => asText(value.name) ?? spellings(value)[0] ?? '?').join(', ');
    return nothing(place('versions'), [importDefect('version_unknown', place('versions'), { version, known })]);
  }
  if (found.length > 1) {
    const places = found.map(({ field }) => field).join(' and ');
    return nothing(place(entry.field), [importDefect('version_duplicate', place(entry.field), { version, places })]);
  }
  return announced(entry, question);
}

/** The distinct entry names of a registry file, in file order. */
export function entryNames(document: unknown): readonly string[] {
  const entries = entriesOf(document) ?? [];
  return [...new Set(entries.flatMap(({ value }) => [asText(value.name) ?? spellings(value)[0] ?? []].flat()))];
}

/** Every entry of a registry file, in file order, which is oldest first; null if it is another kind of file. */
export function readRegistryEntries(document: unknown, file: string): Announcement[] | null {
  return entriesOf(document)?.map((entry) => announced(entry, { file, targetVersion: null })) ?? null;
}

function entriesOf(document: unknown): Entry[] | null {
  const whole = asRecord(document);
  if (whole === null) return null;
  if (Array.isArray(whole.versions)) {
    return whole.versions.map((value, index) => ({ value: asRecord(value) ?? {}, field: `versions[${index}]` }));
  }
  const codebase = asRecord(whole.codebase);
  return codebase && [{ value: codebase, field: 'codebase' }];
}

function spellings({ tag, recommended_version }: Entry['value']): string[] {
  return [asText(tag), asText(recommended_version)].filter((one) => one !== null);
}

function announced({ value, field }: Entry, { file, targetVersion }: Omit<RegistryQuestion, 'version'>): Announcement {
  const at = (name: string): AnnouncedLocation => ({ file, field: `${field}.${name}` });
  const name = asText(value.name);
  const { files, defects: wrong } = readBinaries(asRecord(value.binaries) ?? {}, at('binaries'));
  const { version, defects } = versionOf(value, at, targetVersion ?? recommendedRelease(value, files));
  const height = heightOf(value.height);
  if (height === null) defects.push(importDefect('height_missing', at('height')));
  return {
    place: { file, field },
    name: name ?? version,
    version,
    prerelease: version !== null && isPrerelease(version),
    height,
    releasedAt: null,
    files,
    withheld: [],
    defects: [...defects, ...wrong],
  };
}

/** `tag` often stays at an upgrade's first release, while the recommended version and the binaries move on together. */
function recommendedRelease(value: Entry['value'], files: readonly AnnouncedFile[]): string | null {
  const recommended = asText(value.recommended_version);
  if (recommended === null || bareVersion(recommended) === bareVersion(asText(value.tag) ?? recommended)) return null;
  const agree = files.every(({ url }) => isReleaseOf(releaseInAddress(url) ?? '', recommended));
  return files.length > 0 && agree ? recommended : null;
}

/** The version of the binaries. A version that the operator gave overrides the file. */
function versionOf(
  value: Entry['value'],
  at: (name: string) => AnnouncedLocation,
  wanted: string | null,
): { version: string | null; defects: ImportDefect[] } {
  const tag = asText(value.tag);
  const recommended = asText(value.recommended_version);
  if (wanted !== null) return { version: wanted, defects: [] };
  if (tag === null && recommended === null) {
    return {
      version: null,
      defects: [importDefect('version_missing', at('tag'), { name: asText(value.name) ?? '?' })],
    };
  }
  if (tag === null || recommended === null || tag === recommended) return { version: tag ?? recommended, defects: [] };
  const params = { tag, recommended };
  if (bareVersion(tag) === bareVersion(recommended)) {
    return { version: tag, defects: [importDefect('version_spelled_twice', at('recommended_version'), params)] };
  }
  return { version: null, defects: [importDefect('version_disputed', at('recommended_version'), params)] };
}

function nothing(place: AnnouncedLocation, defects: readonly ImportDefect[]): Announcement {
  return { ...NOTHING_ANNOUNCED, place, defects };
}
