import type { ReleaseSource } from '@hoodcloud/contracts/files/release-source';
import { GITHUB_API_URL, GithubReleases } from '@hoodcloud/contracts/releases/github-releases';
import { ReleaseError, type ReleaseErrorCode } from '@hoodcloud/contracts/releases/release-error';
import type { ReleaseAccess } from '@hoodcloud/contracts/releases/release-question';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { maskUrlSecrets } from '@hoodcloud/domain/release/masked-urls';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import type { CommandIo } from '../command/command-io.ts';
import { CliError, UsageError } from '../core/cli-error.ts';

const REDRAW_MS = 100;
const LINE_EVERY_MS = 5000;

/** Shows one download: as a line that is redrawn on a terminal, and otherwise as a line or object every few seconds. */
class DownloadProgress {
  readonly #io: CommandIo;
  readonly #name: string;
  readonly #redraws: boolean;
  #shownAt = Number.NEGATIVE_INFINITY;

  constructor(io: CommandIo, name: string) {
    this.#io = io;
    this.#name = name;
    this.#redraws = io.terminal !== null && io.context.err.isTTY === true;
  }

  update(received: number, total: number | null): void {
    const now = performance.now();
    if (received !== total && now - this.#shownAt < (this.#redraws ? REDRAW_MS : LINE_EVERY_MS)) return;
    this.#shownAt = now;
    const share = total === null ? '' : ` of ${bytesText(total)}`;
    const percent = total === null ? '' : ` (${Math.floor((100 * received) / total)} %)`;
    const text = oneLine(`${bytesText(received)}${share}${percent} ${this.#name}`);
    const { err } = this.#io.context;
    // A line that wraps cannot be redrawn.
    if (this.#redraws) err.write(`\r\x1b[K  ${text.slice(0, (err.columns || 80) - 3)}`);
    else this.#io.remark(`  ${text}`);
    this.#io.report({ type: 'download', file: this.#name, received_bytes: received, total_bytes: total });
  }

  end(): void {
    if (this.#redraws) this.#io.context.err.write('\n');
  }
}

/** Where this run looks for releases, and how it reaches them. */
export interface SourceAccess extends ReleaseAccess {
  readonly source: ReleaseSource;
}

interface AccessFlags {
  readonly github?: string;
  readonly githubUrl?: string;
  readonly mirror?: string;
  readonly allowHttp?: boolean;
}

const MAX_WAIT_MS = 60_000;

export function releaseAccess(io: CommandIo, releases: ReleaseSource, flags: AccessFlags): SourceAccess {
  const { env, interrupted: signal } = io.context;
  const network = { fetch: guardedFetch(io.context.fetch, flags.allowHttp === true), signal };
  const baseUrl = requireUrl(flags.githubUrl ?? (env.GITHUB_API_URL || GITHUB_API_URL)).href;
  const github = new GithubReleases({
    ...network,
    baseUrl,
    token: (env.GITHUB_TOKEN || env.GH_TOKEN)?.trim(),
    maxWaitMs: MAX_WAIT_MS,
    onWait: (ms) => io.remark(`GitHub's rate limit is reached; waiting ${renderDuration(ms)}.`),
  });
  const mirror = flags.mirror ?? (env.HOODCLOUD_MIRROR || undefined);
  if (mirror !== undefined) requireUrl(mirror);
  // Another repository has its own names and keys.
  const isOther = flags.github !== undefined && flags.github !== releases.github;
  const source = isOther ? { github: flags.github } : releases;
  return {
    source,
    network,
    github,
    mirror,
    hostChecks: () => import('@hoodcloud/agent/runtime/artifacts/host-checks'),
    isPlainRegistry: () => flags.allowHttp === true,
    onDownload: ({ name, url }) => {
      io.remark(`Downloading ${maskUrlSecrets(url)}`);
      return new DownloadProgress(io, name);
    },
  };
}

/** @throws UsageError */
export function requireUrl(text: string): URL {
  if (/^https?:\/\//i.test(text) && URL.canParse(text)) return new URL(text);
  throw new UsageError(`"${maskUrlSecrets(text)}" is not an http or https URL.`);
}

/**
 * Refuses plain http, also after a redirect, since a checksum that travels beside its file proves nothing there. It
 * also sends a URL's user and password as a header, which `fetch` would reject.
 */
function guardedFetch(send: typeof fetch, allowHttp: boolean): typeof fetch {
  const requireSecure = ({ protocol, hostname, host }: URL): void => {
    if (protocol === 'https:' || allowHttp || /^(localhost|127\.[\d.]+|\[::1\])$/.test(hostname)) return;
    throw new Error(`plain http to ${host} could be modified in transit; use https, or add --allow-http`);
  };
  return async (input, init) => {
    const url = new URL(String(input));
    requireSecure(url);
    const headers = new Headers(init?.headers);
    if (url.username !== '' || url.password !== '') {
      const pair = `${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`;
      headers.set('authorization', `Basic ${Buffer.from(pair).toString('base64')}`);
      [url.username, url.password] = ['', ''];
    }
    const response = await send(url, { ...init, headers });
    if (response.redirected) requireSecure(new URL(response.url));
    return response;
  };
}

const NEXT: Readonly<Record<ReleaseErrorCode, string>> = {
  unreachable: 'try again, or name another place with --url or --mirror',
  no_tls: 'for a registry without TLS, add --allow-http',
  rate_limited: 'for GitHub, set GITHUB_TOKEN, or try again later',
  unauthorized: 'check GITHUB_TOKEN; for an image, pass its digest with --image',
  not_found: 'check the version, or name the release with --url or --image',
  bad_response: 'check the address, or name the release with --url or --image',
  draft: 'publish the release first',
  prerelease: 'add --allow-prerelease to install it',
  no_asset: 'name the file with --asset or --url, or leave those nodes out with --platform',
  bad_checksum: 'ask the publisher to correct the list',
};

/** A failure to find a release as the CLI reports it. Other errors are returned as they are. */
export function asCliError(error: unknown): unknown {
  if (!(error instanceof ReleaseError)) return error;
  return new CliError(error.message, { next: NEXT[error.code], cause: error });
}
