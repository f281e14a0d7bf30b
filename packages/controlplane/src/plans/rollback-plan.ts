import { namesText } from '@hoodcloud/contracts/http/plan-text';
import type { ComponentRollbackView, RollbackPlanView } from '@hoodcloud/contracts/http/rollback-plan';
import { isInFlight } from '@hoodcloud/domain/state/node-upgrade-status';
import { rollbackHooks } from '@hoodcloud/domain/state/vendor-hook';
import { parseConfigChanges } from '../config-rendering/stored-config-change.ts';
import type { Db } from '../db/database.ts';
import { claimantOf, loadClaim } from '../rollouts/claim/claim-chain.ts';
import { isCovered, loadRollbackNodes, type RollbackNode } from '../rollouts/control/rollback-nodes.ts';
import type { RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import { forkHeightOf, releaseSpecOf } from '../rollouts/release/release-spec.ts';
import { storedHooks } from '../rollouts/release/rollout-hooks.ts';
import { ownerOf } from '../rollouts/store/chain-owner.ts';
import type { RolloutRow } from '../rollouts/store/rollout-row.ts';
import { checkRollback } from './hosts/check-rollback.ts';
import { hookView } from './rollout-plan.ts';
import { validatorWarnings } from './validator-warnings.ts';

/** What the rollback of a rollout or a group would do; changes nothing. */
export async function planRollback(
  db: Db,
  sources: RolloutSources,
  of: { readonly id: string } | { readonly group_id: string },
  keepData = false,
): Promise<RollbackPlanView> {
  const rollouts = await db
    .selectFrom('rollouts')
    .selectAll()
    .where((eb) => eb.and(of))
    .orderBy('component_index', 'desc')
    .execute();
  const plan: RollbackPlanView = { needs_acknowledgement: false, components: [] };
  // A host's components go back in the order of their upgrade.
  for (const rollout of rollouts[0]?.leader_id ? rollouts.toReversed() : rollouts) {
    const nodes = await loadRollbackNodes(db, sources.targets.chains, rollout, keepData);
    plan.needs_acknowledgement ||= nodes.some((node) => isCovered(node) && node.needsAcknowledgement);
    const host_checks = await checkRollback(db, sources, rollout, nodes.filter(isCovered));
    plan.components.push({ ...(await componentView(db, rollout, nodes)), host_checks });
  }
  return plan;
}

async function componentView(
  db: Db,
  rollout: RolloutRow,
  all: readonly RollbackNode[],
): Promise<ComponentRollbackView> {
  const nodes = all.filter(isCovered);
  const capabilities = nodes.flatMap((node) => node.capabilities);
  return {
    rollout_id: rollout.id,
    binary_name: rollout.binary_name,
    from_version: rollout.target_version,
    batch_size: Math.min(rollout.batch_size, rollout.max_in_flight ?? rollout.batch_size),
    nodes: nodes.map(({ nodeId, name, previousVersion, risk, message }) => ({
      node_id: nodeId,
      node_name: name,
      to_version: previousVersion,
      data_risk: risk,
      message,
    })),
    hooks: rollbackHooks(storedHooks(rollout), capabilities).map(hookView),
    recovery_plan: rollout.recovery_plan,
    warnings: [
      ...(await validatorWarnings(
        db,
        rollout.chain_profile_id,
        rollout.binary_name,
        nodes.map(({ nodeId }) => nodeId),
      )),
      ...(await chainWarnings(db, rollout)),
      ...nodeWarnings(rollout, all),
      ...configWarnings(rollout),
      ...hookWarnings(rollout, nodes),
    ],
  };
}

/** A sentence that ends in the names; nothing when there are none. */
function naming(label: string, named: readonly { readonly name: string }[]): string[] {
  return named.length === 0 ? [] : [`${label}: ${namesText(named.map(({ name }) => name))}.`];
}

async function chainWarnings(db: Db, rollout: RolloutRow): Promise<string[]> {
  const { chain_profile_id: chain, group_id: groupId, start_at_height: height } = rollout;
  const claimant = claimantOf(rollout);
  // Of a declared fork, each node's risk says that.
  const found =
    claimant.fork && forkHeightOf(rollout) === null
      ? [`If the chain has forked at height ${height}, the previous version cannot follow it.`]
      : [];
  const owner = await ownerOf(db, chain);
  if (owner === null || owner.id === (groupId ?? rollout.id)) return found;
  const claim = groupId === null && height === null ? await loadClaim(db, chain, claimant) : null;
  if (claim !== null && claim.kind !== 'refused') return found;
  return [...found, `The rollback cannot begin until ${owner.type.replace('_', ' ')} ${owner.id} has ended.`];
}

function nodeWarnings({ offline_policy }: RolloutRow, all: readonly RollbackNode[]): string[] {
  const nodes = all.filter(isCovered);
  const newer = [...new Set(all.flatMap(({ changedBy }) => changedBy ?? []))];
  const ifOffline = offline_policy === 'wait' ? 'waited for' : 'left on the new version unless they return in time';
  return [
    ...newer.flatMap((id) =>
      naming(
        `Changed since by rollout ${id}, and left out`,
        all.filter(({ changedBy }) => changedBy === id),
      ),
    ),
    ...naming(
      'Left out until you retry their failed rollback',
      all.filter(({ status, direction }) => status === 'failed' && direction === 'rollback'),
    ),
    ...naming(
      'Left out although they may have the new version, because their upgrade has failed',
      all.filter(({ status, direction }) => status === 'failed' && direction === 'upgrade'),
    ),
    ...naming(
      'In an attempt that finishes first',
      nodes.filter(({ status }) => isInFlight(status)),
    ),
    ...naming(
      `Offline, and ${ifOffline}`,
      nodes.filter(({ online }) => !online),
    ),
  ];
}

function configWarnings(rollout: RolloutRow): string[] {
  const files = [...parseConfigChanges(rollout.config_changes), ...(releaseSpecOf(rollout).config_edits ?? [])];
  return naming(
    "The upgrade's changes to these files are undone too",
    files.map(({ path }) => ({ name: path })),
  );
}

function hookWarnings(rollout: RolloutRow, nodes: readonly RollbackNode[]): string[] {
  const hooks = storedHooks(rollout);
  const run = rollbackHooks(hooks, ['rollback_hooks']).map(({ name }) => name);
  const lasting = hooks.filter(({ name, at }) => at !== 'duty' && !run.includes(name));
  const outdated = nodes.filter(({ capabilities }) => rollbackHooks(hooks, capabilities).length < run.length);
  return [
    ...naming('These hooks have no undo, so their changes remain', lasting),
    ...naming('These agents are too old to run hooks in a rollback', outdated),
  ];
}
