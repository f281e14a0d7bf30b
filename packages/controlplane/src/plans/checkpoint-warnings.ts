import { namesText } from '@hoodcloud/contracts/http/plan-text';
import { presetOf } from '@hoodcloud/contracts/presets/extended-profile';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { isWholeChain } from '../nodes/whole-chain.ts';
import type { PreparedRollout, RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import { targetSpecOf } from '../rollouts/create/survey-fleet.ts';
import { checkpointPolicyOf } from '../rollouts/release/rollout-checkpoints.ts';

const WHOLE_CHAIN =
  'You run every validator of this chain. If all its nodes return to their checkpoints, the later blocks are lost and the chain halts.';

/** What no host can report: an older agent ignores the request for a checkpoint, and none sees the whole chain. */
export async function checkpointWarnings(
  db: Db,
  { files }: RolloutSources,
  { draft, nodes }: PreparedRollout,
): Promise<string[]> {
  const rollout = { ...draft.upgrade, ...targetSpecOf(draft, '') };
  const { profile } = await files.chains.profile(rollout.chain_profile_id);
  const preset = presetOf(profile, rollout.binary_name);
  const protectedNodes = nodes.flatMap(({ id, name, version, eligibility }) => {
    const policy = checkpointPolicyOf(rollout, preset, version, rollout.fork !== undefined);
    return policy && eligibility.kind === 'eligible' ? [{ id, name, policy }] : [];
  });
  if (protectedNodes.length === 0) {
    const isUnlisted = rollout.migration_type === 'breaking' && preset !== null && preset.chain_data === undefined;
    return isUnlisted
      ? [`No checkpoint is taken: the preset of ${preset.title} lists no data that is safe to restore.`]
      : [];
  }
  const rows = await db
    .selectFrom('nodes')
    .select('id')
    .where('chain_profile_id', '=', rollout.chain_profile_id)
    .where(sql<boolean>`'checkpoints' = any(agent_capabilities)`)
    .execute();
  const able = new Set(rows.map(({ id }) => id));
  const outdated = protectedNodes.filter(({ id }) => !able.has(id));
  if (outdated.length === 0) {
    const saved = protectedNodes.filter(({ policy }) => policy.mode !== 'off').map(({ id }) => id);
    return (await isWholeChain(db, rollout, saved)) ? [WHOLE_CHAIN] : [];
  }
  const harm = outdated.some(({ policy }) => policy.damageStatedBy !== '') ? ', which damages it' : '';
  return [
    `No checkpoint is taken on ${namesText(outdated.map(({ name }) => name))}, whose agent is too old. A failed upgrade starts the old release on the newer data there${harm}. Upgrade the agent first.`,
  ];
}
