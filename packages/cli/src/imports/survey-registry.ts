import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { readRegistryEntries } from '@hoodcloud/domain/release/import/cosmos-registry';
import { isKnownPlatform } from '@hoodcloud/domain/release/import/platform-name';
import { draftOutlook, withoutGaps } from '@hoodcloud/domain/release-watch/draft-gaps';
import { registryDraft } from '@hoodcloud/domain/release-watch/registry-announcements';
import type { CommandIo } from '../command/command-io.ts';
import { CliError, UsageError } from '../core/cli-error.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { renderTable } from '../output/table.ts';
import { parseJson, readSource } from './read-source.ts';

const OUTCOMES = {
  complete: 'draft: complete',
  needs_member: 'draft: waits for its archive to be read',
  needs_checksum: 'draft: waits for a checksum lookup or an accepted hash',
  unusable: 'no draft',
} as const;

interface SurveyedChain {
  readonly chain: string;
  readonly outcome: keyof typeof OUTCOMES | 'names_no_binary';
  /** The first defect that prevents a draft. */
  readonly reason: string | null;
}

/** `hoodctl import survey`: what the registry source would make of each chain's newest entry. */
export async function surveyRegistry(
  io: CommandIo,
  [checkout = '']: readonly string[],
  { platform }: { readonly platform: readonly string[] },
): Promise<ExitCode> {
  const unknown = platform.find((one) => !isKnownPlatform(one));
  if (unknown !== undefined) throw new UsageError(`--platform ${unknown} is not a platform such as linux/amd64.`);
  const names = await readdir(checkout).catch((error: Error) => {
    throw new UsageError(`${checkout} cannot be read as a directory: ${error.message}`);
  });
  const chains: SurveyedChain[] = [];
  for (const chain of names.sort()) {
    const file = join(checkout, chain, 'versions.json');
    // The registry keeps its template and other ecosystems in directories that begin with "_".
    if (chain.startsWith('_') || !existsSync(file)) continue;
    const entries = readRegistryEntries(parseJson(await readSource(io, file)), file);
    if (entries === null) throw new CliError(`${file} has no list "versions".`);
    const newest = entries.at(-1);
    if (newest === undefined) continue;
    const { draft, problems } = registryDraft(newest, platform.length > 0 ? platform : ['linux/amd64']);
    const outcome = newest.files.length === 0 ? 'names_no_binary' : draftOutlook(draft, problems);
    const reason = outcome === 'unusable' ? withoutGaps(problems).find(({ stops }) => stops)?.code : null;
    chains.push({ chain, outcome, reason: reason ?? null });
  }
  if (chains.length === 0) throw new UsageError(`No directory in ${checkout} has a versions.json with an entry.`);
  io.answer(chains, render);
  return EXIT.done;
}

function render(chains: readonly SurveyedChain[]): string {
  const named = chains.filter(({ outcome }) => outcome !== 'names_no_binary');
  const rows = Object.entries(OUTCOMES).flatMap(([outcome, text]) => {
    const reasons = named.filter((one) => one.outcome === outcome).map(({ reason }) => reason);
    return [...new Set(reasons)]
      .map((reason) => ({ reason, count: reasons.filter((one) => one === reason).length }))
      .sort((a, b) => b.count - a.count)
      .map(({ reason, count }) => [String(count), reason === null ? text : `${text}: ${reason}`]);
  });
  const drafts = named.filter(({ outcome }) => outcome !== 'unusable').length;
  const share = named.length === 0 ? '' : ` (${Math.round((100 * drafts) / named.length)}%)`;
  const total = `Of the newest entries of ${chains.length} chains, ${named.length} name a binary.`;
  return `${renderTable(['entries', 'outcome'], rows)}\n${total} ${drafts} of those${share} yield a draft.\n`;
}
