import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { AgentError } from '@hoodcloud/agent/errors/agent-error';
import { openKeyring, readContents } from '@hoodcloud/agent/runtime/artifacts/host-checks';
import type { ReleaseSettingsView } from '@hoodcloud/contracts/http/stored-manifests';
import type { Keyring } from '@hoodcloud/contracts/signature/keyring';
import { bareSha256 } from '@hoodcloud/domain/release/checksum';
import { builtPlatforms, type DownloadContents, findBinary } from '@hoodcloud/domain/release/find/choose-member';
import type { ArtifactSignature, ReleaseFile, ReleaseLayout } from '@hoodcloud/domain/release/target-artifact';
import type { CommandIo } from '../command/command-io.ts';
import { CliError, UsageError } from '../core/cli-error.ts';
import { localSignature } from './local-signature.ts';
import { type LocalFile, readLocalFile, splitPlatform, uploadFile } from './upload-file.ts';

/** Each list holds `[platform=]value`. */
export interface BuildFlags {
  readonly file?: readonly string[] | undefined;
  readonly checksum?: readonly string[] | undefined;
  readonly signature?: readonly string[] | undefined;
  readonly member?: readonly string[] | undefined;
  readonly key?: readonly string[] | undefined;
  readonly layout?: ReleaseLayout | undefined;
  readonly skipSignature?: boolean | undefined;
  readonly reason?: string | undefined;
  /** Check everything, and upload nothing. */
  readonly dryRun?: boolean | undefined;
}

/** What the builds are for. */
export interface BuildTarget {
  readonly chain: string;
  readonly binary: string;
  readonly kind: 'file' | 'image';
  /** Those of the nodes. */
  readonly platforms: readonly string[];
  /** Whether exactly these platforms need a build. A pipeline may also build for nodes that are yet to come. */
  readonly exact: boolean;
  readonly settings: ReleaseSettingsView;
}

/** An artifact as a manifest has it. */
export interface BuildArtifact {
  readonly url: string;
  readonly checksum: string;
  readonly member: string | undefined;
  readonly signature: ArtifactSignature | undefined;
  readonly files: ReleaseFile[] | undefined;
}

export interface UploadedBuilds {
  /** By platform. */
  readonly artifacts: Readonly<Record<string, BuildArtifact>>;
  readonly layout: ReleaseLayout | undefined;
  /** How the files were verified, and what the operator accepted without verification. */
  readonly evidence: readonly string[];
  readonly waivers: readonly string[];
}

interface Build {
  readonly platform: string;
  readonly file: LocalFile;
  readonly contents: DownloadContents;
}

function valueFor(given: readonly string[] = [], wanted: string | undefined): string | undefined {
  const all = given.map(splitPlatform);
  return (all.find(({ platform }) => platform === wanted) ?? all.find(({ platform }) => !platform))?.value;
}

/**
 * Checks the files of `--file` against the nodes and the chain's keys, and uploads them only if all of them pass.
 * @throws CliError
 */
export async function uploadBuilds(io: CommandIo, target: BuildTarget, flags: BuildFlags): Promise<UploadedBuilds> {
  if (target.kind === 'image') {
    throw new UsageError(`${target.binary} runs as a container, so its release is an image, not a file.`, {
      next: 'push the image to a registry, and name it there',
    });
  }
  try {
    return await checkAndUpload(io, target, flags);
  } catch (error) {
    throw error instanceof AgentError ? new CliError(error.message, { cause: error }) : error;
  }
}

async function checkAndUpload(io: CommandIo, target: BuildTarget, flags: BuildFlags): Promise<UploadedBuilds> {
  const signal = io.context.interrupted;
  const builds: Build[] = [];
  for (const text of flags.file ?? []) builds.push(...(await readBuilds(text, target, flags, signal)));
  requirePlatforms(builds, target);
  const keys = keysOf(target, flags);
  const toUpload = new Map<string, LocalFile>();
  const signed = async (file: LocalFile, given?: string) => {
    const found = await localSignature(file, given, keys, signal);
    for (const one of [file, ...(found?.files ?? [])]) toUpload.set(one.url, one);
    return { url: file.url, checksum: file.checksum, signature: found?.signature };
  };
  const artifacts: Record<string, BuildArtifact> = {};
  let isDirectory = false;
  for (const build of builds) {
    const { platform, file, contents } = build;
    const stated = valueFor(flags.checksum, platform);
    if (stated !== undefined && bareSha256(stated) !== bareSha256(file.checksum)) {
      throw new CliError(`${file.path} has the checksum ${file.checksum}, but --checksum says ${stated}.`);
    }
    const { member, needsDirectory } = binaryOf(build, target, valueFor(flags.member, platform));
    const main = await signed(file, valueFor(flags.signature, platform));
    const files: ReleaseFile[] = [];
    for (const { path } of contents.kind === 'package' ? [] : (target.settings.releases.files ?? [])) {
      const found = furtherFile(build, member, path, target.binary);
      files.push({ path, ...('member' in found ? found : await signed(await readLocalFile(found.beside, signal))) });
    }
    isDirectory ||= needsDirectory && files.length === 0;
    artifacts[platform] = { ...main, member, files: files.length === 0 ? undefined : files };
  }
  const evidence = keys === null ? [] : [`The signature is valid, by a key from ${keys.by}.`];
  for (const line of evidence) io.remark(`  ✓ ${line}`);
  if (!flags.dryRun)
    for (const file of toUpload.values()) await uploadFile(io, file, { ...target, reason: flags.reason });
  const isArchive = builds.every(({ contents }) => contents.kind === 'archive');
  const usual = target.settings.releases.layout ?? (isDirectory ? 'directory' : undefined);
  const waivers = flags.skipSignature ? ['The signature check of the uploaded files was skipped.'] : [];
  return { artifacts, layout: flags.layout ?? (isArchive ? usual : undefined), evidence, waivers };
}

/** One file is a build for several platforms if it is an archive with a binary for each, or holds only scripts. */
async function readBuilds(text: string, target: BuildTarget, flags: BuildFlags, signal: AbortSignal): Promise<Build[]> {
  const { platform: stated, value: path } = splitPlatform(text);
  const file = await readLocalFile(path, signal);
  const contents = await readContents({ path, url: path, signal });
  if (contents.kind === 'file' && contents.platform === null) {
    throw new CliError(`${path} is not a binary, a .deb, a .zip or a compressed tar archive.`);
  }
  const member = valueFor(flags.member, stated)?.replace(/^\.\//, '') ?? target.binary;
  const found = builtPlatforms(file.name, contents, member);
  if (stated !== undefined && found.length > 0 && !found.includes(stated)) {
    throw new CliError(`${path} is built for ${found.join(', ')}, not for ${stated}.`);
  }
  const usable = found.length === 0 ? target.platforms : found.filter((one) => target.platforms.includes(one));
  if (stated === undefined && usable.length === 0 && found.length === 0) {
    throw new UsageError(`${path} does not show its platform.`, { next: `use --file linux/amd64=${path}` });
  }
  const platforms = stated === undefined ? (usable.length > 0 ? usable : found) : [stated];
  return platforms.map((platform) => ({ platform, file, contents }));
}

function requirePlatforms(builds: readonly Build[], { platforms, exact, binary }: BuildTarget): void {
  const fits = ({ platform }: Build): boolean => platforms.includes(platform);
  for (const [index, build] of builds.entries()) {
    const { platform, file } = build;
    const twin = builds.slice(0, index).find((other) => other.platform === platform);
    if (twin) throw new UsageError(`${twin.file.path} and ${file.path} are both for ${platform}. Give one of them.`);
    const isSpare = !exact && platform.startsWith('linux/') && (platforms.length === 0 || builds.some(fits));
    if (fits(build) || isSpare) continue;
    const wanted = platforms.join(' and ') || 'Linux';
    throw new CliError(`${file.path} is built for ${platform}, but the nodes run on ${wanted}.`, {
      next: `build ${binary} for ${wanted}`,
    });
  }
  const missing = platforms.filter((platform) => !builds.some((build) => build.platform === platform));
  if (!exact || missing.length === 0) return;
  throw new CliError(`Some nodes run on ${missing.join(' and ')}, and no --file is built for that.`, {
    next: `add a --file for them, or leave them out with --platform ${builds[0]?.platform}`,
  });
}

/** The preset's keys do not apply, because its project has not signed the operator's build. */
function keysOf({ settings: { signatures } }: BuildTarget, { key = [], skipSignature }: BuildFlags): Keyring | null {
  if (skipSignature || (signatures === null && key.length === 0)) return null;
  if (signatures === null) return openKeyring({ by: '--key', files: key.map((file) => resolve(file)) }, new Map());
  if (key.length > 0) throw new UsageError("--key cannot replace the keys in the chain's runtime.yaml.");
  const { public_keys: texts, threshold } = signatures;
  return openKeyring({ by: "the chain's runtime.yaml", texts, threshold }, new Map());
}

function binaryOf(
  { platform, file, contents }: Build,
  { binary, settings }: BuildTarget,
  given: string | undefined,
): { readonly member: string | undefined; readonly needsDirectory: boolean } {
  if (contents.kind !== 'archive' && given !== undefined) {
    throw new UsageError(`${file.path} is not an archive, so it has no --member.`);
  }
  const pattern = settings.releases.member?.replace(/\{\w+\}/g, '*') ?? null;
  const found = findBinary(file.path, contents, { binary, platform, pattern }, given);
  if ('code' in found) throw new CliError(found.message, { next: 'name the binary with --member PATH' });
  return found;
}

/** A file that must be replaced together with the binary: in its archive, or else in its directory. */
function furtherFile(
  { file, contents }: Build,
  member: string | undefined,
  path: string,
  binary: string,
): { readonly member: string } | { readonly beside: string } {
  const packed = join(dirname(member ?? ''), path);
  if (contents.kind === 'archive' && contents.files.some(({ name }) => name === packed)) return { member: packed };
  const beside = join(dirname(file.path), basename(path));
  if (existsSync(beside)) return { beside };
  throw new CliError(`${binary} is always installed together with ${path}, and there is no ${beside}.`, {
    next: 'put it there, or give an archive with both',
  });
}
