import { assetHeaders } from '@hoodcloud/domain/network/release-hosts';
import {
  checksumListNames,
  likelyList,
  type SignatureName,
  signatureNames,
} from '@hoodcloud/domain/release/find/companion-names';
import { fillTemplate, stemOf } from '@hoodcloud/domain/release/find/name-template';
import { readAnnouncedChecksum } from '@hoodcloud/domain/release/import/announcement';
import { readChecksumList } from '@hoodcloud/domain/release/import/checksum-list';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import type { ArtifactSignature } from '@hoodcloud/domain/release/target-artifact';
import { decodeText } from '../common/decode-text.ts';
import type { ReleaseSource } from '../files/release-source.ts';
import type { GithubReleases } from './github-releases.ts';
import { ReleaseError } from './release-error.ts';
import { fetchSmall, type ReleaseNetwork } from './release-http.ts';
import type { ReleaseLocation } from './release-location.ts';
import type { StatedChecksum } from './release-question.ts';

/** What is published about a download. Nothing has been verified yet. */
export interface PublishedFacts {
  readonly stated: readonly StatedChecksum[];
  readonly signatures: readonly ArtifactSignature[];
}

/** Fills a template for a name that derives from a download's name. */
export function fillName(template: string, { values }: ReleaseLocation, asset: string): string {
  return fillTemplate(template, { ...values, asset, stem: stemOf(asset) });
}

/** Reads the checksum lists and signatures next to downloads. A file that several downloads share is requested once. */
export class DownloadFinder {
  readonly #network: ReleaseNetwork;
  readonly #github: GithubReleases | null;
  readonly #files = new Map<string, Promise<Buffer | null>>();

  /** @param github null to send no token */
  constructor(network: ReleaseNetwork, github: GithubReleases | null) {
    this.#network = network;
    this.#github = github;
  }

  /** The headers that a file of a release needs. */
  headersFor(url: string): Record<string, string> {
    return { ...assetHeaders(new URL(url)), ...this.#github?.authorization(url) };
  }

  /**
   * Looks beside the download, and then in the GitHub release of a project that has its own download host.
   * @param givenLists to request nothing: the checksum lists that the caller has read itself
   * @throws ReleaseError
   */
  async find(
    location: ReleaseLocation,
    name: string,
    { checksums, signature }: ReleaseSource,
    givenLists?: readonly string[],
  ): Promise<PublishedFacts> {
    const expected = checksums === undefined ? null : fillName(checksums, location, name);
    const stated: StatedChecksum[] = [];
    const signatures: ArtifactSignature[] = [];
    for (const place of [location, ...(location.attached ? [location.attached] : [])]) {
      const lists = checksumListNames(name, expected, place.names);
      const listed = givenLists || stated.length > 0 ? null : await this.#listedChecksum(place, name, lists);
      stated.push(...(listed?.checksums.map((checksum) => ({ checksum, source: listed.list })) ?? []));
      const digest = readAnnouncedChecksum(place.digestOf(name) ?? '').checksum;
      if (digest !== null) stated.push({ checksum: digest, source: "GitHub's digest" });
      if (signatures.length > 0) continue;
      const list = givenLists ? likelyList(lists, givenLists) : (listed?.list ?? null);
      const signed = signature?.covers === 'asset' ? null : expected;
      const candidates = signature
        ? [{ format: signature.format, name: fillName(signature.file, location, name), list: signed }]
        : signatureNames(name, list);
      for (const candidate of candidates) signatures.push(...(await this.#signature(place, candidate)));
    }
    return { stated, signatures };
  }

  /**
   * A small file; null if it does not exist. Object stores answer 403 for a missing file. A server error is not taken
   * as absence, or an outage would turn a published checksum into a missing one.
   * @throws ReleaseError `unreachable`
   */
  read(url: string): Promise<Buffer | null> {
    const request = async (): Promise<Buffer | null> => {
      const { status, headers, body } = await fetchSmall(this.#network, url, this.headersFor(url));
      // Some servers answer every path with a page.
      if (status === 200) return /^\s*<(!doctype|html)/i.test(body.toString('latin1', 0, 200)) ? null : body;
      if (status < 500 && status !== 429 && !headers.has('retry-after')) return null;
      throw new ReleaseError('unreachable', `Cannot read ${maskUrls(url)}: the server returned HTTP ${status}.`);
    };
    const file = this.#files.get(url) ?? request();
    this.#files.set(url, file);
    return file;
  }

  /** A signature, or the list that it covers. @throws ReleaseError */
  async require(url: string): Promise<Buffer> {
    const content = await this.read(url);
    if (content === null) throw new ReleaseError('not_found', `There is no signature or signed list at ${url}.`);
    return content;
  }

  async #readIn(location: ReleaseLocation, name: string): Promise<Buffer | null> {
    if (location.names === null) return this.read(location.urlOf(name));
    if (!location.names.includes(name)) return null;
    const content = await this.read(location.urlOf(name));
    if (content !== null) return content;
    throw new ReleaseError('unreachable', `${location.title} lists ${name}, but it cannot be downloaded.`);
  }

  /** The entries for a download in the first list that has any. */
  async #listedChecksum(
    location: ReleaseLocation,
    asset: string,
    lists: readonly string[],
  ): Promise<{ list: string; checksums: string[] } | null> {
    for (const list of lists) {
      const content = await this.#readIn(location, list);
      if (content === null) continue;
      const { sums } = readChecksumList(decodeText(content), list);
      const entries = sums.filter(({ name }) => name === asset.split('/').at(-1));
      const checksums = entries.flatMap(({ text, says }) => readAnnouncedChecksum(text, says).checksum ?? []);
      if (checksums.length > 0) return { list, checksums: [...new Set(checksums)] };
      const [unusable] = entries;
      if (unusable !== undefined) {
        throw new ReleaseError(
          'bad_checksum',
          `${list}, ${unusable.field}: the checksum of ${asset} is not a SHA-256.`,
        );
      }
    }
    return null;
  }

  async #signature(location: ReleaseLocation, { format, name, list }: SignatureName): Promise<ArtifactSignature[]> {
    const url = location.urlOf(name);
    if (!(location.names?.includes(name) ?? (await this.read(url)))) return [];
    // A clear-signed list is its own signature.
    return [list === null || list === name ? { format, url } : { format, url, checksums_url: location.urlOf(list) }];
  }
}
