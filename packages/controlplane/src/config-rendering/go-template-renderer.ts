import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { DomainError } from '@hoodcloud/domain/state/errors';

export interface TemplateRequest {
  /** Shown in errors. */
  readonly name: string;
  readonly text: string;
  readonly vars: Readonly<Record<string, unknown>>;
}

/** A template failed to render. The message is Go's, with the template name, line and column. */
export class TemplateError extends DomainError {
  constructor(message: string) {
    super('template', message, {});
  }
}

const MEMORY_MIB = 128;
/** After this many failures of one template in a batch, its other nodes fail too, so that other chains do not wait. */
const TRIES_PER_TEMPLATE = 3;

interface Waiting {
  readonly request: TemplateRequest;
  readonly resolve: (content: string) => void;
  readonly reject: (error: Error) => void;
}

interface Rendered {
  readonly content: string;
  readonly error?: string;
}

/**
 * Runs Go's `text/template` as WASM in a worker thread, so rendering does not block the event loop. Requests that
 * arrive while the worker is busy are batched, because starting the module costs more than a thousand templates.
 */
export class GoTemplateRenderer {
  readonly #limitMs: number;
  readonly #queue: Waiting[] = [];
  #worker: Worker | null = null;
  #busy = false;
  #closed = false;

  /** @param limitMs timeout of a batch, after which its templates are retried one by one */
  constructor(limitMs = 10_000) {
    this.#limitMs = limitMs;
  }

  /** @throws TemplateError naming template, line and column; a missing variable is an error */
  render(request: TemplateRequest): Promise<string> {
    return new Promise((resolve, reject) => {
      this.#queue.push({ request, resolve, reject });
      this.#next();
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#worker?.terminate();
    this.#worker = null;
  }

  #next(): void {
    if (this.#busy || this.#queue.length === 0) return;
    if (this.#closed) {
      for (const { reject } of this.#queue.splice(0)) reject(new Error('the template renderer is closed'));
      return;
    }
    this.#busy = true;
    void this.#renderBatch(this.#queue.splice(0)).finally(() => {
      this.#busy = false;
      this.#next();
    });
  }

  /** @returns the error of a single template that ended the worker */
  async #renderBatch(batch: readonly Waiting[]): Promise<Error | null> {
    try {
      const rendered = await this.#ask(batch.map(({ request }) => request));
      for (const [index, { resolve, reject }] of batch.entries()) settle(rendered[index], resolve, reject);
      return null;
    } catch (error) {
      await this.#dropWorker();
      const [only] = batch;
      if (only === undefined || batch.length > 1) return this.#renderEach(batch).then(() => null);
      const failure = explained(error, only.request.name);
      only.reject(failure);
      return failure;
    }
  }

  async #renderEach(batch: readonly Waiting[]): Promise<void> {
    const failures = new Map<string, Error[]>();
    for (const waiting of batch) {
      const before = failures.get(waiting.request.text) ?? [];
      const last = before[TRIES_PER_TEMPLATE - 1];
      if (last !== undefined) waiting.reject(last);
      const failure = last === undefined ? await this.#renderBatch([waiting]) : null;
      if (failure instanceof TemplateError) failures.set(waiting.request.text, [...before, failure]);
    }
  }

  async #ask(requests: readonly TemplateRequest[]): Promise<readonly Rendered[]> {
    const worker = this.#worker ?? (await startWorker());
    this.#worker = worker;
    return new Promise((resolve, reject) => {
      const names = requests.map(({ name }) => name).join(', ');
      const onMessage = (rendered: readonly Rendered[]) => done(() => resolve(rendered));
      const onError = (error: Error) => done(() => reject(error));
      const onExit = (code: number) => onError(new Error(`the template worker exited with code ${code}`));
      const tooSlow = `${names}: rendering took longer than ${this.#limitMs / 1000} s`;
      const timer = setTimeout(() => onError(new TemplateError(tooSlow)), this.#limitMs);
      const done = (settleAsk: () => void): void => {
        clearTimeout(timer);
        worker.off('message', onMessage).off('error', onError).off('exit', onExit);
        worker.unref();
        settleAsk();
      };
      worker.ref();
      worker.on('message', onMessage).on('error', onError).on('exit', onExit);
      worker.postMessage(requests);
    });
  }

  async #dropWorker(): Promise<void> {
    await this.#worker?.terminate();
    this.#worker = null;
  }
}

/** Resolves once the module is compiled, so that compile time does not count against the render timeout. */
async function startWorker(): Promise<Worker> {
  const worker = new Worker(new URL('./go-template-worker.mjs', import.meta.url), {
    execArgv: [],
    workerData: { memoryBytes: MEMORY_MIB * 2 ** 20 },
  });
  await once(worker, 'message');
  // An idle worker has no other error listener. If it crashes, the next batch fails and reports that.
  return worker.on('error', (error: Error) => process.emitWarning(`template worker: ${error.message}`));
}

/** Go ends the whole program when a template exhausts its memory or stack. */
function explained(error: unknown, name: string): Error {
  const failure = error instanceof Error ? error : new Error(String(error));
  if (/out of memory/.test(failure.message)) {
    return new TemplateError(`${name}: rendering needs more memory than the limit of ${MEMORY_MIB} MiB`);
  }
  if (/stack overflow|call stack size/.test(failure.message)) return new TemplateError(`${name}: is nested too deeply`);
  return failure;
}

function settle(rendered: Rendered | undefined, resolve: (content: string) => void, reject: (error: Error) => void) {
  if (!rendered) reject(new Error('the template worker returned too few results'));
  else if (rendered.error) reject(new TemplateError(rendered.error));
  else resolve(rendered.content);
}
