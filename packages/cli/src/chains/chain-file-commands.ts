import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ChainFileList, RemovedFiles } from '@hoodcloud/contracts/http/chains';
import type { ChainComponentView, PutComponentRequest } from '@hoodcloud/contracts/http/stored-manifests';
import { chainPathOf } from '@hoodcloud/domain/chain-config/chain-paths';
import type { Command } from 'commander';
import type { Act, CommandIo } from '../command/command-io.ts';
import { UsageError } from '../core/cli-error.ts';

interface RemoveFlags {
  readonly file?: string;
  readonly reason?: string;
  readonly dryRun?: boolean;
}

/** `hoodctl chain add-client`, `export` and `remove`. */
export function addChainFileCommands(chain: Command, act: Act): void {
  chain
    .command('add-client')
    .argument('<chain>', 'the chain')
    .argument('<component>', 'the name under which nodes report the client')
    .description("add a client to the chain's stored profile, or change its preset")
    .option('--preset <name>', 'the preset to follow (default: the one that its hosts recognized)')
    .option('--reason <text>', 'the reason, for the audit log')
    .action(act(addClient));
  chain
    .command('export')
    .argument('<chain>', 'the chain')
    .argument('<directory>', 'where to write the files, in the layout of the config directory')
    .description('write the files in force to a directory')
    .option('--stored', 'only the files that the control plane stored itself')
    .option('--force', 'overwrite files that differ')
    .action(act(exportFiles));
  chain
    .command('remove')
    .argument('<chain>', 'the chain')
    .description('remove a chain that was deleted from the config directory, and its stored files')
    .option('--file <path>', 'remove only this file, such as CHAIN/runtime.yaml')
    .option('--reason <text>', 'the reason, for the audit log')
    .option('--dry-run', 'check whether the action is allowed, without performing it')
    .action(act(remove));
}

async function addClient(
  io: CommandIo,
  [id = '', binary = '']: readonly string[],
  { preset, reason }: PutComponentRequest,
): Promise<void> {
  const answer = await io.api.put<ChainComponentView>(PATHS.chainComponent(id, binary), { preset, reason });
  const how = answer.preset === null ? 'without a preset' : `with the preset ${answer.preset}`;
  io.answer(answer, ({ changed }) => `The profile of ${id} ${changed ? 'now' : 'already'} lists ${binary}, ${how}.\n`);
}

async function exportFiles(
  io: CommandIo,
  [id = '', directory = '']: readonly string[],
  flags: { readonly stored?: boolean; readonly force?: boolean },
): Promise<void> {
  const { items } = await io.api.get<ChainFileList>(PATHS.chainFiles(id));
  const files = items
    // The second test keeps every path inside the directory.
    .filter(({ origin, path }) => (!flags.stored || origin === 'stored') && chainPathOf(path)?.chain === id)
    .map(({ path, content_base64: base64 }) => ({
      path: join(directory, path),
      content: Buffer.from(base64, 'base64'),
    }));
  for (const { path, content } of flags.force ? [] : files) {
    const existing = await readFile(path).catch(() => null);
    if (existing && !existing.equals(content)) {
      throw new UsageError(`${path} exists and differs, so nothing was written. Use --force to overwrite it.`);
    }
  }
  for (const { path, content } of files) {
    await mkdir(dirname(path), { recursive: true })
      .then(() => writeFile(path, content))
      .catch((error: NodeJS.ErrnoException) => {
        throw new UsageError(`Cannot write ${path} (${error.code}).`);
      });
  }
  const paths = files.map(({ path }) => path);
  io.answerVerbatim(paths, () => paths.map((path) => `${path}\n`).join(''));
  if (files.length === 0) io.remark(`${id} has no ${flags.stored ? 'stored' : 'valid'} files.`);
}

async function remove(
  io: CommandIo,
  [id = '']: readonly string[],
  { file, reason, dryRun }: RemoveFlags,
): Promise<void> {
  const query = new URLSearchParams({
    ...(file !== undefined && { path: file }),
    ...(reason !== undefined && { reason }),
    ...(dryRun && { dry_run: 'true' }),
  });
  const resource = file === undefined ? PATHS.chain(id) : PATHS.chainFiles(id);
  const answer = await io.api.delete<RemovedFiles>(`${resource}?${query}`);
  const verb = dryRun ? 'Would remove' : 'Removed';
  io.answerVerbatim(answer, ({ removed }) => removed.map((path) => `${verb} ${path}\n`).join(''));
}
