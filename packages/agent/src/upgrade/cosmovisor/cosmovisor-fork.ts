import { basename } from 'node:path';
import { isDrainHook } from '@hoodcloud/domain/state/vendor-hook';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import type { CosmovisorFork } from '../../runtime/release/cosmovisor.ts';
import { cosmovisorOf } from '../../runtime/release/cosmovisor.ts';
import { isConfigInPlace } from '../actions/edited-configs.ts';
import type { ActionParams } from '../executor/action.ts';
import type { AttemptCommand } from '../record/attempt-command.ts';
import type { AttemptRecord } from '../record/attempt-record.ts';
import type { UpgradeRequest } from '../record/upgrade-request.ts';

/**
 * Adds to a new attempt what it needs for a plan under Cosmovisor; any other attempt is returned as it is.
 */
export async function withCosmovisorFork(
  record: AttemptRecord,
  { request, component: { runtime }, stagedFork: staged = null }: AttemptCommand,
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
