import { randomUUID } from 'node:crypto';
import type { CreateRolloutGroupRequest, RolloutGroupPlanView } from '@hoodcloud/contracts/http/rollout-groups';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { deadlineWarning } from '@hoodcloud/domain/group/group-deadline';
import { type Db, databaseNow, json } from '../db/database.ts';
import { appendEvent } from '../events/append-event.ts';
import { planView } from '../plans/rollout-plan.ts';
import type { RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import { takeChain } from '../rollouts/store/chain-owner.ts';
import { RolloutActiveError, RolloutRulesError } from '../rollouts/store/rollout-errors.ts';
import { type CompleteGroupRequest, completeRequest } from './complete-request.ts';
import type { StoredComponent } from './group-row.ts';
import { type PreparedComponent, type PreparedGroup, prepareGroup } from './prepare-group.ts';

/**
 * Creates a pending group in the caller's transaction: inserts the row with the drafts of all components, claims the
 * chain and appends the event. Manifests and templates are read only now.
 * @returns its id
 * @throws RolloutRulesError with all violations; RolloutActiveError when the only one is that the chain is taken
 */
export async function createGroup(
  tx: Db,
  sources: RolloutSources,
  body: CreateRolloutGroupRequest,
  actor: string,
): Promise<string> {
  const request = await completeRequest(sources.files, body);
  const id = randomUUID();
  const prepared = await prepareGroup(tx, sources, request, id);
  refuseBroken(request, prepared);
  const { failure_policy } = request;
  if (failure_policy === undefined) throw new Error('a group without a failure policy passed the rules');
  await takeChain(tx, request.chain_profile_id, { type: 'rollout_group', id });
  await tx
    .insertInto('rollout_groups')
    .values({
      id,
      chain_profile_id: request.chain_profile_id,
      node_type: request.node_type,
      failure_policy,
      component_order: json(prepared.components.map(stored)),
      desired_versions: json(request.desired_versions),
      strategy: request.strategy,
      gate_timeout_ms: request.gate_timeout_ms,
      stage: request.stage ?? false,
      host_by_host: request.host_by_host ?? false,
      deadline: request.deadline === undefined ? null : new Date(request.deadline),
      created_by: actor,
    })
    .execute();
  await appendEvent(tx, {
    kind: 'group_created',
    subjectType: 'rollout_group',
    subjectId: id,
    actor,
    data: {
      chain_profile_id: request.chain_profile_id,
      failure_policy,
      desired_versions: request.desired_versions,
    },
  });
  return id;
}

/** What a group would do, and every rule it breaks; nothing is changed. */
export async function planGroup(
  db: Db,
  sources: RolloutSources,
  body: CreateRolloutGroupRequest,
): Promise<RolloutGroupPlanView> {
  const request = await completeRequest(sources.files, body);
  const { components, violations, hosts } = await prepareGroup(db, sources, request, randomUUID());
  // Only callers who may create groups can request a group plan.
  const plans = components.map(({ prepared }) =>
    planView(db, sources, prepared, { mayCreate: true, ...(hosts && { hosts }) }),
  );
  const views = await Promise.all(plans);
  return {
    chain_profile_id: request.chain_profile_id,
    failure_policy: request.failure_policy ?? null,
    host_by_host: request.host_by_host ?? false,
    components: views.map((plan, position) => ({
      component_index: components[position]?.componentIndex ?? position,
      binary_name: components[position]?.binaryName ?? '',
      plan,
    })),
    warnings: deadlineWarnings(request, views, await databaseNow(db)),
    violations: [...violations],
  };
}

function deadlineWarnings(
  { deadline }: CompleteGroupRequest,
  plans: readonly RolloutPlanView[],
  now: number,
): string[] {
  if (deadline === undefined) return [];
  const timings = plans
    .filter(({ batches }) => batches.length > 0)
    .map(({ binary_name, schedule, estimate }) => ({
      binaryName: binary_name ?? '',
      firstStartAt: schedule?.first_start_at ? Date.parse(schedule.first_start_at) : null,
      durationMs: estimate.rollout_ms,
    }));
  const warning = deadlineWarning(timings, Date.parse(deadline), now);
  return warning === null ? [] : [warning];
}

function refuseBroken(request: CompleteGroupRequest, { violations, activeOwner }: PreparedGroup): void {
  const others = violations.filter(({ rule }) => rule !== 5);
  if (others.length > 0) throw new RolloutRulesError(violations, 'group');
  if (violations.length > 0) throw new RolloutActiveError(request.chain_profile_id, activeOwner);
}

function stored({ componentIndex, binaryName, prepared: { draft } }: PreparedComponent): StoredComponent {
  const { problems: _, ...accepted } = draft;
  return { component_index: componentIndex, binary_name: binaryName, draft: accepted };
}
