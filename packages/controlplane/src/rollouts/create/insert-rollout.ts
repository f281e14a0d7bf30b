import { optionsOf } from '@hoodcloud/contracts/http/rollout-options';
import type { CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import { type Db, json } from '../../db/database.ts';
import { appendEvent, rolloutSubject } from '../../events/append-event.ts';
import { loadDownValidators } from '../../nodes/down-validators.ts';
import { noteSeen } from '../release/release-trust.ts';
import { batchOrderOf } from '../store/batch-order-of.ts';
import { insertRolloutRow } from '../store/rollout-row.ts';
import type { RolloutDraft } from './rollout-draft.ts';

/** A draft that has passed validation. */
export type AcceptedDraft = Omit<RolloutDraft, 'problems' | 'trust' | 'hazards' | 'expectedKind'>;

export interface NewRollout {
  readonly id: string;
  readonly actor: string;
  /** The group that it is a component of; null for a standalone rollout. */
  readonly group: { readonly id: string; readonly componentIndex: number; readonly leaderId?: string } | null;
  /** It waits for the chain, as a rollout does that has yielded it. */
  readonly yielded?: boolean;
}

/** The request's batch order; null when it specifies none. */
function storedOrder(request: CreateRolloutRequest) {
  const order = batchOrderOf(request);
  return Object.values(order).some((part) => part !== undefined) ? json(order) : null;
}

/** Inserts a pending rollout with its event. */
export async function insertRollout(
  tx: Db,
  draft: AcceptedDraft,
  { id, actor, group, yielded = false }: NewRollout,
): Promise<void> {
  const { request, upgrade } = draft;
  const { binary_name, target_version, target_binary_url, manifest_content_hash } = upgrade;
  if (binary_name === null || target_version === null || target_binary_url === null || manifest_content_hash === null) {
    throw new Error('a rollout without target passed the rules');
  }
  // Nobody reads the plan of an automatic rollout, and a group's later component may be created long after its plan.
  const isPlanned = !actor.startsWith('system:') && (!group?.componentIndex || group.leaderId !== undefined);
  const down = isPlanned ? await loadDownValidators(tx, request.chain_profile_id, binary_name) : [];
  await insertRolloutRow(tx, {
    id,
    name: request.name ?? null,
    group_id: group?.id ?? null,
    component_index: group?.componentIndex ?? 0,
    leader_id: group?.leaderId ?? null,
    chain_profile_id: request.chain_profile_id,
    node_type: request.node_type,
    node_types: request.node_types ?? null,
    upgrade_id: request.upgrade_id ?? null,
    binary_name,
    source_version: request.source_version ?? null,
    target_version,
    artifact_kind: draft.artifactKind,
    target_binary_url,
    target_binary_checksum: upgrade.target_binary_checksum,
    target_artifact_member: upgrade.target_artifact_member,
    target_artifact_signature: upgrade.target_artifact_signature && json(upgrade.target_artifact_signature),
    artifacts: upgrade.artifacts && json(upgrade.artifacts),
    strategy: request.strategy,
    ...optionsOf(request),
    batch_order: storedOrder(request),
    failure_classes: request.failure_classes ? json(request.failure_classes) : null,
    health_wait_ms: draft.healthWaitMs,
    start_at_height: request.start_at_height ?? null,
    start_at: request.start_at ? new Date(request.start_at) : null,
    windows: request.windows ? json(request.windows) : null,
    stage: request.stage,
    activation: request.activation,
    plan_name: request.activation === 'plan' ? (upgrade.plan_name ?? null) : null,
    drift_policy: upgrade.drift_policy,
    link_policy: upgrade.link_policy,
    hooks: json(upgrade.hooks),
    release_name: upgrade.release_name,
    release_spec: upgrade.release_spec ? json(upgrade.release_spec) : null,
    released_at: upgrade.released_at,
    migration_type: upgrade.migration_type,
    resync: upgrade.resync ?? false,
    recovery_plan: upgrade.recovery_plan,
    two_person_approval: draft.twoPersonApproval,
    start_approval: draft.startApproval,
    manifest_key: upgrade.manifest_key,
    config_changes: json(draft.configChanges),
    manifest_content_hash,
    node_ids: request.node_ids ?? null,
    down_validators: down.map((node) => node.id),
    yielded,
    created_by: actor,
  });
  await noteSeen(tx, upgrade);
  await appendEvent(tx, {
    kind: 'rollout_created',
    ...rolloutSubject(id),
    actor,
    data: { chain_profile_id: request.chain_profile_id, target_version, strategy: request.strategy },
  });
}
