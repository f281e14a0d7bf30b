import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { DraftManifestRequest, DraftManifestView } from '@hoodcloud/contracts/http/upcoming-requests';
import { MIGRATION_TYPES } from '@hoodcloud/domain/state/rollout-strategy-name';
import { type Command, Option } from 'commander';
import type { CommandIo } from '../command/command-io.ts';
import { wholeNumber } from '../command/option-values.ts';
import { confirm } from '../command/questions.ts';
import { CliError } from '../core/cli-error.ts';
import { writeNewFile } from '../imports/finish-import.ts';
import { findUpgrade } from './find-upgrade.ts';
import { showUpgrade } from './show-upgrade.ts';

/** What a person adds to a draft to make it a manifest. */
export interface ManifestFlags {
  readonly migrationType?: DraftManifestRequest['migration_type'];
  readonly recoveryPlan?: string;
  readonly acceptChanged?: boolean;
  readonly revision?: number;
}

export function withManifestOptions(command: Command): Command {
  return command
    .addOption(new Option('--migration-type <type>', 'what the upgrade does to the data').choices(MIGRATION_TYPES))
    .option('--recovery-plan <text>', 'what to do if the upgrade cannot be rolled back')
    .option('--accept-changed', 'take it although a file was replaced after it was first seen')
    .option('--revision <n>', 'fail if the upgrade has changed since "show" gave this revision', wholeNumber);
}

export function manifestChoices(flags: ManifestFlags): DraftManifestRequest {
  const { migrationType: migration_type, recoveryPlan: recovery_plan, acceptChanged: accept_changed, revision } = flags;
  return { migration_type, recovery_plan, accept_changed, revision };
}

async function readDraft(io: CommandIo, given: string, flags: ManifestFlags) {
  const { api } = io;
  const upgrade = await findUpgrade(api, given);
  const manifest = await api.post<DraftManifestView>(
    PATHS.upcomingControl(upgrade.id, 'manifest'),
    manifestChoices(flags),
  );
  for (const { message } of upgrade.problems) io.remark(`! ${message}`);
  return { api, upgrade, manifest };
}

/** `hoodctl upcoming export` */
export async function exportDraft(
  io: CommandIo,
  [given = '']: readonly string[],
  { out, ...flags }: ManifestFlags & { readonly out?: string },
): Promise<void> {
  const { manifest } = await readDraft(io, given, flags);
  const name = basename(`${manifest.upgrade_id}.yaml`);
  const file = out && (await stat(out).catch(() => null))?.isDirectory() ? join(out, name) : out;
  if (file !== undefined) await writeNewFile(file, manifest.content);
  io.answerVerbatim(manifest, () => (file === undefined ? manifest.content : ''));
  const written = file === undefined ? '' : `Written to ${file}. `;
  io.remark(`${written}It belongs at upgrades/${manifest.chain_profile_id}/${name} in the config directory.`);
}

/** `hoodctl upcoming sign`. The signature covers exactly the text that was shown, whatever happens to the draft. */
export async function signDraft(
  io: CommandIo,
  [given = '']: readonly string[],
  flags: ManifestFlags & { readonly key?: string; readonly yes?: boolean; readonly reason?: string },
): Promise<void> {
  const { api, upgrade, manifest } = await readDraft(io, given, flags);
  const { chain_profile_id: chain, upgrade_id: upgradeId, content } = manifest;
  if (manifest.manifest_keys.length === 0) {
    throw new CliError('The control plane cannot check a signature, because HOODCLOUD_MANIFEST_KEYS is not set.', {
      next: `set it to your minisign public key, or commit the manifest: hoodctl upcoming export ${upgrade.id.slice(0, 8)}`,
    });
  }
  for (const line of content.trimEnd().split('\n')) io.remark(line);
  if (!flags.yes && !(await confirm(io, 'Sign this manifest?'))) {
    throw new CliError('Nothing was signed.', { next: `after reviewing it, add --yes --revision ${upgrade.revision}` });
  }
  const signature = await minisign(io, `${upgradeId}.yaml`, content, flags.key);
  await api.put(PATHS.chainManifest(chain, upgradeId), { content, signature, replace: true, reason: flags.reason });
  io.remark(`Stored upgrades/${chain}/${upgradeId}.yaml with your signature.`);
  showUpgrade(io, await api.get<UpcomingUpgradeView>(PATHS.upcomingUpgrade(upgrade.id)));
}

/** minisign asks for the key's password itself, so the secret never passes through this program. */
async function minisign({ context }: CommandIo, name: string, content: string, key?: string): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'hoodctl-sign-'));
  const file = join(directory, basename(name));
  try {
    await writeFile(file, content);
    const args = ['-S', ...(key === undefined ? [] : ['-s', key]), '-m', file];
    // Its prompts go to standard error, which keeps JSON output clean.
    const child = spawn('minisign', args, { stdio: ['inherit', 2, 2], signal: context.interrupted });
    const [code] = await once(child, 'close').catch((cause: NodeJS.ErrnoException) => {
      if (cause.code !== 'ENOENT') throw cause;
      throw new CliError('minisign is not installed.', { next: 'install the minisign package', cause });
    });
    if (code !== 0) throw new CliError('minisign did not sign the manifest.', { next: 'check --key and its password' });
    return await readFile(`${file}.minisig`, 'utf8');
  } finally {
    await rm(directory, { recursive: true });
  }
}
