import type { CreateRolloutBody } from '@hoodcloud/contracts/http/rollout-requests';
import { type RequiredStep, sourceRuleOf } from '@hoodcloud/domain/release/find/upgrade-path';
import { releaseSpecOf } from '../release/release-spec.ts';
import type { RolloutFiles, UpgradeFacts } from './upgrade-definition.ts';

/** Adds which versions the nodes must run. The rules are stored, so that later edits of the files do not affect them. */
export async function withSourceRules(
  { manifests, chains }: RolloutFiles,
  request: CreateRolloutBody,
  upgrade: UpgradeFacts,
  required: readonly RequiredStep[] = [],
): Promise<UpgradeFacts> {
  const { upgrade_id: upgradeId, source_version: source, upgrades_from: listed = [] } = request;
  const { target_version: version, upgrades_from: own = [] } = upgrade;
  // A manual request must name a source version even for a mixed fleet, so there it cannot mean a filter.
  const named = upgradeId !== undefined && source !== undefined ? [source] : [];
  if (version === null || [own, listed, named, required].every(({ length }) => length === 0)) return upgrade;
  const known = (await manifests.list(request.chain_profile_id))
    .filter(({ manifest }) => manifest.binary_name === upgrade.binary_name)
    .map(({ manifest }) => ({ version: manifest.target_version, from: manifest.upgrades_from ?? [] }));
  const lists = [own, ...[listed, named].filter(({ length }) => length > 0)];
  const scheme = await chains.versionScheme(request.chain_profile_id, upgrade.binary_name);
  const rules = lists.flatMap((from) => sourceRuleOf({ version, from }, known, required, scheme) ?? []);
  return rules.length === 0
    ? upgrade
    : { ...upgrade, release_spec: { ...releaseSpecOf(upgrade), source_rules: rules } };
}
