import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { AutomaticFacts } from '@hoodcloud/domain/automatic/automatic-facts';
import { nextRollout } from '@hoodcloud/domain/automatic/next-rollout';
import { hasNodeType } from '@hoodcloud/domain/node/node-types';
import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import { isEndedRollout } from '@hoodcloud/domain/state/rollout-status';
import type { Db } from '../db/database.ts';
import type { ChainReaders } from '../manifests/chain-files.ts';
import { loadArmedRollouts } from '../rollouts/claim/claim-chain.ts';
import { fieldsOf, targetArtifacts } from '../rollouts/release/target-artifacts.ts';
import type { RolloutRow } from '../rollouts/store/rollout-row.ts';

/**
 * If a policy has armed a fork and would now choose another release for it, removes the fork's rollouts from the facts.
 * The policy then starts another, which replaces them. A release that has a rollout, even a canceled one, is not new.
 */
export async function withoutOutdatedRelease(
  db: Db,
  { manifests }: ChainReaders,
  upgrade: UpcomingUpgradeView,
  facts: AutomaticFacts,
): Promise<AutomaticFacts> {
  const armed = facts.rollouts.findLast(({ status }) => !isEndedRollout(status));
  if (facts.height === null || !armed?.automatic || armed.status !== 'running') return facts;
  const ids = facts.rollouts.map(({ id }) => id);
  const rows = await db.selectFrom('rollouts').selectAll().where('id', 'in', ids).execute();
  const nodeTypes = facts.nodeTypes.filter(({ nodeType }) => hasNodeType(armed.nodeTypes, nodeType));
  const own = nextRollout(nodeTypes, true, facts.scheme)?.manifest;
  const hash = own && (await manifests.get(facts.chain, own.upgradeId)).contentHash;
  const armedRow = rows.find(({ id }) => id === armed.id);
  const isNew = hash
    ? rows.every((row) => row.manifest_content_hash !== hash)
    : rows.every((row) => differsFromDraft(row, upgrade)) && armedRow !== undefined && (await isAdopted(db, armedRow));
  if (!isNew || (await loadArmedRollouts(db, facts.chain)).length === 0) return facts;
  return { ...facts, nodeTypes, rollouts: [], chainOwner: null };
}

/** Whether the rollout installs a file that the upgrade's draft does not name. */
export function differsFromDraft(rollout: RolloutRow, { draft }: UpcomingUpgradeView): boolean {
  const checksums = draft?.files.flatMap(({ checksum }) => (checksum === null ? [] : bareSha256(checksum))) ?? [];
  const installed = fieldsOf(targetArtifacts(rollout)).map(({ artifact }) => bareSha256(artifact.checksum));
  return checksums.length > 0 && installed.some((checksum) => !checksums.includes(checksum));
}

/** Whether the rollout's manifest was made from a draft. */
export async function isAdopted(db: Db, rollout: RolloutRow): Promise<boolean> {
  const adopted = await db
    .selectFrom('adopted_manifests')
    .select('content_hash')
    .where('chain_profile_id', '=', rollout.chain_profile_id)
    .where('content_hash', '=', rollout.manifest_content_hash)
    .executeTakeFirst();
  return adopted !== undefined;
}
