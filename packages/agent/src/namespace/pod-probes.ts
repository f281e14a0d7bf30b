import { isIPv6 } from 'node:net';
import type { EndpointName } from '@hoodcloud/contracts/presets/clients/preset';
import type { EndpointConfig } from '../config/probe-fields.ts';
import { describeError } from '../errors/agent-error.ts';
import { ComponentProbes, type WantedValues } from '../probes/component-probes.ts';
import type { ProbeReading } from '../probes/json-probe.ts';
import type { ClusterApi } from '../runtime/kubernetes/cluster-api.ts';
import { containerStatusOf, whyDown } from '../runtime/kubernetes/pod-status.ts';
import type { PodClient } from './recognize-pod.ts';

/** Near a fork the node is read ten times a second. No address passes to another running pod this fast. */
const ADDRESS_MS = 300;

/** Reads a client at its pod's current address. The previous one may belong to another node by now. */
export class PodProbes extends ComponentProbes {
  /** Replace it when the pod's ports or annotations may have changed. */
  client: PodClient;
  readonly #api: Pick<ClusterApi, 'pod'>;
  readonly #pod: string;
  /** Null while the container is not known to run. */
  #address: string | null = null;
  #locatedAtMs = Number.NEGATIVE_INFINITY;

  constructor(api: Pick<ClusterApi, 'pod'>, pod: string, client: PodClient) {
    super({ validator_client: client.settings.client.role === 'validator' });
    this.client = client;
    this.#api = api;
    this.#pod = pod;
  }

  override get metricsUrl(): string | null {
    return this.#address && (this.endpoint('metrics')?.url ?? null);
  }

  override get endpointNames(): readonly string[] {
    return Object.keys(this.client.endpoints).filter((name) => name !== 'metrics');
  }

  /** Readers keep an endpoint, so its URL is worked out at each use. */
  override endpoint(name: string): EndpointConfig | null {
    if (!Object.hasOwn(this.client.endpoints, name)) return null;
    const current = () => this.client.endpoints[name as EndpointName];
    const url = (): string => {
      if (this.#address === null) throw new Error(`${this.#pod} is not running`);
      return `http://${this.#address}:${current()?.port}${current()?.path}`;
    };
    const auth = current()?.auth;
    return {
      get url() {
        return url();
      },
      ...(auth && { auth }),
    };
  }

  /** Every endpoint is the pod's own, so none can tell where the chain is. */
  override referenceHead(): null {
    return null;
  }

  override async read(wanted: WantedValues): Promise<ProbeReading> {
    const error = await this.locate();
    return error === null ? super.read(wanted) : { samples: [], valueErrors: {}, error };
  }

  /** Looks up the pod's address. @returns why the client cannot be asked, or null */
  async locate(): Promise<string | null> {
    if (performance.now() - this.#locatedAtMs < ADDRESS_MS) return null;
    try {
      const pod = await this.#api.pod(this.#pod);
      const { container } = this.client;
      const ip = containerStatusOf(pod, container)?.state?.running && pod?.status?.podIP;
      this.#address = ip ? (isIPv6(ip) ? `[${ip}]` : ip) : null;
      if (!ip) return `${this.#pod} is not running: ${whyDown(pod, container)}`;
      this.#locatedAtMs = performance.now();
      return null;
    } catch (error) {
      this.#address = null;
      return describeError(error).message;
    }
  }
}
