import { forkText } from '@hoodcloud/domain/fork/fork';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import type { HostChecksView } from './host-checks.ts';
import type {
  ConfigDiffView,
  PlanHookView,
  PlannedArtifactView,
  PlanShareView,
  RolloutPlanView,
} from './rollout-plan.ts';
import { downtimeText } from './timeline-text.ts';

/** How many names are listed before the rest become "and N more". */
const MOST_NAMES = 5;

/** What the control plane found at an artifact's URL, e.g. `92.4 MB, reachable from here`. */
export function artifactText({ state, size_bytes: size, remark }: PlannedArtifactView): string {
  if (state !== 'reachable') return remark ?? 'not checked';
  const found = size === null ? 'reachable from here' : `${bytesText(size)}, reachable from here`;
  return remark === null ? found : `${found}. ${remark}`;
}

/** The expected duration, based on earlier rollouts. */
function estimateText({ estimate }: Pick<RolloutPlanView, 'estimate'>): string {
  const { past_upgrades: past, node_ms, downtime_ms, rollout_ms } = estimate;
  if (node_ms === null || rollout_ms === null) return 'not known: no past rollouts of this binary on this chain';
  const down = downtime_ms === null ? '' : `, including ${downtimeText(downtime_ms)} from stop to process start`;
  const from = past === 1 ? '1 past upgrade' : `the median of ${past} past upgrades`;
  return `about ${renderDuration(rollout_ms)} in total, ${renderDuration(node_ms)} per node${down} (based on ${from})`;
}

/** A label and its text, for hoodctl and the dashboard alike. Both omit one without a text. */
export type Fact = readonly [label: string, text: string | undefined];

export function nodesText(count: number): string {
  return count === 1 ? '1 node' : `${count} nodes`;
}

/** `none` is also the default, so it cannot be shown as a promise. */
export const MIGRATION_TEXTS: Readonly<Record<RolloutPlanView['migration_type'] & string, string>> = {
  none: 'None declared. A rollback assumes that the data is unchanged.',
  compatible: 'Declared compatible: the previous version can still read the data.',
  breaking: 'Breaking: the previous version may not be able to read the data.',
};

/**
 * What is declared about the data. At a fork, nothing makes the previous version usable again.
 * @param isFork null if that is unknown
 */
export function migrationText(type: keyof typeof MIGRATION_TEXTS, isFork: boolean | null): Fact[1] {
  if (isFork === false || type === 'breaking') return MIGRATION_TEXTS[type];
  return isFork
    ? 'The previous version cannot follow the chain after the fork.'
    : 'If the chain forks at this height, the previous version cannot follow it.';
}

/** `geth v1 (3 nodes) → v2`; only the target if no node would change. */
export function upgradeText({ binary_name, sources, target_version }: RolloutPlanView): string {
  const from = sources.map(({ version, nodes }) => `${version ?? 'unknown version'} (${nodesText(nodes)})`).join(', ');
  return [binary_name, from && `${from} →`, target_version].filter(Boolean).join(' ');
}

/** How a plan would run, and what it risks. */
export function planFacts(plan: RolloutPlanView): Fact[] {
  return [
    ['Fork', plan.fork && forkText(plan.fork)],
    ['Data migration', plan.migration_type ? migrationText(plan.migration_type, plan.fork !== undefined) : undefined],
    ['Hooks', hooksText(plan) ?? undefined],
    ['Host checks', plan.host_checks && hostChecksText(plan.host_checks)],
    ['On failure', failuresText(plan)],
    ['Duration', estimateText(plan)],
    ['First start', scheduleText(plan)],
    ['Availability', [...new Set(plan.shares.map(shareText))].join(' ') || undefined],
  ];
}

function failuresText({ failures_allowed: allowed, batches }: RolloutPlanView): string {
  if (allowed === 0) return 'Pauses at the first failure.';
  if (allowed === null) return 'No limit is set on the number of failures.';
  return `Pauses ${batches[0]?.canary ? 'if a canary fails, and ' : ''}at the latest when ${allowed + 1} nodes have failed.`;
}

/** The most that is down at once, e.g. `At most 2 of 5 nodes in zone eu are down at a time.` */
function shareText({ measure, zone, down, total }: PlanShareView): string {
  if (measure === 'power')
    return `A batch holds up to ${Math.ceil((100 * down) / (total || 1))} % of the voting power.`;
  const where = zone === null ? '' : ` in zone ${zone}`;
  if (total === 1) return `The only node${where} is down while it restarts.`;
  if (down === total) return `All ${total} nodes${where} can be down at the same time.`;
  return `At most ${down} of ${total} nodes${where} ${down === 1 ? 'is' : 'are'} down at a time.`;
}

/** When the first node would start, e.g. `immediately`, or the time and what blocks it until then. */
function scheduleText({ schedule, fork }: Pick<RolloutPlanView, 'schedule' | 'fork'>): string {
  if (schedule === undefined) return 'not known';
  const { first_start_at: at, holds } = schedule;
  const why = holds.map(({ sentence, nodes }) => `${sentence} (${nodesText(nodes)})`);
  const when = at === null ? 'never: its maintenance windows do not overlap' : at;
  const unheld =
    fork === undefined ? 'immediately' : `staged immediately; swapped when the node halts for ${forkText(fork)}`;
  if (why.length === 0) return at === null ? 'nothing starts' : unheld;
  return `${when}. Now: ${why.join(' ')}`;
}

/** How a config file changes and on which nodes, e.g. `/etc/c.toml changes on val-1, val-2`. */
export function configText({ path, change, nodes, edited_on_host: edited }: ConfigDiffView): string {
  const what = { changed: 'changes', unchanged: 'is unchanged', unseen: 'is written' }[change];
  return `${path} ${what} on ${namesText(nodes.map((node) => node.node_name))}${edited ? ' (edited on the host)' : ''}`;
}

/** The hashes of a file that can't be shown line by line; null when there are none to show. */
export function checksumsText({ current_checksum: now, planned_checksum: planned }: ConfigDiffView): string | null {
  if (planned === null) return null;
  return `now ${now ?? 'not known'}, planned ${planned}`;
}

/** How many hosts passed, would refuse and were not checked, e.g. `8 passed, 2 would refuse`. */
export function hostChecksText({ passed, refusals, unchecked }: HostChecksView): string {
  const [refusing, unknown] = [countNodes(refusals), countNodes(unchecked)];
  const counts = [`${passed} passed`];
  if (refusing > 0) counts.push(`${refusing} would refuse`);
  if (unknown > 0) counts.push(`${unknown} not checked`);
  return `${counts.join(', ')}${passed > 0 ? ' (each host verifies the release before it stops its node)' : ''}`;
}

/**
 * One finding of the hosts with its nodes, e.g. `val-1, val-2: The agent is offline.`
 * @param mostNames how many nodes are named
 */
export function hostFindingText(
  finding: HostChecksView['notes'][number] & { readonly code?: string },
  mostNames = MOST_NAMES,
): string {
  const code = finding.code === undefined ? '' : ` (${finding.code})`;
  return `${namesText(
    finding.nodes.map(({ node_name }) => node_name),
    mostNames,
  )}: ${finding.message}${code}`;
}

/** A line for each refusal, each reason why hosts were not checked, and each note. */
export function hostCheckLines(checks: HostChecksView | undefined): string[] {
  if (checks === undefined) return [];
  return [
    ...checks.refusals.map((refusal) => `✗ Would refuse: ${hostFindingText(refusal, Infinity)}`),
    ...checks.unchecked.map((unchecked) => `Not checked: ${hostFindingText(unchecked)}`),
    ...checks.notes.map((note) => `Host note: ${hostFindingText(note)}`),
  ];
}

function countNodes(findings: HostChecksView['notes']): number {
  return new Set(findings.flatMap(({ nodes }) => nodes.map(({ node_id }) => node_id))).size;
}

export function namesText(names: readonly string[], most = MOST_NAMES): string {
  const rest = names.length - most;
  return rest > 0 ? `${names.slice(0, most).join(', ')} and ${rest} more` : names.join(', ');
}

/** A clause for the question before a start; empty if the signing of every planned validator can be read. */
export function unknownSigningClause(...plans: readonly RolloutPlanView[]): string {
  const names = new Set(plans.flatMap(({ unknown_signing = [] }) => unknown_signing.map(({ node_name }) => node_name)));
  return names.size === 0 ? '' : `, without a signing check on ${namesText([...names])}`;
}

/** What starting the plan will do, for the confirmation prompt. */
export function startConsequence(plan: RolloutPlanView): string {
  const nodes = plan.batches.reduce((sum, batch) => sum + batch.nodes.length, 0);
  const [first] = plan.batches;
  const refusing = countNodes(plan.host_checks?.refusals ?? []);
  const batches = plan.batches.length === 1 ? 'all in one batch' : `in ${plan.batches.length} batches`;
  const sentences = [
    ...(plan.downgrades ?? []).map(({ message }) => message),
    `${nodesText(nodes)} of ${plan.chain_profile_id} get ${plan.binary_name} ${plan.target_version}, ${batches}${unknownSigningClause(plan)}; each is stopped during its upgrade.`,
    first?.canary ? `The canaries go first: ${namesText(first.nodes.map(({ node_name }) => node_name))}.` : '',
    plan.estimate.rollout_ms === null ? '' : `It takes ${estimateText(plan)}.`,
    plan.fork === undefined ? '' : `Each is staged now and swapped when it halts for ${forkText(plan.fork)}.`,
    plan.migration_type === 'breaking' && first?.canary
      ? "The migration of the chain's data may be irreversible, so the canaries need approval."
      : '',
    plan.migration_type === 'breaking' && !first?.canary ? "The migration of the chain's data cannot be undone." : '',
    plan.ineligible.length === 0 ? '' : `Skipped nodes: ${plan.ineligible.length}.`,
    refusing === 0 ? '' : `Nodes whose host would refuse the upgrade: ${refusing}.`,
    `${beginText(plan)} and can be paused at any time.`,
  ];
  return sentences.filter((sentence) => sentence !== '').join(' ');
}

function beginText({ schedule }: RolloutPlanView): string {
  if (schedule === undefined || schedule.holds.length === 0) return 'It starts immediately';
  return schedule.first_start_at === null
    ? 'It waits'
    : `Its first node starts at ${schedule.first_start_at}; it waits until then`;
}

const HOOK_POINT_TEXTS: Readonly<Record<PlanHookView['at'], string>> = {
  before_stop: 'before the stop',
  duty: 'right before the stop, until the node is free',
  before_install: 'after the stop, before the install',
  after_install: 'after the install, before the start',
  after_health: 'after the health check',
  on_error: 'after a failure, before the rollback',
};

/** Each hook with when it runs, its command, its timeout and its undo command; null if there are no hooks. */
export function hooksText({ hooks = [] }: Pick<RolloutPlanView, 'hooks'>): string | null {
  if (hooks.length === 0) return null;
  return hooks
    .map(({ name, at, command, timeout_ms, undo, ask_again, accepted_exit_codes = [], beacon, drains }) => {
      if (beacon) return `${name} ${HOOK_POINT_TEXTS[at]}: ${beaconText(beacon, ask_again?.longest_wait_ms ?? 0)}`;
      const called = `${name} ${HOOK_POINT_TEXTS[at]}: ${command.join(' ')}`;
      if (ask_again) return `${called} (exit status ${askAgainText(ask_again)})`;
      const back = undo === null ? 'cannot be undone' : `undone by ${undo.join(' ')}`;
      const accepted = accepted_exit_codes.length > 0 ? `accepts exit status ${accepted_exit_codes.join(', ')}; ` : '';
      return `${called} (timeout ${timeout_ms / 1000} s; ${drains ? 'drain hook; ' : ''}${accepted}${back})`;
    })
    .join('; ');
}

function beaconText(beacon: NonNullable<PlanHookView['beacon']>, longestWaitMs: number): string {
  const duties = beacon.sync_committee ? 'proposals and sync committees' : 'proposals';
  const wait = `waits up to ${longestWaitMs / 1000} s${beacon.then_proceed ? ', then proceeds' : ''}`;
  return `asks the beacon node for ${duties} within ${beacon.margin_ms / 1000} s (${wait})`;
}

function askAgainText({ exit_codes, longest_wait_ms }: NonNullable<PlanHookView['ask_again']>): string {
  return `${exit_codes.join(', ')} is retried for up to ${longest_wait_ms / 1000} s`;
}
