import { randomUUID } from 'node:crypto';
import { basename, join } from 'node:path';
import { isDrainHook } from '@hoodcloud/domain/state/vendor-hook';
import { storeOf } from '../../checkpoint/saved-tree.ts';
import { AgentError, describeError } from '../../errors/agent-error.ts';
import { isWithin } from '../../host/resolve-links.ts';
import type { RuntimeAdapter, WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { type CosmovisorLayout, queuedPlans, requeuePendingPlan } from '../../runtime/cosmovisor/layout.ts';
import { readSettings } from '../../runtime/cosmovisor/settings.ts';
import { type CosmovisorFork, cosmovisorOf } from '../../runtime/release/cosmovisor.ts';
import { isConfigInPlace } from '../actions/edited-configs.ts';
import { howItEnded } from '../actions/vendor-hook.ts';
import type { ActionParams, UpgradeAction } from '../executor/action.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';
import { isFolder } from '../record/backup-retention.ts';
import type { AttemptCommand, UpgradeRequest } from '../record/upgrade-request.ts';

/**
 * Adds to a new attempt what it needs for a plan under Cosmovisor; any other attempt is returned as it is.
 */
export async function withCosmovisorFork(
  record: AttemptRecord,
  { request, component: { runtime }, stagedFork: staged = null }: Omit<AttemptCommand, 'commandId' | 'deadlineAtMs'>,
): Promise<AttemptRecord> {
  const cosmovisor = await cosmovisorOf(runtime);
  if (!cosmovisor) return record;
  const { nodeProcess, mainPid } = await runtime.status();
  const { release } = request.artifact;
  // A manifest without `fork` names the plan only by its release. While the old binary runs, that plan is still ahead.
  const named = release && !release.anyWithContent ? await cosmovisor.planOfRelease(release.name) : null;
  const isReached = named !== null && (record.before.crashed || !nodeProcess || (await cosmovisor.hasApplied(named)));
  const planName = request.planName ?? staged?.planName ?? (isReached ? named : null);
  if (planName === null) return record;
  const fork = await cosmovisor.survey(planName, nodeProcess?.pid ?? mainPid, staged);
  if (fork.move === null) return { ...record, cosmovisor: fork };
  // An undo must expect the binary from before the fork, even if Cosmovisor has switched already.
  const { previousChecksum } = fork.move;
  const before = { ...record.before, installedChecksum: previousChecksum, runningChecksum: previousChecksum };
  return { ...record, before, cosmovisor: fork };
}

/** At a fork, Cosmovisor decides where the release goes, whatever `link` and `release` of the manifest say. */
export function artifactFor(artifact: WantedArtifact, fork: CosmovisorFork | undefined): WantedArtifact {
  if (fork === undefined) return artifact;
  const { release: _, ...inPlace } = artifact;
  if (fork.move === null) return inPlace;
  const { place, followsFailure } = fork.move;
  const release = { name: basename(place.newRoot), anyWithContent: false, directory: place.folder };
  return { ...inPlace, release: { ...release, replacesOther: followsFailure } };
}

/**
 * Whether the upgrade has work to do between the old binary and the new one. Cosmovisor would start the new binary
 * without it, so the agent switches.
 */
export async function needsStoppedNode(
  { hooks, checkpoint }: UpgradeRequest,
  { runtime, configFiles }: Pick<ActionParams, 'runtime' | 'configFiles'>,
): Promise<boolean> {
  if (checkpoint?.mode === 'auto' || checkpoint?.mode === 'required') return true;
  if (hooks.some((hook) => hook.at === 'after_install' || (hook.at === 'before_stop' && !isDrainHook(hook, hooks))))
    return true;
  const written = await Promise.all(configFiles.map((file) => isConfigInPlace(runtime, file)));
  return written.includes(false);
}

const STATUS_MS = 3_000;

/** Whether a checkpoint has to lie in the directory that Cosmovisor copies, because that is a mount of its own. */
export function copiesCheckpoints({ home }: CosmovisorLayout): boolean {
  return isWithin(join(home, 'data'), storeOf(join(home, 'data'), ''));
}

/** What may go wrong at a fork because of how Cosmovisor is set up. None of it is a reason to leave the node unarmed. */
export async function forkWarnings(runtime: RuntimeAdapter, signal: AbortSignal): Promise<string[]> {
  const layout = (await cosmovisorOf(runtime))?.layout;
  if (layout === undefined) return [];
  const { nodeProcess, mainPid } = await runtime.status();
  const { copiesData } = await readSettings(nodeProcess?.pid ?? mainPid);
  const failure = nodeProcess && nodeProcess.pid !== mainPid && (await statusFailure(runtime, layout, signal));
  const store = storeOf(join(layout.home, 'data'), '');
  const isCopied = copiesData && copiesCheckpoints(layout) && (await isFolder(store));
  return [
    failure &&
      `"status --home ${layout.home}" gives no height (it ${failure}). Cosmovisor 1.7 and later will not switch, copy the data or run a custom script, so the agent must be running at the height. Check "node" in config/client.toml`,
    isCopied &&
      `Cosmovisor will copy the earlier checkpoints in ${store} along with the data: delete them before the fork (see hoodcloud-agent checkpoints), or set UNSAFE_SKIP_BACKUP=true`,
    await batchProblem(layout),
  ].filter((warning) => typeof warning === 'string');
}

/** Cosmovisor reads stdout and stderr together as JSON, so any other line is a failure too. */
async function statusFailure(
  { hooks }: RuntimeAdapter,
  { home }: CosmovisorLayout,
  signal: AbortSignal,
): Promise<string | null> {
  const call = {
    name: `status-${randomUUID()}`,
    command: ['{binary}', 'status', '--home', home],
    timeoutMs: STATUS_MS,
  };
  try {
    const end = await hooks.run(call, signal);
    const hasHeight = end.code === 0 && /^\{.*"latest_block_height":\s*"\d+".*\}$/s.test(end.output.trim());
    return hasHeight ? null : howItEnded(end, STATUS_MS);
  } catch (error) {
    return `could not be run: ${describeError(error).message}`;
  }
}

async function batchProblem(layout: CosmovisorLayout): Promise<string | null> {
  const plans = await queuedPlans(layout);
  if (plans.length < 2) return null;
  return `Cosmovisor has the plans ${plans.slice(0, 10).join(', ')} pending, and at every start the next one overwrites the one before. Move ${layout.home}/data/upgrade-info.json.batch away, and add its plans again once ${plans[0]} is applied`;
}

/**
 * Refuses a stop after which Cosmovisor would lose a plan, and let the old binary run past its height. A rollback cannot
 * wait, so it queues that plan again instead.
 */
export function keepingPlans(
  action: UpgradeAction,
  layout: CosmovisorLayout | undefined,
  { purpose }: UpgradeRequest,
): UpgradeAction {
  // A node that has halted for a fork needs its restart whatever becomes of later plans.
  if (layout === undefined || purpose === 'fork') return action;
  if (purpose === 'rollback') return requeuingBeforeStart(action, layout);
  if (action.name !== 'stop_node') return action;
  const refuse = async (): Promise<void> => {
    const problem = await batchProblem(layout);
    if (problem !== null) throw new AgentError('plans_pending', problem);
  };
  return {
    ...action,
    check: (params) => refuse().then(() => action.check?.(params) ?? {}),
    precondition: async (params) => {
      if (!params.inDoubt) await refuse();
      await action.precondition?.(params);
    },
  };
}

/** The undo of the stop starts the node too. */
function requeuingBeforeStart(action: UpgradeAction, layout: CosmovisorLayout): UpgradeAction {
  const requeuing =
    (step: UpgradeAction['execute']) =>
    async (params: ActionParams): Promise<void> => {
      if ((await params.runtime.status()).mainPid === null) await requeuePendingPlan(layout);
      await step(params);
    };
  if (action.name === 'start_node') return { ...action, execute: requeuing(action.execute) };
  return action.name === 'stop_node' ? { ...action, compensate: requeuing(action.compensate) } : action;
}
