import type { AgentErrorCode } from '@hoodcloud/domain/attempt/failure-class';
import { backoffMs } from '@hoodcloud/domain/network/backoff';
import { AgentError } from '../../../errors/agent-error.ts';
import { pause } from '../../../host/timers.ts';
import { type PinnedImage, pinnedReference } from '../../artifacts/image-reference.ts';
import { type AcquireOptions, RuntimeError } from '../../contract/runtime-adapter.ts';
import type { DockerApi } from '../api/docker-api.ts';
import { DockerError, saidBy } from '../api/docker-error.ts';
import type { RegistryCredentials } from './registry-credentials.ts';

/** Milliseconds. */
export interface PullBackoff {
  readonly firstMs: number;
  readonly capMs: number;
  /** The minimum wait after "too many requests". Docker does not pass on the registry's Retry-After. */
  readonly tooManyMs: number;
  readonly tries: number;
}

export const DEFAULT_PULL_BACKOFF: PullBackoff = { firstMs: 500, capMs: 30_000, tooManyMs: 30_000, tries: 8 };

interface Pull {
  readonly engine: DockerApi;
  readonly image: PinnedImage;
  readonly credentials: RegistryCredentials | null;
  readonly backoff: PullBackoff;
  readonly options: Pick<AcquireOptions, 'signal' | 'onProgress'>;
}

/** One line of Docker's progress output for a pull. */
interface PullLine {
  readonly id?: string;
  readonly status?: string;
  readonly progressDetail?: { readonly current?: number; readonly total?: number };
  readonly error?: string;
}

/** Permanent errors, with the message for the operator. */
const FOR_GOOD: readonly (readonly [RegExp, code: AgentErrorCode, sentence: string])[] = [
  [/no matching manifest/i, 'wrong_platform', "the image isn't built for this host's platform"],
  [/manifest unknown|not found|name unknown/i, 'image_unknown', 'the registry has no such image: correct the digest'],
  [
    /unauthorized|denied|no basic auth|forbidden|authentication required/i,
    'registry_refused',
    'the registry requires credentials: log in with docker login on this host, as the user of the agent',
  ],
  [/no space left/i, 'disk_full', "Docker's disk is full: free some space and try again"],
  [
    /invalid reference|x509|certificate/i,
    'registry_refused',
    'correct the name of the image or the certificate of its registry',
  ],
];
const TOO_MANY = /toomanyrequests|too many requests|rate limit|\b429\b/i;

/**
 * Pulls an image by its digest, skipping layers that are already present. Network and registry errors are retried with
 * capped backoff. Permanent errors fail immediately.
 * @throws RuntimeError `image_unknown` | `registry_refused` | `wrong_platform` | `disk_full` | `download_failed`
 */
export async function pullImage(pull: Pull): Promise<void> {
  const { image, backoff, options } = pull;
  const name = pinnedReference(image);
  for (let tried = 1; ; tried++) {
    try {
      return await pullOnce(pull);
    } catch (error) {
      if (options.signal.aborted) throw failed(name, 'the timeout expired', error);
      if (error instanceof DockerError && error.status === null) throw error; // Docker itself is unreachable
      if (error instanceof AgentError && !(error instanceof DockerError)) throw error;
      const said = saidBy(error);
      const final = FOR_GOOD.find(([pattern]) => pattern.test(said) && !TOO_MANY.test(said));
      if (final !== undefined)
        throw new RuntimeError(final[1], `${name} can't be pulled: ${final[2]} (${said})`, { cause: error });
      if (tried >= backoff.tries) throw failed(name, `${tried} attempts failed`, error);
      if (!(await pause(waitBeforeTry(tried, said, backoff), options.signal)))
        throw failed(name, 'the timeout expired', error);
    }
  }
}

async function pullOnce({ engine, image, credentials, options }: Pull): Promise<void> {
  const layers: Layers = new Map();
  await engine.call(
    `pull ${pinnedReference(image)}`,
    options.signal,
    async (docker, { abortSignal }) => {
      const wanted = { fromImage: image.repository, tag: image.digest, abortSignal };
      const answer = await docker.createImage(credentials ?? {}, wanted);
      answer.once('error', () => undefined); // an abort also fails the loop below
      for await (const line of linesOf(answer)) {
        // The status is already 200, so a later failure arrives as a line of the body.
        if (line.error !== undefined) throw Object.assign(new Error(line.error), { statusCode: 500 });
        reportProgress(line, layers, options.onProgress);
      }
    },
    null,
  );
}

async function* linesOf(stream: AsyncIterable<string | Buffer>): AsyncGenerator<PullLine> {
  let rest = '';
  for await (const chunk of stream) {
    const lines = (rest + chunk.toString()).split(/\r?\n/);
    rest = lines.pop() ?? '';
    for (const line of lines) if (line !== '') yield JSON.parse(line) as PullLine;
  }
  if (rest.trim() !== '') yield JSON.parse(rest) as PullLine;
}

type Layers = Map<string, { current: number; total: number | null }>;

/** Sums the progress of all layers. A layer reports its size only once its download has started. */
function reportProgress(
  { id, status, progressDetail }: PullLine,
  byId: Layers,
  report: AcquireOptions['onProgress'],
): void {
  if (id === undefined) return;
  const known = byId.get(id);
  switch (status) {
    case 'Pulling fs layer':
    case 'Waiting':
      byId.set(id, known ?? { current: 0, total: null });
      return;
    case 'Downloading': {
      const { current = known?.current ?? 0, total = known?.total ?? null } = progressDetail ?? {};
      byId.set(id, { current, total });
      break;
    }
    case 'Download complete': {
      const whole = known?.total ?? known?.current ?? 0;
      byId.set(id, { current: whole, total: whole });
      break;
    }
    default:
      return;
  }
  const layers = [...byId.values()];
  const totals = layers.map(({ total }) => total);
  report({
    receivedBytes: layers.reduce((sum, { current }) => sum + current, 0),
    totalBytes: totals.includes(null) ? null : totals.reduce<number>((sum, total) => sum + (total ?? 0), 0),
  });
}

/** Capped exponential backoff with equal jitter, and at least `tooManyMs` after rate limiting. */
function waitBeforeTry(tried: number, said: string, { firstMs, capMs, tooManyMs }: PullBackoff): number {
  const own = backoffMs({ firstMs, capMs, jitter: 0.5 }, tried - 1, Math.random());
  return TOO_MANY.test(said) ? Math.max(tooManyMs, own) : own;
}

function failed(name: string, why: string, last: unknown): RuntimeError {
  const sentence = `${name} could not be pulled, ${why}; last error: ${saidBy(last)}`;
  return new RuntimeError('download_failed', sentence, { cause: last });
}
