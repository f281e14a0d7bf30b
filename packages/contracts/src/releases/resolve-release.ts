import { hostPlatform, isImageKey } from '@hoodcloud/domain/release/artifact-kind';
import { matchingAssets } from '@hoodcloud/domain/release/find/choose-asset';
import { findBinary } from '@hoodcloud/domain/release/find/choose-member';
import { fillTemplate } from '@hoodcloud/domain/release/find/name-template';
import { archiveKind } from '@hoodcloud/domain/release/import/announcement';
import { decodedName } from '@hoodcloud/domain/release/import/checksum-list';
import { isUploadUrl } from '@hoodcloud/domain/release/stored-file';
import { lacksMember } from '@hoodcloud/domain/release-watch/draft-gaps';
import { checkDownload, type FoundFile, keysFor, type Run } from './check-download.ts';
import { DownloadFinder, fillName } from './find-download.ts';
import { pinImage } from './image-digest.ts';
import { ReleaseError } from './release-error.ts';
import {
  directoryOf,
  isProjectUrl,
  locateRelease,
  locateUrl,
  type ReleaseLocation,
  versionValues,
} from './release-location.ts';
import type {
  ReleaseAccess,
  ReleaseProblem,
  ReleaseQuestion,
  ResolvedArtifact,
  ResolvedRelease,
  WantedFile,
  WantedPlatform,
} from './release-question.ts';

/**
 * Finds a release's files and verifies them as far as the question asks. Everything that turns a release into a
 * manifest or a draft goes through here, so that nothing verifies less than the rest. A failure is among the problems.
 */
export async function resolveRelease(access: ReleaseAccess, question: ReleaseQuestion): Promise<ResolvedRelease> {
  const problems: ReleaseProblem[] = [];
  const finder = new DownloadFinder(access.network, question.urlsFrom === 'strangers' ? null : access.github);
  const shared = { ...access, ...question, finder, kept: { checked: new Map() } };
  const pending: (() => Promise<ResolvedArtifact>)[] = [];
  const isMixed = question.platforms.some(({ platform }) => isImageKey(platform));
  // Every platform's files are found before any is downloaded, so that a missing one is reported at once.
  for (const wanted of question.platforms) {
    const run: Run = {
      ...shared,
      container: isMixed && !isImageKey(wanted.platform) ? undefined : question.container,
      report: (found) => {
        problems.push({ ...found, platform: wanted.platform });
        access.onProblem?.(found);
      },
    };
    const check = await (run.container ? findImage : findFiles)(run, wanted).catch(reportFailure(run));
    if (check) pending.push(check);
  }
  const artifacts: ResolvedArtifact[] = [];
  for (const check of pending) artifacts.push(await check());
  const layout = question.source.layout ?? (artifacts.some((one) => one.needsDirectory) ? 'directory' : undefined);
  const published = artifacts.find((one) => one.published)?.published ?? null;
  return {
    artifacts,
    layout: artifacts.some((one) => one.member === undefined && !isImageKey(one.platform)) ? undefined : layout,
    published,
    problems,
  };
}

const reportFailure = (run: Run) => (cause: unknown) => {
  if (!(cause instanceof ReleaseError)) throw cause;
  // An image is often pushed some time after its release.
  const isMissing = cause.code === 'no_asset' || (run.container && cause.code === 'not_found');
  run.report({ code: isMissing ? 'platform_missing' : 'release_unreadable', message: cause.message, cause });
};

/** @returns the step that verifies what was found */
async function findFiles(run: Run, wanted: WantedPlatform): Promise<() => Promise<ResolvedArtifact>> {
  const { source, binary, kept } = run;
  const { platform, url } = wanted;
  const inRelease = (location: ReleaseLocation, file: string, pattern?: string) => {
    const name = assetName(location, { platform, binary: file }, pattern);
    return { name, url: location.urlOf(name), location, isOwn: true };
  };
  const asset = wanted.asset ?? source.assets?.[platform];
  if (url === undefined) kept.release ??= locateRelease(run, run);
  const release = url === undefined && (await kept.release);
  const main = await (release
    ? lookUp(run, inRelease(release, binary, asset), wanted)
    : findUrl(run, url ?? '', wanted));
  const further: (FoundFile & { path: string })[] = [];
  for (const { path, url, ...file } of wanted.files ?? []) {
    if (url !== undefined) further.push({ ...(await findUrl(run, url, file)), path });
  }
  for (const { path, assets } of (wanted.files ? null : source.files) ?? []) {
    const file = { ...inRelease(main.location, path, assets[platform]), isOwn: main.isOwn };
    further.push({ ...(await lookUp(run, file, {})), path });
  }
  return async () => {
    const artifact = await checkBinary(run, main, wanted);
    const files = [];
    for (const file of further) files.push({ ...(await checkDownload(run, file, false)), path: file.path });
    const needsDirectory = artifact.needsDirectory && files.length === 0;
    return { ...artifact, platform, files, needsDirectory, published: main.location.published };
  };
}

async function findUrl(run: Run, url: string, wanted: WantedFile): Promise<FoundFile> {
  const { depth, urlsFrom } = run;
  const isOwn = urlsFrom === 'answer' || isProjectUrl(run, run.source, url);
  const file = { name: decodedName(url), url, isOwn, location: directoryOf(url, versionValues(run)) };
  const known = withFacts(file, wanted);
  // Nothing is published beside an upload.
  if (isUploadUrl(url) || (depth === 'offline' && !run.published)) return known;
  if (depth === 'fill_gaps') {
    const formats = (await keysFor(run, file))?.formats;
    const isUnsigned = formats !== undefined && !known.signatures.some(({ format }) => formats.includes(format));
    // An earlier answer has looked already, but has kept only the first signature.
    if (!(urlsFrom === 'answer' ? isUnsigned && wanted.signature : isUnsigned || !known.stated.length)) return known;
  }
  const location = await locateUrl(run, run, file).catch(reportFailure(run));
  if (!location) return { ...known, isUnread: true };
  // A private release's file can be downloaded only through the API.
  const isListed = location.names !== null && urlsFrom === undefined && !url.includes('?');
  return lookUp(run, { ...file, location, url: (isListed && location.urlOf(file.name)) || url }, wanted);
}

type PlacedFile = Pick<FoundFile, 'name' | 'url' | 'location' | 'isOwn'>;

async function lookUp(run: Run, file: PlacedFile, wanted: WantedFile): Promise<FoundFile> {
  const { source, depth, finder } = run;
  if (depth === 'download' && wanted.signature) await finder.require(wanted.signature.url);
  // The list of a file from elsewhere is looked for beside it, and never on the project's host.
  const names = file.isOwn ? source : { checksums: source.checksums?.replace(/^https:.*\//, '') };
  const find = (givenLists?: string[]) => finder.find(file.location, file.name, names, givenLists);
  const fromNames = () =>
    file.location.names === null ? undefined : find(wanted.stated?.map((one) => one.source) ?? []);
  const found = depth === 'offline' ? await fromNames() : await find().catch(reportFailure(run));
  return { ...withFacts(file, wanted, found ?? (await fromNames())), isUnread: !found };
}

function withFacts(file: PlacedFile, wanted: WantedFile, found?: Pick<FoundFile, 'stated' | 'signatures'>) {
  const stated = [...(wanted.stated ?? []), ...(found?.stated ?? [])];
  const signatures = [...(wanted.signature ? [wanted.signature] : []), ...(found?.signatures ?? [])];
  return { ...file, stated, signatures, accepted: wanted.accepted };
}

/** Verifies a platform's main download, and finds the binary in it. */
async function checkBinary(run: Run, found: FoundFile, { platform, url, member: given }: WantedPlatform) {
  const { name, location } = found;
  const pattern = run.source.member && fillName(run.source.member, location, name).replace(/\{\w+\}/g, '*');
  const expected = url === undefined && pattern && !pattern.includes('*') ? pattern : null;
  const member = given ?? (archiveKind(name) === 'archive' ? expected : given);
  const file = await checkDownload(run, found, lacksMember({ url: found.url, member }));
  if (file.contents === undefined) return { ...file, member, needsDirectory: false };
  // A draft's member was never seen in the archive, so it is only an expectation.
  const ask = { binary: run.binary, platform, pattern: given ?? pattern ?? null };
  let inside = findBinary(name, file.contents, ask, run.depth === 'download' ? given : null);
  if ('code' in inside && inside.candidates && inside.candidates.length > 1 && run.chooseMember) {
    inside = findBinary(name, file.contents, ask, await run.chooseMember(name, inside.candidates));
  }
  if ('code' in inside) run.report(inside);
  return { ...file, ...('code' in inside ? { member, needsDirectory: false } : inside) };
}

async function findImage(run: Run, { platform }: WantedPlatform): Promise<() => Promise<ResolvedArtifact>> {
  const { source, container, version: defaultTag, kept } = run;
  const name = container?.image ?? (source.image && fillTemplate(source.image, versionValues(run)));
  if (!name) throw new ReleaseError('no_asset', 'The component runs as a container, but releases.image is not set.');
  kept.image ??= pinImage(run.network, name, { defaultTag, plainHttp: run.isPlainRegistry(name.split('/')[0] ?? '') });
  const { reference: url, digest: checksum, platforms } = await kept.image;
  if (platforms?.includes(hostPlatform(platform)) === false)
    throw new ReleaseError('no_asset', `${name} has no ${hostPlatform(platform)} variant.`);
  const stated = name.includes('@') ? [] : [{ checksum, source: `the registry's digest of ${name}` }];
  return async () => ({ name, url, checksum, stated, platform, files: [] });
}

/** @throws ReleaseError `no_asset` */
function assetName(location: ReleaseLocation, ask: { platform: string; binary: string }, template?: string) {
  const { names, title, values } = location;
  const pattern = template === undefined ? null : fillTemplate(template, values);
  if (names === null) {
    if (pattern !== null && !/[*{]/.test(pattern)) return pattern;
    throw new ReleaseError('no_asset', `The name of the download for ${ask.platform} at ${title} is not known.`);
  }
  const [name, ...others] = matchingAssets(names, { ...ask, pattern });
  if (name !== undefined && others.length === 0) return name;
  const message =
    name === undefined
      ? `${title} has no file for ${ask.platform}${pattern === null ? '' : ` named ${pattern}`}. It has: ${names.slice(0, 30).join(', ') || 'no files'}.`
      : `${title} has several files for ${ask.platform}: ${[name, ...others].join(', ')}.`;
  throw new ReleaseError('no_asset', message);
}
