import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { UploadView } from '@hoodcloud/contracts/http/stored-manifests';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import { parseUploadUrl } from '@hoodcloud/domain/release/stored-file';
import { renderAge } from '@hoodcloud/domain/time/duration-text';
import type { Command } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { CliError } from '../core/cli-error.ts';
import { renderPairs, renderTable } from '../output/table.ts';
import { readLocalFile, uploadFile } from './upload-file.ts';

interface Why {
  readonly reason?: string;
}

const SHORT_CHECKSUM = 12;

/** `hoodctl upload …` */
export function addUploadCommands(program: Command, act: Act): void {
  const upload = program.command('upload').description('files that the control plane stores and serves to hosts');
  upload
    .command('add')
    .argument('<chain>', 'the chain that it is for')
    .argument('<file>', 'a binary, an archive or a signature')
    .description('upload a file, and print the URL and checksum for a manifest')
    .option('--reason <text>', 'reason, recorded in the audit log')
    .action(act<Why>(add));
  upload.command('list').description('list uploads and what needs them, newest first').action(act(list));
  upload
    .command('remove')
    .argument('<checksum>', 'its checksum, a prefix of that, or its URL')
    .description('delete an upload that nothing needs')
    .option('--reason <text>', 'reason, recorded in the audit log')
    .action(act<Why>(remove));
}

async function add(io: CommandIo, [chain = '', path = '']: readonly string[], { reason }: Why): Promise<void> {
  const upload = await uploadFile(io, await readLocalFile(path, io.context.interrupted), { chain, reason });
  io.answer(upload, ({ url, checksum }) =>
    renderPairs([
      ['URL', url],
      ['Checksum', checksum],
    ]),
  );
}

async function allUploads(io: CommandIo): Promise<UploadView[]> {
  return (await io.api.get<{ items: UploadView[] }>(PATHS.uploads)).items;
}

async function list(io: CommandIo): Promise<void> {
  const uploads = await allUploads(io);
  const row = (upload: UploadView): string[] => [
    bareSha256(upload.checksum).slice(0, SHORT_CHECKSUM),
    upload.name,
    bytesText(upload.size_bytes),
    upload.chain_profile_id,
    `${renderAge(upload.created_at, io.context.now())} by ${upload.created_by}`,
    upload.needed_by.length > 0 ? `for ${upload.needed_by.join(', ')}` : `until ${upload.kept_until}`,
  ];
  io.answer(uploads, (all) => renderTable(['checksum', 'name', 'size', 'chain', 'uploaded', 'kept'], all.map(row)));
  if (uploads.length === 0) io.remark('No uploads found.');
}

async function remove(io: CommandIo, [given = '']: readonly string[], { reason }: Why): Promise<void> {
  const prefix = bareSha256(parseUploadUrl(given)?.checksum ?? given);
  const [upload, second] = (await allUploads(io)).filter(
    ({ checksum }) => prefix !== '' && bareSha256(checksum).startsWith(prefix),
  );
  if (!upload || second) {
    const what = upload ? `More than one upload begins with "${given}".` : `There is no upload "${given}".`;
    throw new CliError(what, { next: 'hoodctl upload list' });
  }
  const removed = await io.api.delete<UploadView>(PATHS.upload(bareSha256(upload.checksum)), { reason });
  io.answer(removed, ({ name }) => `Deleted ${name}.\n`);
}
