import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AgentError } from '@hoodcloud/agent/errors/agent-error';
import { DownloadFinder, type FoundDownload, valuesFor } from '@hoodcloud/contracts/releases/find-download';
import { pinImage } from '@hoodcloud/contracts/releases/image-digest';
import { releasedAt } from '@hoodcloud/domain/release/find/latest-release';
import { DEFAULT_TAG, fillTemplate, typedVersion } from '@hoodcloud/domain/release/find/name-template';
import type { CommandIo } from '../command/command-io.ts';
import { CliError, UsageError } from '../core/cli-error.ts';
import { uploadBuilds } from '../uploads/local-builds.ts';
import { inspectDownload } from './inspect-download.ts';
import { flagFor, locateDownloads, type ReleaseSearch } from './locate-downloads.ts';
import type { FoundArtifact, FoundRelease } from './manifest-text.ts';
import { trustedKeys } from './trusted-keys.ts';
import { type VerifiedDownload, verifyDownload } from './verify-download.ts';

type Search = Omit<ReleaseSearch, 'finder'>;

/** Finds and verifies the release for every platform of the target. @throws CliError, ReleaseError */
export async function findRelease(io: CommandIo, search: Search): Promise<FoundRelease> {
  if (search.flags.file !== undefined) return uploadRelease(io, search);
  if (search.target.kind === 'image') return findImage(io, search);
  if (search.flags.image !== undefined) {
    throw new UsageError(`${search.target.binary} is installed as a file, not as an image.`, { next: 'use --url' });
  }
  const directory = await mkdtemp(join(tmpdir(), 'hoodctl-upgrade-'));
  try {
    const finder = new DownloadFinder(search.access.network, search.access.github);
    return await findFiles(io, { ...search, finder }, directory);
  } catch (error) {
    throw error instanceof AgentError ? new CliError(error.message, { cause: error }) : error;
  } finally {
    await rm(directory, { recursive: true });
  }
}

async function findFiles(io: CommandIo, search: ReleaseSearch, directory: string): Promise<FoundRelease> {
  const { access, finder, target, flags } = search;
  const { source, mirror, network } = access;
  const located = await locateDownloads(search);
  // What `--url` names may be the operator's own build, which the project has not signed.
  const preset = flags.releaseUrl === undefined ? source.signature : undefined;
  const keySources = { chain: target.settings.signatures, files: flags.key ?? [], preset, mirror };
  const demand = flags.skipSignature ? null : await trustedKeys(finder, keySources);
  const done = new Map<string, VerifiedDownload>();
  const verify = async (found: FoundDownload): Promise<VerifiedDownload> => {
    const key = JSON.stringify([found.url, found.checksums]);
    const job = { found, path: join(directory, String(done.size)), fetch: network.fetch, finder, demand, flags };
    const verified = done.get(key) ?? (await verifyDownload(io, job));
    done.set(key, verified);
    return verified;
  };
  const artifacts: FoundArtifact[] = [];
  let needsDirectory = false;
  for (const { platform, location, main, files: further } of located) {
    const download = await verify(main);
    const pattern = source.member === undefined ? null : fillTemplate(source.member, valuesFor(location, main.name));
    const member = flagFor('--member', flags.member, platform);
    const contents = await inspectDownload(io, { ...download, binary: target.binary, platform, member, pattern });
    needsDirectory ||= contents.needsDirectory && further.length === 0;
    const files = [];
    for (const { path, found } of further) files.push({ ...(await verify(found)), path });
    artifacts.push({ ...download, platform, member: contents.member, files });
  }
  const isArchive = artifacts.every(({ member }) => member !== undefined);
  const published = located.find(({ location }) => location.published !== null)?.location.published;
  return {
    artifacts,
    layout: flags.layout ?? (isArchive ? (source.layout ?? (needsDirectory ? 'directory' : undefined)) : undefined),
    releasedAt: published ? releasedAt(published) : null,
  };
}

async function findImage(io: CommandIo, { access, target, version: typed, flags }: Search): Promise<FoundRelease> {
  const { source, network } = access;
  const template = source.tag ?? DEFAULT_TAG;
  const version = typedVersion(template, typed);
  const ofPreset = source.image && fillTemplate(source.image, { version, tag: fillTemplate(template, { version }) });
  const image = flags.image ?? ofPreset;
  const forFiles = [flags.releaseUrl, flags.asset, flags.checksum, flags.signature, flags.key, flags.member];
  if (image === undefined || forFiles.some((flag) => flag !== undefined)) {
    throw new UsageError(`${target.binary} runs as a container, so its release is an image.`, {
      next: 'name it with --image NAME:TAG or --image NAME@sha256:DIGEST, without the options for files',
    });
  }
  const { reference, digest, platforms } = await pinImage(network, image, {
    defaultTag: typed,
    plainHttp: flags.allowHttp === true,
  });
  const missing = target.platforms.filter((platform) => platforms !== null && !platforms.includes(platform));
  if (missing.length > 0) {
    throw new CliError(`${image} has no variant for ${missing.join(', ')}.`, {
      next: 'leave those nodes out with --platform',
    });
  }
  io.remark(`Image ${reference}`);
  const evidence = image.includes('@') ? [] : [`The digest is the one that the registry had for ${image}.`];
  const artifact = {
    url: reference,
    checksum: digest,
    signature: undefined,
    evidence,
    waivers: [],
    member: undefined,
    files: [],
  };
  return {
    artifacts: target.platforms.map((platform) => ({ ...artifact, platform })),
    layout: undefined,
    releasedAt: null,
  };
}

async function uploadRelease(io: CommandIo, { target, flags }: Search): Promise<FoundRelease> {
  const wanted = { ...target, chain: target.chain.chain_profile_id, exact: true };
  const { artifacts, layout, ...notes } = await uploadBuilds(io, wanted, flags);
  const found = Object.entries(artifacts).map(([platform, { files = [], ...main }]) => ({
    ...{ ...main, ...notes, platform },
    files: files.map((file) => ({ ...file, ...notes })),
  }));
  return { artifacts: found, layout, releasedAt: null };
}
