import { readTextFile, readYamlBytes } from '@hoodcloud/contracts/common/read-input-file';
import { upgradeManifestSchema } from '@hoodcloud/contracts/files/upgrade-manifest';
import { FileFormatError, parseYamlFile } from '@hoodcloud/contracts/files/yaml-file';
import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ManifestView } from '@hoodcloud/contracts/http/chains';
import type { PutManifestInput } from '@hoodcloud/contracts/http/stored-manifests';
import type { CommandIo } from '../command/command-io.ts';
import { UsageError } from '../core/cli-error.ts';

/** `hoodctl manifest push FILE`: stores a manifest in the control plane, with `FILE.minisig` if there is one. */
export async function pushManifest(
  io: CommandIo,
  [file = '']: readonly string[],
  { replace = false, reason }: { readonly replace?: boolean; readonly reason?: string },
): Promise<void> {
  const bytes = await readYamlBytes(file).catch((error: Error) => {
    throw new UsageError(`${file} can't be read: ${error.message}`);
  });
  // The signature covers the bytes, so they must survive the trip as JSON text.
  const content = bytes.toString('utf8');
  if (!Buffer.from(content).equals(bytes)) throw new UsageError(`${file} must be saved as UTF-8.`);
  const { chain_profile_id, upgrade_id } = namesOf(file, bytes);
  const signature = await readTextFile(`${file}.minisig`).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw new UsageError(`${file}.minisig can't be read: ${error.message}`);
  });
  const body: PutManifestInput = { content, replace, ...(signature && { signature }), ...(reason && { reason }) };
  const stored = await (await io.api()).put<ManifestView>(PATHS.chainManifest(chain_profile_id, upgrade_id), body);
  io.answer(stored, (manifest) => `Stored ${manifest.file}\n`);
  io.remark(`Next: hoodctl upgrade ${chain_profile_id} ${stored.upgrade?.target_version}`);
}

function namesOf(file: string, bytes: Buffer): { chain_profile_id: string; upgrade_id: string } {
  try {
    return parseYamlFile(file, bytes, upgradeManifestSchema);
  } catch (error) {
    if (!(error instanceof FileFormatError)) throw error;
    throw new UsageError(`${file} is not a valid manifest.`, { details: error.problems });
  }
}
