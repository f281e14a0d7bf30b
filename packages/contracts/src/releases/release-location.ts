import { latestRelease, networkOf } from '@hoodcloud/domain/release/find/latest-release';
import {
  DEFAULT_TAG,
  fillTemplate,
  type TemplateValues,
  typedVersion,
} from '@hoodcloud/domain/release/find/name-template';
import type { PublishedRelease } from '@hoodcloud/domain/release/find/published-release';
import { publishedVersion } from '@hoodcloud/domain/release/find/version-scheme';
import type { ReleaseSource } from '../files/release-source.ts';
import type { GithubReleases } from './github-releases.ts';
import { ReleaseError } from './release-error.ts';
import type { ReleaseAccess, ReleaseQuestion } from './release-question.ts';

/** Where the files of one release are. */
export interface ReleaseLocation {
  /** For messages. */
  readonly title: string;
  /** The names of its files; null on a server that does not list them. */
  readonly names: readonly string[] | null;
  readonly values: TemplateValues;
  /** Null if it is not a GitHub release. */
  readonly published: PublishedRelease | null;
  /** The GitHub release of a project that has its own download host. It may have checksums and signatures. */
  readonly attached?: ReleaseLocation | undefined;
  urlOf(name: string): string;
  /** The digest that the host computed; null if there is none. */
  digestOf(name: string): string | null;
}

/** `https://HOST/PATH` as `MIRROR/HOST/PATH`, the layout that `wget --force-directories` creates. */
export function mirrored(url: string, mirror: string | undefined): string {
  return mirror ? `${mirror.replace(/\/+$/, '')}/${url.replace(/^https?:\/\//, '')}` : url;
}

type VersionQuestion = Pick<ReleaseQuestion, 'source' | 'version' | 'published' | 'allowPrerelease'>;

/** The values of `{version}` and `{tag}`. */
export function versionValues({ source, version: typed, published }: VersionQuestion): {
  version: string;
  tag: string;
} {
  const template = source.tag ?? DEFAULT_TAG;
  const version = publishedVersion(typedVersion(template, typed), source.versions);
  return { version, tag: published?.tag ?? fillTemplate(template, { version }) };
}

/** Locates a version's files as a preset or profile describes them. @throws ReleaseError */
export async function locateRelease(
  { github, mirror }: Pick<ReleaseAccess, 'github' | 'mirror'>,
  question: VersionQuestion,
): Promise<ReleaseLocation> {
  const { github: repository, base_url: baseUrl } = question.source;
  const { version, tag: usualTag } = versionValues(question);
  const needsCommit = JSON.stringify(question.source).includes('{commit8}');
  let values: TemplateValues = { version, tag: usualTag };
  let attached: ReleaseLocation | undefined;
  if (repository !== undefined) {
    // A project that names its releases may have numbered them before, as in polkadot-v1.14.1.
    const numbered = question.source.versions?.names ? [usualTag.replace(version, `v${version}`)] : [];
    const tags = [usualTag, ...numbered, question.version, version];
    let published = question.published ?? null;
    for (const tag of new Set(tags)) published ??= await github.byTag(repository, tag);
    if (published === null && (baseUrl === undefined || needsCommit))
      throw await whyNoRelease(github, repository, tags);
    if (published !== null) {
      const commit = needsCommit ? await github.commitOf(repository, published.tag) : undefined;
      values = { version, tag: published.tag, commit8: commit?.slice(0, 8) };
      attached = releaseLocation(repository, published, values, await github.isPrivate(repository));
      if (published.prerelease && !question.allowPrerelease) {
        throw new ReleaseError('prerelease', `${published.tag} of ${repository} is marked as a pre-release.`);
      }
    }
  }
  if (baseUrl === undefined) {
    if (attached) return attached;
    const code = question.published ? 'no_asset' : 'not_found';
    throw new ReleaseError(code, 'The profile does not say where releases are published.');
  }
  const directory = mirrored(fillTemplate(baseUrl, values), mirror);
  if (!/^https?:\/\//i.test(directory) || !URL.canParse(directory)) {
    throw new ReleaseError('not_found', `"${directory}" is not an http or https URL.`);
  }
  return { ...directoryOf(`${directory}/`, values, mirror), published: attached?.published ?? null, attached };
}

/** Where to look for what is published about a URL: in its GitHub release, or else beside it. @throws ReleaseError */
export async function locateUrl(
  { github, mirror }: ReleaseAccess,
  question: ReleaseQuestion,
  { url, name, isOwn }: { readonly url: string; readonly name: string; readonly isOwn: boolean },
): Promise<ReleaseLocation> {
  const { source, published, allowPrerelease, version } = question;
  const values = versionValues(question);
  if (published) return releaseLocation('the release', published, values, false);
  const release = github.releaseOf(url);
  if (release === null) {
    // Naming the URL is the way out when GitHub cannot be read.
    const project = await (isOwn && source.base_url ? locateRelease({ github }, question) : null)?.catch((error) => {
      if (!(error instanceof ReleaseError)) throw error;
    });
    const attached = project?.attached;
    return { ...directoryOf(url, project?.values ?? values, mirror), published: attached?.published ?? null, attached };
  }
  const { repository, tag } = release;
  const location = await locateRelease({ github }, { source: { github: repository, tag }, version, allowPrerelease });
  if (!location.names?.includes(name)) throw new ReleaseError('no_asset', `${location.title} has no file ${name}.`);
  return { ...location, values: { ...values, tag } };
}

/** Whether a URL is in the place where the source says that the project publishes its releases. */
export function isProjectUrl({ github, mirror }: ReleaseAccess, source: ReleaseSource, url: string): boolean {
  const repository = github.releaseOf(url)?.repository;
  if (repository !== undefined) return repository.toLowerCase() === source.github?.toLowerCase();
  const start = source.base_url && `${source.base_url}/`.replace(/\{.*/s, '');
  return start !== undefined && [start, mirrored(start, mirror)].some((one) => url.startsWith(one));
}

/** The directory that a URL is in. A name may be a whole URL, for a project that keeps its checksums on another host. */
export function directoryOf(url: string, values: TemplateValues, mirror?: string): ReleaseLocation {
  const urlOf = (name: string): string =>
    name.startsWith('https://')
      ? mirrored(name, mirror)
      : new URL(name.split('/').map(encodeURIComponent).join('/'), url).href;
  return { title: url.replace(/\/[^/]*$/, ''), names: null, values, published: null, urlOf, digestOf: () => null };
}

function releaseLocation(
  repository: string,
  published: PublishedRelease,
  values: TemplateValues,
  isPrivate: boolean,
): ReleaseLocation {
  const assets = new Map(published.assets.map((asset) => [asset.name, asset]));
  return {
    title: `${repository} ${published.tag}`,
    names: [...assets.keys()],
    values,
    published,
    urlOf: (name) => assets.get(name)?.[isPrivate ? 'apiUrl' : 'url'] ?? '',
    digestOf: (name) => assets.get(name)?.digest ?? null,
  };
}

async function newestReleases(github: GithubReleases, repository: string, pages: number): Promise<PublishedRelease[]> {
  const releases: PublishedRelease[] = [];
  for await (const page of github.list(repository, pages)) releases.push(...page);
  return releases;
}

async function whyNoRelease(
  github: GithubReleases,
  repository: string,
  tags: readonly string[],
): Promise<ReleaseError> {
  const releases = await newestReleases(github, repository, 1);
  const draft = releases.find((release) => release.draft && tags.includes(release.tag));
  if (draft) return new ReleaseError('draft', `${draft.tag} of ${repository} is a draft, which hosts cannot download.`);
  const newest = releases.filter((release) => !release.draft).slice(0, 5);
  const others = newest.length === 0 ? '' : ` The newest are ${newest.map(({ tag }) => tag).join(', ')}.`;
  return new ReleaseError('not_found', `${repository} has no release ${tags[0]}.${others}`);
}

/**
 * The current stable version among a repository's newest 300 releases.
 * @param running the versions of the nodes, which tell whose network's releases they follow
 * @throws ReleaseError
 */
export async function latestVersion(
  github: GithubReleases,
  source: ReleaseSource,
  running: readonly (string | null)[] = [],
): Promise<string> {
  const { versions: scheme, github: repository = scheme?.listed_in, tag: template = DEFAULT_TAG } = source;
  if (repository === undefined) {
    throw new ReleaseError('not_found', 'The latest version is known only for releases on GitHub: name the version.');
  }
  const known = running.filter((one) => one !== null);
  if (new Set(known.map((one) => networkOf(one, scheme))).size > 1) {
    throw new ReleaseError(
      'not_found',
      `The nodes run releases of different networks (${known.join(', ')}): name the version.`,
    );
  }
  const latest = latestRelease(await newestReleases(github, repository, 3), template, scheme, known[0]);
  if (latest === null) throw new ReleaseError('not_found', `${repository} has no stable release tagged ${template}.`);
  return template === DEFAULT_TAG ? latest.tag : typedVersion(template, latest.tag);
}
