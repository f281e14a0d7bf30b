import { resolve } from 'node:path';
import type {
  ReleaseAccess,
  ReleaseProblem,
  ResolvedFile,
  StatedChecksum,
  WantedPlatform,
} from '@hoodcloud/contracts/releases/release-question';
import { resolveRelease } from '@hoodcloud/contracts/releases/resolve-release';
import type { Signers } from '@hoodcloud/contracts/signature/keyring';
import { type ArtifactKind, isImageKey, keysNeededBy } from '@hoodcloud/domain/release/artifact-kind';
import { releasedAt } from '@hoodcloud/domain/release/find/latest-release';
import { fileNameOf, readAnnouncedChecksum, splitAddress } from '@hoodcloud/domain/release/import/announcement';
import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';
import type { CommandIo } from '../command/command-io.ts';
import { choose, confirm } from '../command/questions.ts';
import { CliError, UsageError } from '../core/cli-error.ts';
import { byPlatform } from '../imports/import-options.ts';
import { asCliError, requireUrl, type SourceAccess } from '../imports/release-access.ts';
import { uploadBuilds } from '../uploads/local-builds.ts';
import type { FoundRelease } from './manifest-text.ts';
import type { UpgradeFlags } from './upgrade-flags.ts';
import { someNames, type UpgradeTarget } from './upgrade-target.ts';

interface Search {
  readonly access: SourceAccess;
  readonly target: UpgradeTarget;
  readonly version: string;
  readonly flags: UpgradeFlags;
}

const NOT_TRUSTWORTHY = 'do not install it; ask the publisher whether the file was replaced';
const OTHER_FILE = 'name the right file with --url PLATFORM=URL, or leave those nodes out with --platform';
const NEXT: Partial<Record<ReleaseProblem['code'], string>> = {
  download_failed: 'check the version and try again, or name the download with --url',
  checksum_disputed: NOT_TRUSTWORTHY,
  checksum_differs: NOT_TRUSTWORTHY,
  signature_missing: 'name it with --signature URL',
  signature_invalid: 'do not install it, unless the project has announced a new key: pass that with --key',
  signature_unchecked: "pass the publisher's key with --key FILE, or add --skip-signature",
  member_not_found: 'name the binary with --member PATH',
};

/** Finds and verifies the release for every platform and runtime of the target. @throws CliError, ReleaseError */
export async function findRelease(io: CommandIo, search: Search): Promise<FoundRelease> {
  const takers = takersToServe(io, search);
  const keys = keysNeededBy(takers);
  const hasFiles = takers.some(({ artifactKind }) => artifactKind !== 'image');
  const imageKeys = hasFiles ? keys.filter(isImageKey) : keys;
  const fileKeys = keys.filter((key) => !imageKeys.includes(key));
  if (search.flags.file === undefined) return lookUpRelease(io, search, fileKeys, imageKeys);
  const images = await lookUpRelease(io, search, [], imageKeys);
  const files = await uploadRelease(io, search, fileKeys);
  return { ...files, artifacts: [...files.artifacts, ...images.artifacts], notes: [...files.notes, ...images.notes] };
}

/**
 * The nodes that the release is looked up for. If the operator names the build of one kind only, the other kind is
 * left out, because what the project publishes under that version may be a different program.
 */
function takersToServe(io: CommandIo, search: Search): UpgradeTarget['takers'] {
  const { access, target, flags } = search;
  const containers = target.takers.filter(({ artifactKind }) => artifactKind === 'image');
  const others = target.takers.filter(({ artifactKind }) => artifactKind !== 'image');
  if (containers.length === 0 || others.length === 0) {
    requireFittingFlags(search, containers.length > 0 ? 'image' : 'file');
    return target.takers;
  }
  const leaveOut = (nodes: typeof others, why: string): void =>
    io.remark(`Left out, because ${why}: ${someNames(nodes.map(({ name }) => name))}.`);
  const namesFiles = [flags.releaseUrl, flags.file, flags.github, flags.asset].some(Boolean);
  if (flags.image !== undefined) {
    if (namesFiles) return target.takers;
    leaveOut(others, 'they need a file (add --url, --file or --github)');
    return containers;
  }
  if (target.settings.signatures !== null && !target.settings.signatures.images_by_manifest)
    leaveOut(containers, 'the chain requires signatures, and only a signed manifest can vouch for an image');
  else if (namesFiles || !access.source.image) leaveOut(containers, 'they need an image (add --image)');
  else return target.takers;
  return others;
}

async function lookUpRelease(
  io: CommandIo,
  search: Search,
  fileKeys: readonly string[],
  imageKeys: readonly string[],
): Promise<FoundRelease> {
  const { access, target, version, flags } = search;
  const waivers = new Map<string, string[]>();
  const asking: ReleaseAccess = {
    ...access,
    chooseMember: (name, candidates) => choose(io, `${name} has several binaries:`, candidates, '--member'),
    onChecked: async (file, unpinnedKey) => void waivers.set(file.url, await accept(io, file, flags, unpinnedKey)),
    onProblem: ({ code, message, cause }) => {
      if (code === 'key_not_pinned') return; // a person decides
      throw cause ? asCliError(cause) : new CliError(message, { next: NEXT[code] ?? OTHER_FILE });
    },
  };
  const { artifacts, layout, published } = await resolveRelease(asking, {
    source: access.source,
    binary: target.binary,
    version,
    platforms: [...fileKeys.map((key) => wantedOf(search, key)), ...imageKeys.map((platform) => ({ platform }))],
    depth: 'download',
    container: imageKeys.length > 0 ? { image: flags.image } : undefined,
    signers: signersOf(search),
    allowPrerelease: flags.allowPrerelease,
  });
  if (imageKeys.length > 0) io.remark(`Image ${artifacts.at(-1)?.url}`);
  const notes = artifacts.flatMap(({ platform, ...main }) =>
    [main, ...main.files].flatMap((file) =>
      [...evidenceOf(file), ...(waivers.get(file.url) ?? [])].map((note) => `${platform}: ${note}`),
    ),
  );
  const hashed = <File extends ResolvedFile>(file: File) => ({ ...file, checksum: file.checksum ?? file.hash ?? '' });
  return {
    artifacts: artifacts.map((one) => ({ ...hashed(one), files: one.files.map(hashed) })),
    layout: flags.layout ?? layout,
    releasedAt: published && releasedAt(published),
    notes,
    waivers: [...waivers.values()].flat(),
  };
}

async function uploadRelease(
  io: CommandIo,
  { target, flags }: Search,
  platforms: readonly string[],
): Promise<FoundRelease> {
  const wanted = { ...target, chain: target.chain.chain_profile_id, kind: 'file', platforms, exact: true } as const;
  const { artifacts: byName, layout, evidence, waivers } = await uploadBuilds(io, wanted, flags);
  const artifacts = Object.entries(byName).map(([platform, artifact]) => ({ ...artifact, platform }));
  const notes = artifacts.flatMap(({ platform }) => [...evidence, ...waivers].map((note) => `${platform}: ${note}`));
  return { artifacts, layout, releasedAt: null, notes, waivers };
}

function requireFittingFlags({ access, target: { binary }, flags }: Search, kind: ArtifactKind): void {
  const forFiles = [
    flags.releaseUrl,
    flags.file,
    flags.asset,
    flags.checksum,
    flags.signature,
    flags.key,
    flags.member,
  ];
  if (kind === 'file' && flags.image !== undefined) {
    throw new UsageError(`${binary} is installed as a file, not as an image.`, { next: 'use --url' });
  }
  if (kind === 'image' && (!(flags.image ?? access.source.image) || forFiles.some(Boolean))) {
    throw new UsageError(`${binary} runs as a container, so its release is an image.`, {
      next: 'name it with --image NAME:TAG or --image NAME@sha256:DIGEST, without the options for files',
    });
  }
}

function wantedOf({ access: { source }, target, flags }: Search, platform: string): WantedPlatform {
  const flag = (option: string, given: readonly string[] = []): string | undefined => {
    const values = byPlatform(option, given);
    return values[platform] ?? values['*'];
  };
  const [address, signature] = [flag('--url', flags.releaseUrl), flag('--signature', flags.signature)];
  const { url, checksum } = address === undefined ? { url: undefined, checksum: null } : splitAddress(address);
  if (url !== undefined && fileNameOf(requireUrl(url).pathname) === '') {
    throw new UsageError(`--url ${maskUrlSecrets(url)} does not name a file.`);
  }
  if ((url ?? source.github ?? source.base_url) === undefined) {
    const chain = target.chain.chain_profile_id;
    throw new UsageError(`The profile of ${chain} does not say where ${target.binary} for ${platform} is published.`, {
      next: 'add --github OWNER/NAME or --url URL, or set binaries[].releases in profile.yaml',
    });
  }
  return {
    platform,
    url,
    asset: flag('--asset', flags.asset),
    member: flag('--member', flags.member),
    stated: [...stated('--checksum', flag('--checksum', flags.checksum)), ...stated('the URL', checksum)],
    signature: signature === undefined ? null : { format: formatOf(requireUrl(signature)), url: signature },
  };
}

function stated(source: string, text: string | null | undefined): StatedChecksum[] {
  if (text === null || text === undefined) return [];
  const { checksum } = readAnnouncedChecksum(text, 'sha256');
  if (checksum === null) throw new UsageError(`${text} in ${source} is not a SHA-256: expected 64 hex digits.`);
  return [{ checksum, source }];
}

function formatOf({ pathname }: URL): 'minisign' | 'cosign_bundle' | 'openpgp' {
  if (pathname.endsWith('.minisig')) return 'minisign';
  return /\.(json|bundle)$/.test(pathname) ? 'cosign_bundle' : 'openpgp';
}

/** The chain's keys, or those of `--key`. Undefined leaves it to the preset. */
function signersOf({ target, flags: { key = [], skipSignature } }: Search): Signers | null | undefined {
  const chain = target.settings.signatures;
  if (skipSignature) return null;
  if (chain !== null && key.length > 0)
    throw new UsageError("--key cannot replace the keys in the chain's runtime.yaml.");
  if (chain !== null) return { by: "the chain's runtime.yaml", texts: chain.public_keys, threshold: chain.threshold };
  const isFingerprint = (text: string): boolean => /^[0-9a-f]{40}$/i.test(text);
  const files = key.filter((one) => !isFingerprint(one)).map((file) => resolve(file));
  const fingerprints = key.filter(isFingerprint).map((one) => one.toUpperCase());
  return key.length === 0 ? undefined : { by: '--key', files, fingerprints };
}

function evidenceOf({ stated, signedBy }: ResolvedFile): string[] {
  const signed = signedBy === undefined ? [] : [`The signature is valid, by a key from ${signedBy}.`];
  return [...stated.map(({ source }) => `The checksum matches ${source}.`), ...signed];
}

/** Says what verifies a file, or has a person accept it. `--yes` agrees to the plan, not to an unverified file. */
async function accept(io: CommandIo, file: ResolvedFile, flags: UpgradeFlags, unpinnedKey?: string): Promise<string[]> {
  const { name, hash } = file;
  const waivers: string[] = [];
  const requireYes = async (finding: string, next: string): Promise<void> => {
    if (!(await confirm(io, `${finding}\nTrust it? Your answer is recorded.`))) throw new CliError(finding, { next });
  };
  if (unpinnedKey !== undefined) {
    const finding = `${name} is signed by the key ${unpinnedKey}, which only the project's server vouches for.`;
    await requireYes(finding, 'if the project announces that fingerprint elsewhere, add --key FINGERPRINT');
    waivers.push(`The key ${unpinnedKey}, which is not pinned, was accepted for ${name}.`);
  } else if (file.checksum === null) {
    const finding = `No checksum or verifiable signature is published for ${name}. This download has ${hash}.`;
    const next = "pass the publisher's checksum with --checksum, or add --accept-checksum";
    if (!flags.acceptChecksum) await requireYes(finding, next);
    waivers.push(`No checksum is published for ${name}; ${hash} of one download was accepted.`);
  }
  if (flags.skipSignature) waivers.push(`The signature check of ${name} was skipped.`);
  for (const line of evidenceOf(file)) io.remark(`  ✓ ${line}`);
  for (const line of waivers) io.remark(`  ! ${line}`);
  if (file.signature && !(file.signedBy ?? unpinnedKey) && !flags.skipSignature) {
    io.remark('  ! Its signature was not checked, because no key is known. Pass one with --key.');
  }
  return waivers;
}
