import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ManifestView } from '@hoodcloud/contracts/http/chains';
import { forkText } from '@hoodcloud/domain/fork/fork';
import { nodeTypesText } from '@hoodcloud/domain/node/node-types';
import type { CommandIo } from '../command/command-io.ts';
import { renderTable } from '../output/table.ts';

/** `hoodctl manifest list CHAIN`: the manifests that the control plane has, including invalid ones. */
export async function listManifests(io: CommandIo, [chain = '']: readonly string[]): Promise<void> {
  const { items } = await (await io.api()).get<{ items: ManifestView[] }>(PATHS.chainManifests(chain));
  io.answer(items, renderManifests);
  if (items.length === 0) io.remark(`No manifests found. Add upgrades/${chain}/UPGRADE.yaml to the config directory.`);
}

function renderManifests(manifests: readonly ManifestView[]): string {
  const rows = manifests.map(({ upgrade_id, upgrade, signature, content_hash, problems }) => [
    upgrade_id,
    upgrade && nodeTypesText(upgrade),
    upgrade && `${upgrade.binary_name} ${upgrade.target_version}${upgrade.fork ? ` (${forkText(upgrade.fork)})` : ''}`,
    upgrade?.migration_type,
    signature.replace('_', ' '),
    problems.length === 0 ? 'yes' : 'no',
    content_hash,
  ]);
  const table = renderTable(['upgrade', 'type', 'target', 'migration', 'signature', 'usable', 'content hash'], rows);
  return table + manifests.flatMap(({ problems }) => problems.map((problem) => `✗ ${problem}\n`)).join('');
}
