import { type AnnouncedFile, type Announcement, asRecord, asText, heightOf, splitAddress } from './announcement.ts';
import { type AnnouncedLocation, type ImportDefect, importDefect } from './import-defects.ts';
import { isPrerelease } from './version-text.ts';

/** A chain's plan for its next upgrade. */
export interface UpgradePlan {
  readonly name: string | null;
  readonly height: number | null;
  /** The text of `info`: JSON, a URL, or any other text from the proposal. */
  readonly info: string;
  readonly place: AnnouncedLocation;
}

/** Binaries that were found, and what is wrong with what was read. */
export interface PlanBinaries {
  readonly files: readonly AnnouncedFile[];
  readonly defects: readonly ImportDefect[];
}

/** What `info` leads to: binaries, another file that holds them, or nothing that can be used. */
export type PlanInfo =
  | ({ readonly kind: 'binaries' } & PlanBinaries)
  | { readonly kind: 'elsewhere'; readonly url: string; readonly checksum: string | null }
  | { readonly kind: 'unusable'; readonly defect: ImportDefect };

/**
 * Finds the plan in any of these: a bare plan, Cosmovisor's `upgrade-info.json`, the output of `query upgrade plan`, a
 * proposal, or the text of `info` itself.
 * @param document the text's value, if the caller can read more than JSON
 */
export function findUpgradePlan(text: string, file: string, document: unknown = parsed(text)): UpgradePlan {
  const alone = { name: null, height: null, info: text.trim(), place: { file, field: '' } };
  const whole = asRecord(document);
  if (whole === null) return typeof document === 'string' ? { ...alone, info: document.trim() } : alone;
  for (const [field, value] of candidates(whole)) {
    const plan = asRecord(value);
    // The SDK omits an empty `info`.
    if (plan === null || !('info' in plan || ('name' in plan && 'height' in plan && !('binaries' in plan)))) continue;
    const info = typeof plan.info === 'string' ? plan.info.trim() : JSON.stringify(plan.info ?? '');
    const at = field === '' ? 'info' : `${field}.info`;
    return { name: asText(plan.name), height: heightOf(plan.height), info, place: { file, field: at } };
  }
  return 'binaries' in whole ? { ...alone, info: JSON.stringify(whole) } : alone;
}

function candidates(whole: Readonly<Record<string, unknown>>): (readonly [field: string, value: unknown])[] {
  const proposal = asRecord(whole.proposal) ?? whole;
  const before = proposal === whole ? '' : 'proposal.';
  const messages = Array.isArray(proposal.messages) ? proposal.messages : [];
  return [
    ['', whole],
    ['plan', whole.plan],
    ...messages.flatMap((message, index) => plansIn(message, `${before}messages[${index}]`)),
    ...plansIn(proposal.content, `${before}content`),
  ];
}

/** The SDK's CLI wraps a message in `value`, and a legacy proposal in `content`. */
function plansIn(message: unknown, field: string, depth = 0): (readonly [field: string, value: unknown])[] {
  const fields = asRecord(message);
  if (fields === null || depth > 3) return [];
  const wrapped = ['value', 'content'].flatMap((name) => plansIn(fields[name], `${field}.${name}`, depth + 1));
  return [[`${field}.plan`, fields.plan], ...wrapped];
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null; // `info` may be a URL or any text; the caller reports what is wrong with it
  }
}

/**
 * Reads `info`, or the file it names, as Cosmovisor does:
 * `{"binaries": {"linux/amd64": "https://…?checksum=sha256:…"}}`.
 */
export function readPlanInfo(info: string, place: AnnouncedLocation): PlanInfo {
  if (info === '' || info === '""') return { kind: 'unusable', defect: importDefect('plan_info_empty', place) };
  if (/^[a-z][a-z0-9+.-]*:\/\/\S+$/i.test(info)) return { kind: 'elsewhere', ...splitAddress(info) };
  const binaries = asRecord(asRecord(parsed(info))?.binaries);
  // Many proposals describe the upgrade in words here, which is no sign of damage.
  if (binaries === null && place.field.endsWith('info') && /^\p{L}/u.test(info)) {
    return { kind: 'unusable', defect: importDefect('binaries_missing', place) };
  }
  if (binaries === null) {
    const what = `Neither JSON with "binaries" nor a URL: "${info.slice(0, 60)}"`;
    return { kind: 'unusable', defect: importDefect('file_malformed', place, { what }) };
  }
  return { kind: 'binaries', ...readBinaries(binaries, { ...place, field: joined(place.field, 'binaries') }) };
}

/** Reads the files from a map of platform to URL, with the checksum in the URL. */
export function readBinaries(
  binaries: Readonly<Record<string, unknown>>,
  { file, field }: AnnouncedLocation,
): PlanBinaries {
  const files: AnnouncedFile[] = [];
  const defects: ImportDefect[] = [];
  for (const [platform, address] of Object.entries(binaries)) {
    const place = { file, field: `${field}.${platform}` };
    if (typeof address === 'string') {
      const { url, checksum } = splitAddress(address.trim());
      files.push({
        ...place,
        platform,
        url,
        checksum: checksum === null ? null : { ...place, text: checksum, says: null },
      });
    } else {
      defects.push(importDefect('file_malformed', place, { what: 'A URL must be a string' }));
    }
  }
  if (files.length === 0 && defects.length === 0) defects.push(importDefect('binaries_missing', { file, field }));
  return { files, defects };
}

function joined(field: string, name: string): string {
  return field === '' ? name : `${field}.${name}`;
}

/** Builds the announcement from a plan and its binaries. Only the operator can supply their version. */
export function planAnnouncement(
  { name, height, place }: UpgradePlan,
  read: PlanBinaries,
  targetVersion: string | null,
): Announcement {
  const defects = [...read.defects];
  if (targetVersion === null) defects.push(importDefect('version_missing', place, { name: name ?? 'the plan' }));
  if (height === null) defects.push(importDefect('height_missing', place));
  const prerelease = targetVersion !== null && isPrerelease(targetVersion);
  return {
    place,
    name,
    version: targetVersion,
    prerelease,
    height,
    releasedAt: null,
    files: read.files,
    withheld: [],
    defects,
  };
}
