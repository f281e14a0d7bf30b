import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { type CreateRolloutBody, createRolloutSchema } from '@hoodcloud/contracts/http/rollout-requests';
import { checkGroupRules } from '@hoodcloud/domain/rollout/validation/group-rules';
import type { Db } from '../db/database.ts';
import { type PreparedRollout, prepareRollout, type RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import { resolveAliases } from '../rollouts/create/request-aliases.ts';
import { type ChainOwner, ownerOf } from '../rollouts/store/chain-owner.ts';
import type { CompleteGroupRequest } from './complete-request.ts';

export interface PreparedComponent {
  readonly componentIndex: number;
  readonly binaryName: string;
  readonly prepared: PreparedRollout;
}

/** Everything that creating a group and its dry run need to know. */
export interface PreparedGroup {
  readonly components: readonly PreparedComponent[];
  readonly activeOwner: ChainOwner | null;
  /** All rule violations and other validation errors, of the group and of each component. */
  readonly violations: readonly FieldError[];
}

type ComponentRequest = CompleteGroupRequest['component_order'][number];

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
  }
  const activeOwner = await ownerOf(db, request.chain_profile_id);
  if (activeOwner) violations.push(chainTaken(activeOwner));
  return { components, activeOwner, violations };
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

/** The component as a rollout: its own settings, then the group's, then the defaults of `POST /rollouts`. */
function componentRequest(group: CompleteGroupRequest, component: ComponentRequest): CreateRolloutBody {
  const { failure_policy: _, desired_versions: desired, component_order: __, gate_timeout_ms: ___, ...shared } = group;
  const { component_index: ____, ...own } = component;
  const version = desired[component.binary_name];
  // In auto mode the manifest says the version, and `versionMismatch` compares.
  const target = component.upgrade_id === undefined && version !== undefined ? { target_version: version } : {};
  return createRolloutSchema.parse({ ...resolveAliases(shared), ...given(resolveAliases(own)), ...target });
}

function given<Fields extends object>(fields: Fields): Partial<Fields> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as Partial<Fields>;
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
