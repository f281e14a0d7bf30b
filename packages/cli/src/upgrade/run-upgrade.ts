import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ManifestView } from '@hoodcloud/contracts/http/chains';
import { namesText, unknownSigningClause } from '@hoodcloud/contracts/http/plan-text';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { SavedPlanDetail } from '@hoodcloud/contracts/http/rollout-plans';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { latestVersion } from '@hoodcloud/contracts/releases/release-location';
import { ANY_NODE_TYPE, hasNodeType, nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import { oneLine, oneLineIn } from '@hoodcloud/domain/text/printable';
import { ApiError } from '../api/problem.ts';
import type { CommandIo } from '../command/command-io.ts';
import { confirm } from '../command/questions.ts';
import { CliError, UsageError } from '../core/cli-error.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { writeNewFile } from '../imports/finish-import.ts';
import { asCliError, releaseAccess } from '../imports/release-access.ts';
import { leavesNoNodeBehind, renderPlan } from '../rollouts/plan-text.ts';
import { rolloutRequest } from '../rollouts/rollout-request.ts';
import { installsBuilds } from '../uploads/upload-file.ts';
import type { WatchEnd } from '../watch/rollout-outcome.ts';
import { endLines } from '../watch/rollout-views.ts';
import { watchRollout } from '../watch/watch-rollout.ts';
import { awaitCancel } from './await-cancel.ts';
import { calendarFork } from './calendar-fork.ts';
import { requirePairs, type UpgradeFlags } from './upgrade-flags.ts';
import { draftManifest, ensureManifest, type Upgrade } from './upgrade-manifest.ts';
import { findChain, findTarget, isSameRelease, runningVersions, someNames, typesBehind } from './upgrade-target.ts';

/** `hoodctl upgrade CHAIN VERSION`. Each step first looks for what an earlier run left, so it can be repeated. */
export async function runUpgrade(
  io: CommandIo,
  [chain = '', typed = '']: readonly string[],
  flags: UpgradeFlags,
): Promise<ExitCode> {
  const code = await withUpgrade(io, chain, typed, flags, async (upgrade) => {
    if (flags.out !== undefined) return writeManifest(upgrade, flags.out);
    if (flags.storeOnly) return storeOnly(upgrade);
    const { active } = upgrade.target.chain;
    return active?.type === 'rollout' && (await awaitCancel(io, active.id, flags.timeout)) ? null : roll(upgrade);
  });
  // The last nodes of a canceled rollout may have changed their version, so everything is read again.
  return code ?? withUpgrade(io, chain, typed, flags, roll);
}

/** The manifest that `hoodctl upgrade` would use for one component of a group. */
export function releaseForGroup(
  io: CommandIo,
  chain: string,
  version: string,
  flags: UpgradeFlags,
): Promise<{ readonly manifest: ManifestView; readonly isCareful: boolean }> {
  return withUpgrade(io.withoutReports(), chain, version, flags, async (upgrade) => {
    const manifest = await ensureManifest(upgrade).catch((error: unknown) => {
      const cause = asCliError(error);
      if (!(cause instanceof CliError)) throw cause;
      // The cause's own advice names flags that only `hoodctl upgrade` has.
      const next = `hoodctl upgrade ${chain} ${version} --component ${upgrade.target.binary} --store-only, with --file or --url if needed`;
      throw new CliError(cause.message, { next, cause });
    });
    return { manifest, isCareful: needsCanary(upgrade, manifest) };
  });
}

async function withUpgrade<Result>(
  io: CommandIo,
  chain: string,
  typed: string,
  flags: UpgradeFlags,
  work: (upgrade: Upgrade) => Promise<Result>,
): Promise<Result> {
  requirePairs(flags);
  if (!/^\w[\w.+/-]{0,49}$/.test(typed)) throw new UsageError(`"${typed}" is not a version, such as v1.2.3 or latest.`);
  if (typed === 'latest' && (flags.releaseUrl || flags.image || flags.file)) {
    throw new UsageError('With --url, --file or --image, name the version that it contains instead of "latest".');
  }
  const { api } = io;
  const target = await findTarget(io, api, chain, flags);
  const access = releaseAccess(io, target.settings.releases, flags);
  try {
    const version =
      typed === 'latest' ? await latestVersion(access.github, access.source, runningVersions(target)) : typed;
    const asked = { io, api, access, target, version, flags, isLatest: typed === 'latest' };
    const fork = await calendarFork(asked);
    // A plan that the calendar has selects a fork, and says nothing about the release that a manifest could contradict.
    const { forkPlan: _, ...others } = flags;
    const upgrade = { ...asked, fork, flags: fork === null ? flags : others };
    return await work(upgrade);
  } catch (error) {
    throw asCliError(error);
  }
}

async function writeManifest(upgrade: Upgrade, file: string): Promise<ExitCode> {
  await writeNewFile(file, (await draftManifest(upgrade)).content);
  const next = `add it to your configuration, or: hoodctl manifest push ${file}`;
  return end(upgrade, { exitCode: EXIT.done, sentence: `Written to ${file}.`, next });
}

async function storeOnly(upgrade: Upgrade): Promise<ExitCode> {
  const { chain_profile_id: chain } = await ensureManifest(upgrade);
  const components = `${upgrade.target.binary}=${upgrade.version} OTHER=VERSION`;
  const next = `hoodctl group create --chain ${chain} --component ${components} --host-by-host --policy manual --start --watch`;
  return end(upgrade, { exitCode: EXIT.done, sentence: 'No node was changed.', next });
}

function needsCanary({ target }: Upgrade, manifest: ManifestView): boolean {
  return target.nodes.length > 1 || manifest.upgrade?.migration_type === 'breaking';
}

async function roll(upgrade: Upgrade): Promise<ExitCode> {
  const { target, version, flags } = upgrade;
  if (target.withOtherClients.length > 0) {
    upgrade.io.remark(`Left out, because they do not run ${target.binary}: ${someNames(target.withOtherClients)}.`);
  }
  if (target.chain.active !== null) return continueActive(upgrade, target.chain.active);
  if (!flags.replace && !flags.file && typesBehind(target, version).length === 0) {
    const height = flags.forkHeight ?? flags.haltHeight ?? upgrade.fork?.height;
    if (isBeforeFork(target, height)) return end(upgrade, NOT_ARMED);
    const which = target.withOtherClients.length > 0 ? ' with this client' : '';
    const sentence = `Nothing to do: every ${target.nodeTypes.join(', ')} node${which} already runs ${target.binary} ${version}.`;
    return end(upgrade, { exitCode: EXIT.done, sentence, next: null });
  }
  return startAndFollow(upgrade, null);
}

const NOT_ARMED: WatchEnd = {
  exitCode: EXIT.failed,
  sentence: 'No node is armed: the nodes already run this release, although the fork is still ahead.',
  next: "give the fork's version and file, with --replace",
};

function isBeforeFork({ nodes }: Upgrade['target'], fork: number | undefined): boolean {
  return fork !== undefined && nodes.some(({ height }) => height !== null && height < fork - 1);
}

/** @param active the rollout that the new one would take the chain from */
async function startAndFollow(upgrade: Upgrade, active: RolloutDetail | null): Promise<ExitCode> {
  let started: RolloutDetail | ExitCode | undefined;
  let isOvertaken = false;
  try {
    started = await planAndStart(upgrade, await ensureManifest(upgrade));
  } catch (error) {
    // A policy may start the release as soon as its manifest is stored. After --replace, that could be the earlier build.
    if (!(error instanceof ApiError && error.code === 'rollout_active') || upgrade.flags.replace) throw error;
    const { active: owner } = await findChain(upgrade.api, upgrade.target.chain.chain_profile_id);
    if (owner === null || owner.id === active?.id) throw error;
    isOvertaken = true;
    return await continueActive(upgrade, owner);
  } finally {
    if (typeof started !== 'object' && !isOvertaken && active !== null && active.activation !== 'rollout') {
      const release = `${active.binary_name} ${active.target_version}`;
      upgrade.io.remark(`Rollout ${active.id} is unchanged. Nodes that are armed with ${release} stay armed with it.`);
    }
  }
  return typeof started === 'object' ? follow(upgrade, started) : started;
}

async function continueActive(upgrade: Upgrade, { type, id }: { type: string; id: string }): Promise<ExitCode> {
  const { io, api, target, version, flags } = upgrade;
  const active = type === 'rollout' ? await api.get<RolloutDetail>(PATHS.rollout(id)) : null;
  const isThis =
    active?.direction === 'upgrade' &&
    active.binary_name === target.binary &&
    typesBehind(target, version).every((type) => hasNodeType(nodeTypesOf(active), type)) &&
    isSameRelease(target, active.target_version, version);
  const height = flags.forkHeight ?? flags.haltHeight ?? flags.atHeight ?? upgrade.fork?.height;
  if (isThis && upgrade.fork && active.start_at_height === null) {
    throw new CliError(`Rollout ${id} installs ${version} without waiting for its fork. No node is armed.`, {
      next: `hoodctl rollout cancel ${id}, then repeat this command with --replace`,
    });
  }
  if (!isThis || flags.replace || (height !== undefined && height !== active.start_at_height)) {
    if (mayYield(upgrade, active, height)) return startAndFollow(upgrade, active);
    const what = active === null ? `Group ${id}` : `Rollout ${id} (${active.binary_name} ${active.target_version})`;
    throw new CliError(`${what} is active on ${target.chain.chain_profile_id}. Wait for it to finish, or cancel it.`, {
      next: `hoodctl ${active === null ? 'group' : 'rollout'} status ${id}`,
    });
  }
  if (!(await installsBuilds(active, flags.file ?? [], io.context.interrupted))) {
    throw new CliError(`Rollout ${id} installs another build of ${version}.`, {
      next: 'add --replace. Unless it is an armed fork, first cancel it or wait for it to finish',
    });
  }
  io.remark(`Rollout ${id} already installs this version. It keeps the manifest and options that it was created with.`);
  return follow(upgrade, active);
}

/** An armed fork may give way to a patch, or to another release or client for its height. The control plane decides that. */
function mayYield({ fork }: Upgrade, active: RolloutDetail | null, height: number | undefined): boolean {
  if (active?.direction !== 'upgrade') return false;
  // The active rollout may be a patch to which the armed one has yielded.
  if (active.activation === 'rollout') return Boolean(fork);
  return active.status !== 'pending' && (height === undefined || height === active.start_at_height);
}

/** @returns the exit code if nothing was started */
async function planAndStart(
  upgrade: Upgrade,
  manifest: ManifestView,
  mayRepeat = true,
): Promise<RolloutDetail | ExitCode> {
  const { io, api, target, flags } = upgrade;
  const isCareful = needsCanary(upgrade, manifest);
  const strategy = flags.strategy ?? (manifest.upgrade?.fork ? undefined : isCareful ? 'canary' : 'rolling');
  const names = { chain: manifest.chain_profile_id, type: typeOf(upgrade, manifest), upgrade: manifest.upgrade_id };
  const { file: _build, ...options } = flags;
  const request = {
    // A node that is skipped halts at the height.
    ...(manifest.upgrade?.fork && { offline_policy: 'wait' }),
    ...(await rolloutRequest(api, { ...options, ...names, ...(strategy && { strategy }) })),
  };
  const reason = flags.reason === undefined ? {} : { reason: flags.reason };
  // A saved plan starts exactly what was shown, however long the operator takes to answer.
  const saved = await api.post<SavedPlanDetail>(PATHS.savedPlans, { request, ...reason }).catch((error: unknown) => {
    if (error instanceof ApiError && error.status === 422) return error;
    throw error;
  });
  // A request that breaks a rule cannot be saved. Its plan shows the whole picture.
  const plan = saved instanceof ApiError ? await api.post<RolloutPlanView>(PATHS.rolloutPlan, request) : saved.plan;
  io.report({ type: 'plan', plan_id: saved instanceof ApiError ? null : saved.id, plan });
  if (io.format === 'table') io.print(`\n${renderPlan(oneLineIn(plan))}\n`);
  const count = plan.batches.reduce((sum, { nodes }) => sum + nodes.length, 0);
  const isDone = leavesNoNodeBehind(plan);
  if (plan.known_as) {
    const sentence = `Not started: this file is known as ${plan.known_as.join(', ')}, not ${plan.target_version}.`;
    const anyway =
      count === 0 || saved instanceof ApiError ? '' : `. To install this one anyway: hoodctl plan start ${saved.id}`;
    return end(upgrade, { exitCode: EXIT.failed, sentence, next: `give the right file, with --replace${anyway}` });
  }
  if (count === 0 && plan.ineligible.length > 0) {
    if (isDone && isBeforeFork(target, plan.fork?.height)) return end(upgrade, NOT_ARMED);
    const sentence = isDone ? 'Nothing to do: the nodes already run this release.' : 'No node can be upgraded now.';
    const lacksKind = plan.ineligible.some(({ reason }) => reason.code === 'no_artifact_for_runtime');
    const next = lacksKind ? 'add --replace to find the release again, if necessary with both --url and --image' : null;
    return end(upgrade, { exitCode: isDone ? EXIT.done : EXIT.failed, sentence, next });
  }
  if (saved instanceof ApiError) {
    if (plan.violations.length === 0) throw saved;
    return end(upgrade, { exitCode: EXIT.failed, sentence: 'Not started.', next: 'hoodctl upgrade --help' });
  }
  if (upgrade.isLatest && plan.downgrades?.length) {
    const sentence = `Not started: the latest release, ${upgrade.version}, is older than what some nodes run.`;
    const next = `to install it anyway, repeat the command with ${upgrade.version} instead of "latest"`;
    return end(upgrade, { exitCode: EXIT.failed, sentence, next });
  }
  const refusing = flags.yes ? nodesThatWouldPause(plan) : [];
  if (refusing.length > 0) {
    const sentence = `Not started: ${namesText(refusing)} would refuse the upgrade, and the rollout would pause there.`;
    const next = `fix what the plan shows and repeat this command, or start anyway: hoodctl plan start ${saved.id} --watch`;
    return end(upgrade, { exitCode: EXIT.failed, sentence, next });
  }
  const when = plan.fork === undefined ? '' : ` at height ${plan.fork.height}`;
  const question = `${plan.downgrades ? 'Downgrade' : 'Upgrade'} ${target.binary} to ${plan.target_version} on ${count} ${count === 1 ? 'node' : 'nodes'}${when}${unknownSigningClause(plan)}?`;
  if (!flags.yes && !(await confirm(io, question))) {
    const next = `add --yes, or: hoodctl plan start ${saved.id} --watch`;
    return end(upgrade, { exitCode: EXIT.planWouldChange, sentence: 'Not started.', next });
  }
  return api.post<RolloutDetail>(PATHS.savedPlanStart(saved.id), reason).catch((error: unknown) => {
    if (!(mayRepeat && error instanceof ApiError && error.code === 'plan_changed')) throw error;
    for (const line of ['The plan is out of date, so it is made again:', ...error.details]) io.remark(oneLine(line));
    return planAndStart(upgrade, manifest, false);
  });
}

/**
 * The nodes whose hosts would refuse, if that is more than the rollout tolerates. A fork starts regardless, because
 * every node that is not armed would halt.
 */
function nodesThatWouldPause({ host_checks, failures_allowed, batches, fork }: RolloutPlanView): string[] {
  if (fork !== undefined || failures_allowed === null) return [];
  const names = new Set(host_checks?.refusals.flatMap(({ nodes }) => nodes.map(({ node_name }) => node_name)));
  const hitsCanary = batches.some(({ canary, nodes }) => canary && nodes.some(({ node_name }) => names.has(node_name)));
  return hitsCanary || names.size > failures_allowed ? [...names] : [];
}

/** The value of `--type` for the rollout. Any types that it leaves out are pointed out. */
function typeOf({ io, target, version, flags }: Upgrade, { upgrade, file }: ManifestView): string {
  const own = upgrade?.fork === undefined ? nodeTypesOf(upgrade ?? {}) : null;
  const left = typesBehind(target, version).filter((type) => !hasNodeType(own, type));
  if (left.length > 0) io.remark(`${file} is only for ${own} nodes. Run this command again for ${left.join(', ')}.`);
  if (target.otherTypes.length > 0) {
    io.remark(`Nodes of type ${target.otherTypes.join(', ')} also run ${target.binary}, and are left out.`);
  }
  const isWhole = flags.type === undefined && target.nodeType === null && upgrade?.node_type === ANY_NODE_TYPE;
  return isWhole ? ANY_NODE_TYPE : (own ?? target.nodeTypes).join(',');
}

async function follow(upgrade: Upgrade, rollout: RolloutDetail): Promise<ExitCode> {
  const { io, flags } = upgrade;
  if (flags.watch) return watchRollout(io, rollout.id, { timeoutMs: flags.timeout });
  io.report({ type: 'rollout', rollout });
  const next = `hoodctl rollout status ${rollout.id} --watch`;
  const isArming = rollout.activation !== 'rollout' && !rollout.fork?.readiness?.all_ready;
  const more = isArming ? ' The fork is not ready until every host has verified the release, so check its status.' : '';
  return end(upgrade, { exitCode: EXIT.done, sentence: `The rollout is ${rollout.status}.${more}`, next });
}

/** Ends the output in the same way as a watch. */
function end({ io }: Upgrade, outcome: WatchEnd): ExitCode {
  const { exitCode, sentence, next } = outcome;
  io.report({ type: 'end', exit_code: exitCode, sentence, next });
  if (io.format === 'table') io.print(endLines(outcome));
  return exitCode;
}
