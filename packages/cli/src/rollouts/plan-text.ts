import {
  artifactText,
  checksumsText,
  configText,
  hostCheckLines,
  planFacts,
  upgradeText,
} from '@hoodcloud/contracts/http/plan-text';
import type { RolloutGroupPlanView } from '@hoodcloud/contracts/http/rollout-groups';
import type { ConfigDiffView, RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { renderPairs } from '../output/table.ts';

/** Whether every node that the plan skips runs the release already, or is not meant to. */
export function leavesNoNodeBehind({ ineligible }: RolloutPlanView): boolean {
  return ineligible.every(({ reason }) =>
    ['already_at_target', 'node_type_mismatch', 'binary_missing'].includes(reason.code),
  );
}

/** The exit code for the plan of a rollout or a group. It is 0 only if no node needs a change. */
export function planExitCode(whole: RolloutPlanView | RolloutGroupPlanView): ExitCode {
  if (whole.violations.length > 0) return EXIT.failed;
  const plans = 'components' in whole ? whole.components.map(({ plan }) => plan) : [whole];
  if (plans.some(({ batches }) => batches.some(({ nodes }) => nodes.length > 0))) return EXIT.planWouldChange;
  return plans.every(leavesNoNodeBehind) ? EXIT.done : EXIT.failed;
}

/** Renders a plan: the upgrade, its batches, skipped nodes, config diffs, warnings and violations. */
export function renderPlan(plan: RolloutPlanView): string {
  return [head(plan), batches(plan), leftOut(plan), configs(plan), hosts(plan), remarks(plan), violations(plan)]
    .filter((part) => part !== '')
    .join('\n');
}

function head(plan: RolloutPlanView): string {
  return renderPairs([
    ['Chain', plan.chain_profile_id],
    ['Upgrade', upgradeText(plan)],
    ['Artifact', plan.target_binary_url],
    ['Checksum', plan.target_binary_checksum],
    ...plan.artifact_checks.map((check) => [check.platform ?? 'Found', artifactText(check)] as const),
    ['Configs', plan.config_paths.length > 0 ? plan.config_paths.join(', ') : 'unchanged'],
    ...planFacts(plan),
  ]);
}

function batches({ batches }: RolloutPlanView): string {
  return batches
    .map(({ index, canary, of, nodes }) => {
      const names = nodes.map((node) => (node.online ? node.node_name : `${node.node_name} (offline)`));
      return `Batch ${index + 1}${canary ? ' (canary)' : ''}${of === null ? '' : ` [${of}]`}: ${names.join(', ')}\n`;
    })
    .join('');
}

function leftOut({ ineligible }: RolloutPlanView): string {
  return ineligible.map(({ node_name, reason }) => `Skipped: ${node_name}: ${reason.sentence}\n`).join('');
}

/** Every file with its diff, as `git diff` shows it; unchanged files in one line. */
function configs({ config_diffs }: RolloutPlanView): string {
  return config_diffs.map(configDiff).join('');
}

function configDiff(view: ConfigDiffView): string {
  const details = [view.remark, view.diff === null ? checksumsText(view) : null, view.diff?.trimEnd() ?? null];
  const lines = details.flatMap((detail) => detail?.split('\n') ?? []);
  return [`${configText(view)}\n`, ...lines.map((line) => `  ${line}\n`)].join('');
}

function hosts({ host_checks: checks }: RolloutPlanView): string {
  return hostCheckLines(checks)
    .map((line) => `${line}\n`)
    .join('');
}

function remarks({ warnings }: RolloutPlanView): string {
  return warnings.map((warning) => `Note: ${warning}\n`).join('');
}

function violations({ violations }: RolloutPlanView): string {
  if (violations.length === 0) return '';
  const lines = violations.map(({ code, message }) => `  - ${message} (${code})\n`);
  return `✗ The request is invalid:\n${lines.join('')}`;
}
