import { createHash } from 'node:crypto';
import { readAnnouncedChecksum } from '@hoodcloud/domain/release/import/announcement';
import { type AnnouncedLocation, importDefect } from '@hoodcloud/domain/release/import/import-defects';
import { type PlanBinaries, readPlanInfo } from '@hoodcloud/domain/release/import/upgrade-plan';

export interface InfoAccess {
  readonly readText: (url: string) => Promise<string>;
  /** Also fetch a URL without a checksum, whose content the chain has not voted on. */
  readonly allowUnchecked?: boolean;
}

/** Parses a plan's `info`, and fetches it if it is a URL. @throws what `readText` throws */
export async function followPlanInfo(
  info: string,
  place: AnnouncedLocation,
  { readText, allowUnchecked = false }: InfoAccess,
): Promise<PlanBinaries> {
  const read = readPlanInfo(info, place);
  if (read.kind === 'binaries') return read;
  if (read.kind === 'unusable') return { files: [], defects: [read.defect] };
  const { url } = read;
  if (read.checksum === null) {
    const unchecked = importDefect('plan_info_unchecked', place, { url }, !allowUnchecked);
    if (!allowUnchecked) return { files: [], defects: [unchecked] };
    const { files, defects } = binariesIn(await readText(url), url);
    return { files, defects: [unchecked, ...defects] };
  }
  const { checksum, defect, params } = readAnnouncedChecksum(read.checksum);
  if (checksum === null) return { files: [], defects: [importDefect(defect ?? 'checksum_malformed', place, params)] };
  const text = await readText(url);
  const found = `sha256:${createHash('sha256').update(text).digest('hex')}`;
  if (found !== checksum) return { files: [], defects: [importDefect('checksum_differs', place, { found, checksum })] };
  return binariesIn(text, url);
}

function binariesIn(text: string, url: string): PlanBinaries {
  const place = { file: url, field: '' };
  const inside = readPlanInfo(text.trim(), place);
  if (inside.kind === 'binaries') return inside;
  const what = 'A URL that points to another URL';
  const wrong = inside.kind === 'unusable' ? inside.defect : importDefect('file_malformed', place, { what });
  return { files: [], defects: [wrong] };
}
