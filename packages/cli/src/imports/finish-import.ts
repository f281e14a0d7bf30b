import { writeFile } from 'node:fs/promises';
import { upgradeManifestSchema } from '@hoodcloud/contracts/files/upgrade-manifest';
import { FileFormatError, parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import type { Announcement } from '@hoodcloud/domain/release/import/announcement';
import { readChecksumList, withChecksums } from '@hoodcloud/domain/release/import/checksum-list';
import { evaluateAnnouncement } from '@hoodcloud/domain/release/import/evaluate-announcement';
import { defectLine, type ImportDefect } from '@hoodcloud/domain/release/import/import-defects';
import type { CommandIo } from '../command/command-io.ts';
import { UsageError } from '../core/cli-error.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { type ImportOptions, wishesOf } from './import-options.ts';
import { manifestYaml } from './manifest-yaml.ts';
import { readSource } from './read-source.ts';
import { verifyArtifacts } from './verify-artifacts.ts';

/**
 * Reports every defect, and creates the manifest if none of them is an error.
 * @throws UsageError if the names in the options make the manifest invalid, or `--out` already exists
 */
export async function finishImport(
  io: CommandIo,
  announcement: Announcement,
  options: ImportOptions,
): Promise<ExitCode> {
  const lists = await Promise.all(options.checksums.map((from) => readSource(io, from)));
  const summed = withChecksums(
    announcement,
    lists.map(({ text, name }) => readChecksumList(text, name)),
  );
  const { artifacts, defects: announced } = evaluateAnnouncement(summed, wishesOf(options));
  const found = options.verify ? await verifyArtifacts(io, artifacts) : [];
  const defects = [...announced, ...found];
  const safe = artifacts.length > 0 && !defects.some(({ stops }) => stops);
  const yaml = safe ? manifestYaml(announcement, artifacts, namesOf(announcement, options)) : null;
  const manifest = yaml === null ? null : checked(yaml);
  for (const defect of defects) io.remark(render(defect));
  if (yaml !== null && options.out !== undefined) await writeNewFile(options.out, yaml);
  io.answerVerbatim({ manifest, defects }, () => (options.out === undefined ? (yaml ?? '') : ''));
  if (yaml === null) {
    io.remark('No manifest was created. The codes are explained in docs/reference/import-defects.md');
    return EXIT.failed;
  }
  if (options.out !== undefined) io.remark(`Written to ${options.out}. Next: hoodctl manifest lint ${options.out}`);
  return EXIT.done;
}

function namesOf({ name }: Announcement, { upgradeId = name ?? '', chain, type, binary }: ImportOptions) {
  return { upgradeId, chain, nodeType: type, binary };
}

/** The manifest as the control plane would read it. */
function checked(yaml: string) {
  try {
    return parseYamlFile('manifest', yaml, upgradeManifestSchema);
  } catch (error) {
    if (!(error instanceof FileFormatError)) throw error;
    throw new UsageError('The given names do not produce a valid manifest.', {
      details: error.problems,
      next: 'pass --upgrade-id, --chain, --type and --binary values that match the chain profile',
    });
  }
}

/** Writes the file of `--out`. @throws UsageError if it exists or cannot be written */
export async function writeNewFile(file: string, yaml: string): Promise<void> {
  await writeFile(file, yaml, { flag: 'wx' }).catch((error: NodeJS.ErrnoException) => {
    const why =
      error.code === 'EEXIST' ? 'already exists and will not be overwritten' : `can't be written: ${error.message}`;
    throw new UsageError(`${file} ${why}`, { next: 'choose another file with --out' });
  });
}

function render(defect: ImportDefect): string {
  return `${defect.stops ? '✗' : '!'} ${defectLine(defect)}\n    ${defect.advice}`;
}
