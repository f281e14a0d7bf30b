import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { DockerApi } from '../api/docker-api.ts';
import { dockerError } from '../api/docker-error.ts';
import { type PullBackoff, pullImage } from './image-pull.ts';

const IMAGE = { repository: 'registry.example/node', digest: `sha256:${'a'.repeat(64)}` };
const BACKOFF: PullBackoff = { firstMs: 1, capMs: 2, tooManyMs: 300, tries: 4 };

/** A fake Docker that responds to successive pulls with the given progress lines or errors. */
class ScriptedDockerApi extends DockerApi {
  readonly pullsAt: number[] = [];
  readonly #answers: (readonly object[] | Error)[];

  constructor(...answers: (readonly object[] | Error)[]) {
    super('/nowhere.sock');
    this.#answers = answers;
  }

  override async call<T>(...[what, signal, work]: Parameters<DockerApi['call']>): Promise<T> {
    this.pullsAt.push(performance.now());
    const answer = this.#answers.shift() ?? [];
    const createImage = async () => {
      if (answer instanceof Error) throw answer;
      return Readable.from(answer.map((line) => `${JSON.stringify(line)}\r\n`));
    };
    const options = { abortSignal: signal ?? new AbortController().signal };
    try {
      return (await work({ createImage } as never, options)) as T;
    } catch (error) {
      throw dockerError(error, what, this.socketPath);
    }
  }
}

function refused(message: string): Error {
  return Object.assign(new Error(`(HTTP code 500) server error - ${message} `), { statusCode: 500, json: null });
}

function pull(engine: ScriptedDockerApi, signal = AbortSignal.timeout(30_000)) {
  const seen: { receivedBytes: number; totalBytes: number | null }[] = [];
  const options = { signal, onProgress: (progress: (typeof seen)[number]) => seen.push(progress) };
  return { seen, done: pullImage({ engine, image: IMAGE, credentials: null, backoff: BACKOFF, options }) };
}

it('sums the bytes of all layers, and reports a total only once every layer’s size is known', async () => {
  const { seen, done } = pull(
    new ScriptedDockerApi([
      { status: 'Pulling fs layer', id: 'a' },
      { status: 'Pulling fs layer', id: 'b' },
      { status: 'Downloading', id: 'a', progressDetail: { current: 10, total: 100 } },
      { status: 'Downloading', id: 'b', progressDetail: { current: 5, total: 50 } },
      { status: 'Download complete', id: 'a' },
      { status: 'Downloading', id: 'b', progressDetail: { current: 50, total: 50 } },
    ]),
  );
  await done;
  expect(seen).toEqual([
    { receivedBytes: 10, totalBytes: null },
    { receivedBytes: 15, totalBytes: 150 },
    { receivedBytes: 105, totalBytes: 150 },
    { receivedBytes: 150, totalBytes: 150 },
  ]);
});

describe('a permanent error fails immediately', () => {
  it.each([
    ['manifest for x not found: manifest unknown: manifest unknown', 'image_unknown'],
    ['pull access denied for x, repository does not exist', 'registry_refused'],
    ['Get https://x/v2/: unauthorized: authentication required', 'registry_refused'],
    ['no matching manifest for linux/arm64/v8 in the manifest list entries', 'wrong_platform'],
    ['write /var/lib/docker/tmp/x: no space left on device', 'disk_full'],
    ['x509: certificate signed by unknown authority', 'registry_refused'],
  ])('%s', async (said, code) => {
    const engine = new ScriptedDockerApi(refused(said));
    await expect(pull(engine).done).rejects.toMatchObject({ code, message: expect.stringContaining(`(${said})`) });
    expect(engine.pullsAt).toHaveLength(1);
  });
});

it('retries a network error, even after the response has started', async () => {
  const broken = [{ status: 'Pulling fs layer', id: 'a' }, { error: 'unexpected EOF' }];
  const engine = new ScriptedDockerApi(refused('dial tcp: connection refused'), broken, []);
  await pull(engine).done;
  expect(engine.pullsAt).toHaveLength(3);
});

it('gives up after the last attempt, with the last error', async () => {
  const engine = new ScriptedDockerApi(...Array.from({ length: 9 }, () => refused('i/o timeout')));
  await expect(pull(engine).done).rejects.toMatchObject({
    code: 'download_failed',
    message: expect.stringMatching(/4 attempts failed; last error: i\/o timeout$/),
  });
});

it('retries a rate-limiting registry only after the pause', async () => {
  const engine = new ScriptedDockerApi(refused('toomanyrequests: You have reached your pull rate limit'), []);
  await pull(engine).done;
  expect((engine.pullsAt[1] ?? 0) - (engine.pullsAt[0] ?? 0)).toBeGreaterThanOrEqual(299);
});

it('fails at the timeout, with the last error', async () => {
  const engine = new ScriptedDockerApi(...Array.from({ length: 9 }, () => refused('toomanyrequests: slow down')));
  await expect(pull(engine, AbortSignal.timeout(50)).done).rejects.toMatchObject({
    code: 'download_failed',
    message: expect.stringContaining('the timeout expired; last error: toomanyrequests: slow down'),
  });
});
