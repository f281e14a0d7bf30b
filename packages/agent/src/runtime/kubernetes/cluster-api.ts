import type { RequestOptions } from 'node:https';
import {
  ApiException,
  AppsV1Api,
  CoreV1Api,
  createConfiguration,
  type KubeConfig,
  type RequestContext,
  ServerConfiguration,
  type V1Pod,
  type V1StatefulSet,
} from '@kubernetes/client-node';
import { Agent } from 'undici';
import { describeError } from '../../errors/agent-error.ts';
import { parseJson } from '../../host/record-file.ts';
import { RuntimeError, RuntimeOutage } from '../contract/runtime-adapter.ts';

const REQUEST_MS = 5_000;

/** One operation of a JSON patch. If a `test` fails, nothing is changed. */
export interface PatchStep {
  readonly op: 'test' | 'add' | 'replace' | 'remove';
  readonly path: string;
  readonly value?: unknown;
}

/** The API server refused a request. */
class Refusal extends RuntimeError {
  readonly status: number;

  constructor(status: number, message: string) {
    super(status === 401 || status === 403 ? 'engine_forbidden' : 'engine_refused', message);
    this.status = status;
  }
}

/**
 * Every request that the agent makes, all in one namespace. It cannot delete a pod, only ask for its eviction.
 * Each method throws a RuntimeOutage, or the RuntimeError `engine_forbidden` or `engine_refused`.
 */
export class ClusterApi {
  readonly namespace: string;
  readonly #core: CoreV1Api;
  readonly #apps: AppsV1Api;

  constructor(config: KubeConfig, namespace: string) {
    this.namespace = namespace;
    let pool: Agent | undefined;
    // The library sets no timeout, and would make a TLS handshake for each request.
    const applySecurityAuthentication = async (request: RequestContext): Promise<void> => {
      await config.applySecurityAuthentication(request);
      pool ??= await poolFor(config);
      request.setDispatcher(pool);
      request.setSignal(AbortSignal.timeout(REQUEST_MS));
    };
    const configuration = createConfiguration({
      baseServer: new ServerConfiguration(config.getCurrentCluster()?.server ?? '', {}),
      authMethods: { default: { getName: () => config.getName(), applySecurityAuthentication } },
    });
    this.#core = new CoreV1Api(configuration);
    this.#apps = new AppsV1Api(configuration);
  }

  statefulSets(labelSelector: string): Promise<V1StatefulSet[]> {
    const request = this.#apps.listNamespacedStatefulSet({ namespace: this.namespace, labelSelector });
    return explained('list the StatefulSets', request).then(({ items }) => items);
  }

  statefulSet(name: string): Promise<V1StatefulSet> {
    return explained(`read the StatefulSet ${name}`, this.#apps.readNamespacedStatefulSet(this.#named(name)));
  }

  async patchStatefulSet(name: string, body: readonly PatchStep[]): Promise<void> {
    const request = this.#apps.patchNamespacedStatefulSet({ ...this.#named(name), body, fieldManager: 'hoodcloud' });
    await explained(`change the StatefulSet ${name}`, request);
  }

  /** Null if there is none. */
  pod(name: string): Promise<V1Pod | null> {
    return explained(`read the pod ${name}`, this.#core.readNamespacedPod(this.#named(name))).catch(nullFor(404));
  }

  async createPod(body: V1Pod): Promise<void> {
    const request = this.#core.createNamespacedPod({ namespace: this.namespace, body });
    await explained(`create the pod ${body.metadata?.name}`, request).catch(nullFor(409));
  }

  /** Changes exactly this pod, and not a later one of its name. @returns false if it has gone or a `test` failed */
  async patchPod({ metadata }: V1Pod, steps: readonly PatchStep[]): Promise<boolean> {
    const { name = '', uid } = metadata ?? {};
    const body = [{ op: 'test', path: '/metadata/uid', value: uid }, ...steps];
    const request = this.#core.patchNamespacedPod({ ...this.#named(name), body, fieldManager: 'hoodcloud' });
    return explained(`change the pod ${name}`, request).then(
      () => true,
      (error: unknown) => {
        // A failed test is the only 422 that names no field.
        const isStale = error instanceof Refusal && error.status === 422 && !error.message.includes('is invalid');
        return !isStale && nullFor(404)(error) !== null;
      },
    );
  }

  /** Asks for a pod's eviction, with its whole grace period. @returns why a disruption budget forbids it, or null */
  async evict({ metadata }: V1Pod, { dryRun = false } = {}): Promise<string | null> {
    const { name = '', uid = '' } = metadata ?? {};
    const deleteOptions = { preconditions: { uid }, ...(dryRun && { dryRun: ['All'] }) };
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: this.#named(name), deleteOptions };
    try {
      await explained(`evict the pod ${name}`, this.#core.createNamespacedPodEviction({ ...this.#named(name), body }));
      return null;
    } catch (error) {
      return error instanceof Refusal && error.status === 429 ? error.message : nullFor(404, 409)(error);
    }
  }

  /** The end of a container's log; empty if it has none. */
  async log(pod: string, container: string, tailLines: number, previous: boolean): Promise<string[]> {
    const request = this.#core.readNamespacedPodLog({ ...this.#named(pod), container, tailLines, previous });
    const text = await explained(`read the log of ${pod}`, request).catch(nullFor(400, 404));
    return text ? text.trimEnd().split('\n') : [];
  }

  #named(name: string): { name: string; namespace: string } {
    return { name, namespace: this.namespace };
  }
}

/** HTTP/1.1, where a timeout closes its connection. With HTTP/2, a dead one would fail every request for minutes. */
async function poolFor(config: KubeConfig): Promise<Agent> {
  const options: RequestOptions = {};
  await config.applyToHTTPSOptions(options);
  const { ca, cert, key, servername, rejectUnauthorized = true } = options;
  return new Agent({ allowH2: false, connect: { ca, cert, key, servername, rejectUnauthorized } });
}

async function explained<T>(what: string, request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (cause) {
    const answer = cause instanceof ApiException ? cause : null;
    const said = answer === null ? describeError(beneathFetch(cause)).message : messageOf(answer.body);
    const isShed = answer?.code === 429 && !/disruption budget/i.test(said);
    if (answer !== null && answer.code < 500 && !isShed)
      throw new Refusal(answer.code, `Kubernetes refused to ${what}: ${said}`);
    const why = cause instanceof Error && cause.name === 'TimeoutError' ? 'no answer in time' : said;
    throw new RuntimeOutage('engine_unreachable', `the Kubernetes API server could not ${what}: ${why}`, { cause });
  }
}

/** `fetch` says only "fetch failed"; the reason is its cause. */
function beneathFetch(error: unknown): unknown {
  return error instanceof TypeError ? (error.cause ?? error) : error;
}

interface Status {
  readonly message?: string;
  readonly details?: { readonly causes?: readonly { readonly reason?: string; readonly message?: string }[] };
}

function messageOf(body: unknown): string {
  const status: Status | null = typeof body === 'string' ? parseJson(body) : Object(body);
  const budget = status?.details?.causes?.find(({ reason }) => reason === 'DisruptionBudget');
  return budget?.message ?? status?.message ?? 'no reason was given';
}

function nullFor(...statuses: readonly number[]): (error: unknown) => null {
  return (error) => {
    if (error instanceof Refusal && statuses.includes(error.status)) return null;
    throw error;
  };
}
