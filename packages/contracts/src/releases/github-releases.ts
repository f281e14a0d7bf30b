import { setTimeout as sleep } from 'node:timers/promises';
import { rateLimitOf } from '@hoodcloud/domain/network/release-hosts';
import { publishedRelease } from '@hoodcloud/domain/release/find/github-release';
import type { PublishedRelease } from '@hoodcloud/domain/release/find/published-release';
import { asRecord, asText, releaseInAddress } from '@hoodcloud/domain/release/import/announcement';
import { isoTime } from '@hoodcloud/domain/time/iso-time';
import { z } from 'zod';
import { ReleaseError } from './release-error.ts';
import { fetchSmall, jsonOf, type ReleaseNetwork, type SmallResponse } from './release-http.ts';

export const GITHUB_API_URL = 'https://api.github.com';

export interface GithubOptions extends ReleaseNetwork {
  /** `GITHUB_API_URL`, or `https://HOST/api/v3` for GitHub Enterprise Server. */
  readonly baseUrl: string;
  readonly token?: string | undefined;
  /** A rate limit that ends within this time is waited for; a longer one is an error. Default: 0. */
  readonly maxWaitMs?: number;
  readonly onWait?: (ms: number) => void;
}

const assetSchema = z.looseObject({ name: z.string(), url: z.string(), browser_download_url: z.string() });
const releaseSchema = z
  .looseObject({ tag_name: z.string(), draft: z.boolean(), prerelease: z.boolean(), assets: z.array(assetSchema) })
  .transform(publishedRelease);

interface Page<Value> {
  readonly etag: string | null;
  /** Kept after parsing, because GitHub's own document is many times larger. */
  readonly value: Value;
  readonly next: string | null;
  /** When GitHub last confirmed it. */
  checkedAt: number;
}

/** GitHub asks for at least a minute when a secondary rate limit names no time, and for longer if it repeats. */
const SECONDARY_LIMIT_MS = 60_000;
const MAX_WAITS = 3;
const MAX_CACHED_PAGES = 500;
/** Without a token, even an answer of "not modified" counts towards the limit, so what rarely changes is kept. */
const KEPT_MS = 24 * 3_600_000;

/**
 * Reads releases from GitHub's REST API. Keep one instance for polling: it repeats requests conditionally, and sends
 * none while it is rate limited. Every method throws ReleaseError.
 */
export class GithubReleases {
  readonly #options: GithubOptions;
  readonly #base: string;
  readonly #cache = new Map<string, Page<unknown>>();
  #limitedUntil = 0;
  #limitsInRow = 0;

  constructor(options: GithubOptions) {
    this.#options = options;
    this.#base = options.baseUrl.replace(/\/+$/, '');
  }

  /** The published release with this tag; null if there is none. Drafts are found only by `list`. */
  async byTag(repository: string, tag: string): Promise<PublishedRelease | null> {
    const url = `${this.#base}/repos/${repository}/releases/tags/${encodeURIComponent(tag)}`;
    return (await this.#get(url, releaseSchema))?.value ?? null;
  }

  /** Pages of releases, newest first, each requested only when it is reached. A token with push access also sees drafts. */
  async *list(repository: string, maxPages = 10): AsyncGenerator<readonly PublishedRelease[]> {
    let url: string | null = `${this.#base}/repos/${repository}/releases?per_page=100`;
    let keptMs = 0;
    for (let pages = 0; url !== null && pages < maxPages; pages += 1) {
      const before = this.#cache.get(url);
      const page: Page<PublishedRelease[]> | null = await this.#get(url, z.array(releaseSchema), keptMs);
      // Older pages shift only when a newer one changes.
      if (pages === 0 && page === before) keptMs = KEPT_MS;
      if (page === null) {
        throw new ReleaseError(
          'not_found',
          `GitHub has no repository ${repository}, or it is private and needs a token.`,
        );
      }
      yield page.value;
      url = page.next;
    }
  }

  /** The commit that a tag names, whether the tag is annotated or not. */
  async commitOf(repository: string, tag: string): Promise<string> {
    const url = `${this.#base}/repos/${repository}/commits/tags/${encodeURIComponent(tag)}`;
    const page = await this.#get(url, z.object({ sha: z.string().regex(/^[0-9a-f]{40,64}$/) }), KEPT_MS);
    if (page === null) throw new ReleaseError('not_found', `${repository} has no tag ${tag}.`);
    return page.value.sha;
  }

  /** Whether the repository is private. Its assets can then be downloaded only through the API. */
  async isPrivate(repository: string): Promise<boolean> {
    if (!this.#options.token) return false;
    const schema = z.object({ private: z.boolean().optional() });
    const page = await this.#get(`${this.#base}/repos/${repository}`, schema, KEPT_MS);
    return page?.value.private === true;
  }

  /** The release that a download URL belongs to; null if it is not an asset of this GitHub. */
  releaseOf(url: string): { readonly repository: string; readonly tag: string } | null {
    if (!URL.canParse(url)) return null;
    const { origin, pathname } = new URL(url);
    const [, repository] = /^\/([\w.-]+\/[\w.-]+)\/releases\/download\//.exec(pathname) ?? [];
    const tag = releaseInAddress(pathname);
    const isHere = origin === new URL(this.#base).origin.replace('//api.', '//');
    return isHere && repository !== undefined && tag !== null ? { repository, tag } : null;
  }

  /** The token as a header, for URLs of this API only. */
  authorization(url: string): Record<string, string> {
    const { token } = this.#options;
    return token && url.startsWith(`${this.#base}/`) ? { authorization: `Bearer ${token}` } : {};
  }

  /** A URL is always read with the same schema. @returns null for 404 */
  async #get<Value>(url: string, schema: z.ZodType<Value>, keptMs = 0): Promise<Page<Value> | null> {
    const cached = this.#cache.get(url) as Page<Value> | undefined;
    const checkedAt = Date.now();
    if (cached && keptMs > 0 && checkedAt < cached.checkedAt + keptMs) return cached;
    const response = await this.#withinLimits(url, {
      accept: 'application/vnd.github+json',
      'x-github-api-version': '2022-11-28',
      'user-agent': 'hoodcloud-rollout',
      ...this.authorization(url),
      ...(cached?.etag && { 'if-none-match': cached.etag }),
    });
    if (response.status === 304 && cached) return Object.assign(cached, { checkedAt });
    this.#cache.delete(url);
    if (response.status === 404) return null;
    if (response.status !== 200) throw refusal(url, response);
    const next = /<([^>]+)>\s*;\s*rel="next"/.exec(response.headers.get('link') ?? '')?.[1] ?? null;
    const page = { etag: response.headers.get('etag'), value: parsed(schema, jsonOf(response), url), next, checkedAt };
    const [oldest] = this.#cache.keys();
    if (oldest !== undefined && this.#cache.size >= MAX_CACHED_PAGES) this.#cache.delete(oldest);
    this.#cache.set(url, page);
    return page;
  }

  async #withinLimits(url: string, headers: Record<string, string>): Promise<SmallResponse> {
    const { maxWaitMs = 0, onWait, signal, token } = this.#options;
    for (let waits = 0; ; waits += 1) {
      const waitMs = this.#limitedUntil - Date.now();
      if (waitMs > maxWaitMs || waits > MAX_WAITS) {
        const advice = token ? '' : ' A token raises the limit.';
        const message = `GitHub's rate limit is reached until ${isoTime(this.#limitedUntil)}.${advice}`;
        throw new ReleaseError('rate_limited', message, { retryAt: this.#limitedUntil });
      }
      if (waitMs > 0) {
        onWait?.(waitMs);
        await sleep(waitMs, undefined, { signal });
      }
      const response = await fetchSmall(this.#options, url, headers);
      const limitedMs = limitOf(response, this.#limitsInRow);
      this.#limitsInRow = limitedMs === null ? 0 : this.#limitsInRow + 1;
      if (limitedMs === null) return response;
      this.#limitedUntil = Date.now() + limitedMs;
    }
  }
}

/** How long to wait; null if the response is not a rate limit. A 403 may be either that or a missing permission. */
function limitOf(response: SmallResponse, limitsBefore: number): number | null {
  if (response.status !== 403 && response.status !== 429) return null;
  const named = rateLimitOf((name) => response.headers.get(name), Date.now());
  if (named !== null) return named.waitMs;
  const isLimit = response.status === 429 || /rate limit/i.test(messageOf(response));
  return isLimit ? SECONDARY_LIMIT_MS * 2 ** Math.min(limitsBefore, 6) : null;
}

function messageOf(response: SmallResponse): string {
  return asText(asRecord(jsonOf(response))?.message)?.slice(0, 200) ?? '';
}

function refusal(url: string, response: SmallResponse): ReleaseError {
  const { status } = response;
  const said = messageOf(response);
  const text = `GitHub returned HTTP ${status} for ${url}${said === '' ? '' : ` (${said})`}.`;
  if (status === 401 || status === 403) return new ReleaseError('unauthorized', `${text} Check the token.`);
  return new ReleaseError(status >= 500 ? 'unreachable' : 'bad_response', text);
}

function parsed<Value>(schema: z.ZodType<Value>, value: unknown, url: string): Value {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const field = result.error.issues[0]?.path.join('.') || 'the body';
  throw new ReleaseError('bad_response', `${url} did not answer as GitHub's API does: ${field} is missing or invalid.`);
}
