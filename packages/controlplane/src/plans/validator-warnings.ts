import { namesText } from '@hoodcloud/contracts/http/plan-text';
import type { Db } from '../db/database.ts';
import { loadDownValidators } from '../nodes/down-validators.ts';
import { loadSharedKeys, startBansOf } from '../nodes/shared-keys.ts';

/** Names the planned validators whose start could make a second signer. */
export async function validatorWarnings(
  db: Db,
  chain: string,
  binaryName: string,
  nodeIds: readonly string[],
): Promise<string[]> {
  const planned = new Set(nodeIds);
  const bans = startBansOf(await loadSharedKeys(db, chain));
  const banned = nodeIds.flatMap((id) => bans.get(id)?.find((ban) => ban.binaryName === binaryName) ?? []);
  for (const { own } of banned) planned.delete(own.nodeId);
  const down = (await loadDownValidators(db, chain, binaryName)).filter(({ id }) => planned.has(id));
  const warnings = banned.map(
    ({ own, holder }) =>
      `${holder} has loaded the same validator key as ${own.name}, so ${own.name} will not be started.`,
  );
  if (down.length === 0) return warnings;
  return [
    ...warnings,
    `Down: ${namesText(down.map(({ name }) => name))}. A validator that has crashed will be started, unless a host note says otherwise. One that was stopped or disabled stays down. If a standby signs with its key, first run \`hoodcloud-agent stop-node ${binaryName}\` on its host.`,
  ];
}
