import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { ManifestView } from '@hoodcloud/contracts/http/chains';
import type { PutManifestInput } from '@hoodcloud/contracts/http/stored-manifests';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { knownForkText } from '@hoodcloud/domain/fork/known-fork';
import { ANY_NODE_TYPE, VALIDATOR } from '@hoodcloud/domain/node/node-types';
import { oneLine } from '@hoodcloud/domain/text/printable';
import type { ApiClient } from '../api/api-client.ts';
import { ApiError } from '../api/problem.ts';
import type { CommandIo } from '../command/command-io.ts';
import { choose } from '../command/questions.ts';
import { CliError } from '../core/cli-error.ts';
import type { SourceAccess } from '../imports/release-access.ts';
import { upgradeIdOf, upgradeManifest } from './manifest-text.ts';
import { describesRelease, type UpgradeFlags } from './upgrade-flags.ts';
import { isSameRelease, typesBehind, type UpgradeTarget } from './upgrade-target.ts';

/** A fork at a height, and its entry in the calendar. */
export interface CalendarFork {
  readonly plan: string | null;
  readonly height: number;
  readonly upcoming: UpcomingUpgradeView;
}

/** One run of `hoodctl upgrade`. */
export interface Upgrade {
  readonly io: CommandIo;
  readonly api: ApiClient;
  readonly access: SourceAccess;
  readonly target: UpgradeTarget;
  readonly version: string;
  /** The operator asked for `latest`, and so has not chosen this version. */
  readonly isLatest?: boolean;
  readonly flags: UpgradeFlags;
  /** The fork that the calendar supplies, where the flags give none. */
  readonly fork?: CalendarFork | null;
}

/** The length of an audit reason. The manifest's comments have every waiver in full. */
const MAX_REASON = 1000;

/** Finds and verifies the release. */
export async function draftManifest({ io, fork, ...search }: Upgrade): Promise<{ content: string; waivers: string[] }> {
  // Loaded on demand, because the archive and signature code would slow every other command's start.
  const { findRelease } = await import('./find-release.ts');
  const release = await findRelease(io, search);
  const flags = { ...search.flags, ...forkFlags(fork ?? null) };
  return { content: upgradeManifest(search.target, search.version, release, flags), waivers: [...release.waivers] };
}

function forkFlags(fork: CalendarFork | null): Partial<UpgradeFlags> {
  if (fork === null) return {};
  return fork.plan === null ? { haltHeight: fork.height } : { forkPlan: fork.plan, forkHeight: fork.height };
}

/** The manifest that the chain already has for this version, or else a new one, which is stored. */
export async function ensureManifest(upgrade: Upgrade): Promise<ManifestView> {
  const { io, flags } = upgrade;
  const matching = flags.replace ? [] : await matchingManifests(upgrade);
  const other = matching.find(({ upgrade_id }) => upgrade_id !== upgradeIdOf(upgrade.target, upgrade.version));
  if (describesRelease(flags) && other !== undefined) {
    // It may declare a fork or hooks, which a generated manifest would lack.
    throw new CliError(`${other.file} already describes this version.`, {
      next: 'omit the options that describe the release to use it, or add --replace to ignore it',
    });
  }
  const existing = describesRelease(flags) ? undefined : await usableManifest(upgrade, matching);
  if (existing !== undefined) requireFork(existing, upgrade.fork ?? null);
  const manifest = existing ?? (await adoptedDraft(upgrade)) ?? (await storeManifest(upgrade));
  io.remark(existing ? `Using the existing manifest ${manifest.file}` : `Stored the manifest ${manifest.file}`);
  io.report({ type: 'manifest', reused: existing !== undefined, manifest });
  return manifest;
}

/** A manifest may be from before the fork was known, or from before its plan was moved. */
function requireFork({ file, upgrade }: ManifestView, fork: CalendarFork | null): void {
  if (fork === null || upgrade?.fork?.height === fork.height) return;
  throw new CliError(oneLine(`${file} is for this version, but not for ${knownForkText(fork)}.`), {
    next: 'correct its fork, or add --replace to find the release again',
  });
}

async function matchingManifests({ api, target, version }: Upgrade): Promise<ManifestView[]> {
  const { items } = await api.get<{ items: ManifestView[] }>(PATHS.chainManifests(target.chain.chain_profile_id));
  const ofVersion = items.filter(({ upgrade, upgrade_id }) =>
    // One that cannot be read may still be meant for this version, with hooks or a fork that must not be lost.
    upgrade === null
      ? isSameRelease(target, upgrade_id, version) || upgrade_id === upgradeIdOf(target, version)
      : upgrade.binary_name === target.binary && isSameRelease(target, upgrade.target_version, version),
  );
  const ofType = (type: string): ManifestView[] => ofVersion.filter(({ upgrade }) => upgrade?.node_type === type);
  // A fork goes to all types at once with the validators' manifest. Any other release goes to the next type.
  const isFork = ofVersion.some(({ upgrade }) => upgrade?.fork !== undefined);
  const behind = typesBehind(target, version);
  const types = isFork && behind.includes(VALIDATOR) ? [VALIDATOR, ...behind] : behind;
  const preferred = target.nodeType === null ? [ANY_NODE_TYPE, ...types] : [target.nodeType, ANY_NODE_TYPE];
  const best = preferred.map(ofType).find((manifests) => manifests.length > 0) ?? [];
  return [...best, ...ofVersion.filter(({ upgrade }) => upgrade === null)];
}

/** The files that the chain's plan names, where no release can be looked up or no manifest may be stored. */
async function adoptedDraft(upgrade: Upgrade): Promise<ManifestView | undefined> {
  const { api, access, fork, flags, target } = upgrade;
  const { github, base_url } = access.source;
  const canLookUp = (github ?? base_url) !== undefined && target.settings.unsigned_manifests === 'allow';
  if (!fork?.upcoming.draft?.usable || describesRelease(flags) || flags.replace || canLookUp) return undefined;
  const { id, revision, version } = fork.upcoming;
  if (!isSameRelease(target, version ?? '', upgrade.version)) return undefined;
  await api.post(PATHS.upcomingControl(id, 'adopt'), { revision, reason: flags.reason });
  return usableManifest(upgrade, await matchingManifests(upgrade));
}

async function usableManifest(
  { io, version }: Upgrade,
  matching: readonly ManifestView[],
): Promise<ManifestView | undefined> {
  if (matching.length === 0) return undefined;
  const ids = matching.map(({ upgrade_id }) => upgrade_id);
  const id = await choose(io, `Several manifests install ${version}:`, ids, '"hoodctl rollout create --upgrade"');
  const manifest = matching.find(({ upgrade_id }) => upgrade_id === id);
  if (manifest === undefined || manifest.problems.length === 0) return manifest;
  throw new CliError(`${manifest.file} is for this version, but cannot be used.`, {
    details: manifest.problems,
    next: 'correct it, or add --replace to find the release again',
  });
}

async function storeManifest(upgrade: Upgrade): Promise<ManifestView> {
  const { api, target, version, flags } = upgrade;
  const upgradeId = upgradeIdOf(target, version);
  if (target.settings.unsigned_manifests === 'deny') {
    throw new CliError('This control plane takes manifests only from its configuration source, or with a signature.', {
      next: `add --out ${upgradeId}.yaml, then commit that file, or sign it and run "hoodctl manifest push". For a draft in "hoodctl upcoming", use its adopt or sign`,
    });
  }
  const { content, waivers } = await draftManifest(upgrade);
  const reason = [...waivers, flags.reason ?? ''].join(' ').trim().slice(0, MAX_REASON);
  const body: PutManifestInput = { content, replace: flags.replace === true, ...(reason !== '' && { reason }) };
  try {
    return await api.put<ManifestView>(PATHS.chainManifest(target.chain.chain_profile_id, upgradeId), body);
  } catch (cause) {
    if (!(cause instanceof ApiError && cause.code === 'chain_file_exists') || flags.replace) throw cause;
    throw new CliError(`The manifest ${upgradeId} exists, and differs from what was found now.`, {
      next: 'add --replace, or omit the options that describe the release to use the existing one',
      cause,
    });
  }
}
