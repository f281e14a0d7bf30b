import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { needsUpgrade } from '@hoodcloud/domain/rollout/decide/rollout-outcome';
import { checkGroupRules } from '@hoodcloud/domain/rollout/validation/group-rules';
import type { Db } from '../db/database.ts';
import { type PreparedRollout, prepareRollout, type RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import type { PlannedNode } from '../rollouts/create/survey-fleet.ts';
import { type ChainOwner, ownerOf } from '../rollouts/store/chain-owner.ts';
import { type CompleteGroupRequest, type ComponentRequest, componentRequest } from './complete-request.ts';
import { hostByHostProblems, hostsOf, onHosts } from './prepare-hosts.ts';

export interface PreparedComponent {
  readonly componentIndex: number;
  readonly binaryName: string;
  readonly prepared: PreparedRollout;
}

/** Everything that creating a group and its dry run need to know. */
export interface PreparedGroup {
  readonly components: readonly PreparedComponent[];
  /** With `host_by_host`, the hosts on which any component changes. */
  readonly hosts?: PreparedRollout['nodes'];
  readonly activeOwner: ChainOwner | null;
  /** All rule violations and other validation errors, of the group and of each component. */
  readonly violations: readonly FieldError[];
}

/**
 * Resolves and validates a requested group without changing anything.
 * @param id the id it would have; it seeds the choice of canaries in a plan
 * @throws ConfigFileNotFoundError, FileFormatError, TemplateError when a file is missing or invalid
 */
export async function prepareGroup(
  db: Db,
  sources: RolloutSources,
  request: CompleteGroupRequest,
  id: string,
): Promise<PreparedGroup> {
  const violations = brokenGroupRules(request);
  const components: PreparedComponent[] = [];
  for (const [position, component] of request.component_order.entries()) {
    const prepared = await prepareRollout(db, sources, componentRequest(request, component), id);
    components.push({ componentIndex: position, binaryName: component.binary_name, prepared });
    const field = `component_order.${position}`;
    // Rule 5 (one active rollout per chain) is reported once, for the group.
    const own = prepared.violations.filter(({ rule }) => rule !== 5);
    violations.push(...own.map((found) => ({ ...found, field: `${field}.${found.field}` })));
    violations.push(...versionMismatch(request, component, prepared, field));
    if (request.host_by_host) violations.push(...hostByHostProblems(component, prepared, field));
    violations.push(...startAfterDeadline(request, prepared, field));
  }
  const activeOwner = await ownerOf(db, request.chain_profile_id);
  if (activeOwner) violations.push(chainTaken(activeOwner));
  if (!request.host_by_host) return { components: inSequence(components), activeOwner, violations };
  const hosts = hostsOf(components.map(({ prepared }) => prepared));
  return {
    components: components.map((component) => ({ ...component, prepared: onHosts(component.prepared, hosts) })),
    hosts: hosts.filter(({ eligibility }) => eligibility.kind === 'eligible'),
    activeOwner,
    violations,
  };
}

/** A node that is skipped for one component is skipped for the later ones too. */
function inSequence(components: readonly PreparedComponent[]): PreparedComponent[] {
  const leftBehind = new Map<string, Reason>();
  return components.map((component) => {
    const nodes = component.prepared.nodes.map((node): PlannedNode => {
      const { id, eligibility } = node;
      const why = leftBehind.get(id);
      if (why)
        return eligibility.kind === 'eligible' ? { ...node, eligibility: { kind: 'skipped', reason: why } } : node;
      if (eligibility.kind === 'skipped' && needsUpgrade(eligibility.reason.code)) {
        leftBehind.set(id, reason('earlier_component_skipped', { binary: component.binaryName }));
      }
      return node;
    });
    return { ...component, prepared: { ...component.prepared, nodes } };
  });
}

function brokenGroupRules(request: CompleteGroupRequest): FieldError[] {
  return checkGroupRules({
    componentOrder: request.component_order.map((component, position) => ({
      binaryName: component.binary_name,
      componentIndex: component.component_index ?? position,
    })),
    desiredVersions: request.desired_versions,
    failurePolicy: request.failure_policy ?? null,
  }).map(({ rule, code, field, message }) => ({ rule, code, field, message }));
}

function chainTaken({ type, id }: ChainOwner): FieldError {
  const message = `${type === 'rollout' ? 'Rollout' : 'Rollout group'} ${id} is active on this chain: wait for it to finish or cancel it.`;
  return { rule: 5, code: 'active_rollout', field: 'chain_profile_id', message };
}

/** A component that may not start before the deadline cannot meet it. */
function startAfterDeadline(
  { deadline }: CompleteGroupRequest,
  { draft }: PreparedRollout,
  field: string,
): FieldError[] {
  const { start_at } = draft.request;
  if (deadline === undefined || start_at === undefined || Date.parse(start_at) < Date.parse(deadline)) return [];
  const message = `start_at ${start_at} is not before the deadline ${deadline}: start earlier.`;
  return [{ code: 'start_after_deadline', field: `${field}.start_at`, message }];
}

/** Rule 9: a manifest's target version must equal the desired version. */
function versionMismatch(
  group: CompleteGroupRequest,
  component: ComponentRequest,
  { draft }: PreparedRollout,
  field: string,
): FieldError[] {
  const desired = group.desired_versions[component.binary_name];
  const target = draft.upgrade.target_version;
  if (component.upgrade_id === undefined || desired === undefined || target === null || desired === target) return [];
  const message = `${component.upgrade_id} installs ${component.binary_name} ${target}, but desired_versions specifies ${desired}.`;
  return [{ rule: 9, code: 'desired_version_mismatch', field: `${field}.upgrade_id`, message }];
}
