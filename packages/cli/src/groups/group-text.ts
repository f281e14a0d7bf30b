import {
  desiredVersionsText,
  HOST_BY_HOST_TEXT,
  orderFact,
  readinessText,
  startRulesText,
} from '@hoodcloud/contracts/http/group-text';
import type {
  ComponentProgress,
  RolloutGroupDetail,
  RolloutGroupPlanView,
  RolloutGroupStatusView,
  RolloutGroupView,
} from '@hoodcloud/contracts/http/rollout-groups';
import { rolloutStatusText, shortfallOf, type WithOutcome } from '@hoodcloud/contracts/http/view-text';
import { nodeTypesText } from '@hoodcloud/domain/node/node-types';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { renderAge } from '@hoodcloud/domain/time/duration-text';
import { reasonLines } from '../output/reason-lines.ts';
import { renderPairs, renderTable } from '../output/table.ts';
import { renderPlan } from '../rollouts/plan-text.ts';

/** One group in full, for people. */
export function renderGroup(group: RolloutGroupDetail, now: Date): string {
  const pairs = renderPairs([
    ['Group', group.id],
    ['Chain', `${group.chain_profile_id} (${nodeTypesText(group)})`],
    ['Policy', group.failure_policy],
    ['Strategy', group.strategy],
    orderFact(group),
    ['Staging', group.stage ? 'every component, before the first is upgraded' : undefined],
    ...group.component_order.map((one): [string, string | undefined] => [
      `Start of ${one.binary_name}`,
      startRulesText(one) ?? undefined,
    ]),
    ['Deadline', group.deadline ?? undefined],
    ['Status', `${statusText(group)}${group.direction === 'rollback' ? ' (rollback)' : ''}`],
    ['Reason', group.status_reason?.sentence],
    ['Created', `${renderAge(group.created_at, now)} by ${group.created_by}`],
    ['Actions', group.legal_controls.length > 0 ? group.legal_controls.join(', ') : undefined],
  ]);
  return [pairs, reasonLines(group)].join('');
}

function statusText(group: WithOutcome): string {
  return shortfallOf(group) ? rolloutStatusText(group) : group.status;
}

/** The status of a component for display. */
function progressOf({ status, skipped, direction }: ComponentProgress): string {
  if (status === null) return skipped ? 'skipped' : 'not started';
  if (skipped && status === 'canceled') return 'skipped';
  return direction === 'rollback' && status === 'running' ? 'rolling back' : status;
}

/** Per-component progress. */
export function renderComponents(components: readonly ComponentProgress[]): string {
  const rows = components.map((component) => [
    component.component_index,
    component.binary_name,
    component.target_version,
    progressOf(component),
    component.rollout_id === null ? null : `${component.succeeded_nodes}/${component.total_nodes}`,
    component.rollout_id === null ? null : component.failed_nodes,
    component.rollout_id,
  ]);
  const table = renderTable(['#', 'component', 'target', 'status', 'succeeded', 'failed', 'rollout'], rows);
  // The group's own reason dates from its end, so it lacks what went wrong since.
  const regressions = components.flatMap(({ binary_name, conditions = [], status }) =>
    conditions.flatMap(({ reason }) =>
      status === 'completed' && reason?.code === 'upgrade_regressed'
        ? `${binary_name}: ${oneLine(reason.sentence)}`
        : [],
    ),
  );
  return [table, ...[...readinessLines(components), ...regressions].map((line) => `${line}\n`)].join('');
}

/** How far each component is staged, and what blocks it. A 0.1.0 control plane reports neither. */
export function readinessLines(components: readonly ComponentProgress[]): string[] {
  return components.flatMap(({ binary_name, staging, blocked_by = [] }) =>
    [readinessText({ staging }) ?? [], ...blocked_by.map(({ sentence }) => sentence)]
      .flat()
      .map((text) => `${binary_name}: ${text}`),
  );
}

/** Status and progress, for people. */
export function renderGroupStatus(group: RolloutGroupStatusView): string {
  const head = renderPairs([
    ['Group', group.id],
    ['Status', `${statusText(group)}${group.direction === 'rollback' ? ' (rollback)' : ''} (${group.failure_policy})`],
    ['Reason', group.status_reason?.sentence],
  ]);
  return [head, reasonLines(group), renderComponents(group.components)].join('');
}

/** A list of groups. */
export function renderGroups(groups: readonly RolloutGroupView[], now: Date): string {
  const rows = groups.map((group) => [
    group.id,
    group.chain_profile_id,
    desiredVersionsText(group),
    group.failure_policy,
    statusText(group),
    renderAge(group.created_at, now),
  ]);
  return renderTable(['id', 'chain', 'versions', 'policy', 'status', 'created'], rows);
}

/** Renders each component's plan in order, then the violations. */
export function renderGroupPlan(plan: RolloutGroupPlanView): string {
  const components = plan.components.map(
    ({ component_index, binary_name, plan: one }) =>
      `Component ${component_index}: ${binary_name}\n${renderPlan({ ...one, violations: [] })}\n`,
  );
  const wrong = plan.violations.map(({ code, field, message }) => `  - ${field}: ${message} (${code})\n`);
  const warnings = (plan.warnings ?? []).map((warning) => `! ${warning}\n`);
  const order = plan.host_by_host ? [`The group goes ${HOST_BY_HOST_TEXT}.\n\n`] : [];
  return [
    ...order,
    ...components,
    ...warnings,
    ...(wrong.length > 0 ? [`✗ The request is invalid:\n`, ...wrong] : []),
  ].join('');
}
