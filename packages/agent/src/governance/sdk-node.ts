import { create } from '@bufbuild/protobuf';
import { ProbeSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { asRecord, asText, heightOf } from '@hoodcloud/domain/release/import/announcement';
import { withTimeout } from '../host/timers.ts';
import { causeOf, ProbeFailure } from '../probes/http-exchange.ts';
import { askProbe } from '../probes/json-probe.ts';
import { type Endpoint, messageIn, requestJson } from '../probes/json-request.ts';

/** A query waits while the application executes a block. */
const REQUEST_TIMEOUT_MS = 10_000;
/** The SDK's `ErrKeyNotFound`. */
const NOT_FOUND = 22;

/** The only paths that the agent sends. `abci_query` as such is not allowed, because it can also run transactions. */
export type QueryPath =
  | `/cosmos.upgrade.v1beta1.Query/${'CurrentPlan' | 'AppliedPlan'}`
  | `/cosmos.gov.${'v1' | 'v1beta1'}.Query/${'Proposal' | 'Proposals'}`
  | '/cosmos.slashing.v1beta1.Query/Params'
  | `/store/${'slashing' | 'staking'}/key`
  | '/celestia.signal.v1.Query/GetUpgrade';

type Method = 'status' | 'abci_query' | 'commit' | 'validators' | 'dump_consensus_state';

export type QueryAnswer =
  | { readonly kind: 'value'; readonly value: Uint8Array; readonly height: number }
  /** `unknown`: the application has no such module. `foreign`: it answered, but not as the SDK does. */
  | { readonly kind: 'unknown' | 'not_found' | 'failed'; readonly message: string; readonly foreign?: boolean };

/** The result of a call, or why the node's answer has none. */
export type CallResult = Readonly<Record<string, unknown>> | string;

export interface NodeStatus {
  readonly network: string;
  readonly catchingUp: boolean;
  readonly blockTimeMs: number;
}

/** The node did not answer, or not usefully. The message is for the operator. */
export class NodeFailure extends Error {}

/** A Cosmos SDK node, read through its CometBFT RPC port, which unlike REST and gRPC is on at every validator. */
export class SdkNode {
  readonly #endpoint: Endpoint;
  #takesBatches = true;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  /** @throws NodeFailure */
  async status(): Promise<NodeStatus> {
    const result = await this.call('status', {});
    if (typeof result === 'string') throw new NodeFailure(result);
    const sync = asRecord(result.sync_info);
    const network = asText(asRecord(result.node_info)?.network);
    const blockTimeMs = Date.parse(asText(sync?.latest_block_time) ?? '');
    if (network === null || Number.isNaN(blockTimeMs)) throw new NodeFailure('status is not that of a CometBFT node');
    return { network: network.slice(0, 100), catchingUp: sync?.catching_up !== false, blockTimeMs };
  }

  /** Queries the latest state. @throws NodeFailure if the node cannot be reached */
  async query(path: QueryPath, request: Uint8Array = new Uint8Array()): Promise<QueryAnswer> {
    const result = await this.call('abci_query', { path, data: Buffer.from(request).toString('hex') });
    if (typeof result === 'string') return { kind: 'failed', message: result };
    const { code = 0, codespace, log, value, height } = asRecord(result.response) ?? {};
    if (code !== 0) {
      // The code of an unknown path is also that of every internal error.
      const kind = /unknown query path|no such store/.test(String(log))
        ? 'unknown'
        : code === NOT_FOUND
          ? 'not_found'
          : 'failed';
      return { kind, message: `${path} failed${messageIn({ message: log })}`, foreign: !codespace };
    }
    // An empty value means "no plan", so it must come with evidence that a state was read.
    const at = heightOf(height);
    const encoded = value ?? '';
    if (at === null || typeof encoded !== 'string' || /[^A-Za-z0-9+/=]/.test(encoded)) {
      return { kind: 'failed', message: `${path} gave no value with a height`, foreign: true };
    }
    return { kind: 'value', value: Buffer.from(encoded, 'base64'), height: at };
  }

  /**
   * Reads commits in one request, or one by one if the node or a proxy refuses that.
   * @param abridge shortens each chunk of the answer to a batch
   * @throws NodeFailure
   */
  async commits(heights: readonly number[], abridge: (chunk: string) => string): Promise<CallResult[]> {
    const calls = heights.map((id) => ({ jsonrpc: '2.0', id, method: 'commit', params: { height: String(id) } }));
    if (this.#takesBatches && calls.length > 1) {
      const { body } = await withTimeout(REQUEST_TIMEOUT_MS, (signal) =>
        requestJson({ ...this.#endpoint, abridge }, '', signal, calls).catch((error) => {
          if (error instanceof ProbeFailure) return { body: null };
          throw new NodeFailure(`commit ${causeOf(error, signal, REQUEST_TIMEOUT_MS)}`);
        }),
      );
      if (Array.isArray(body) && body.length === calls.length) {
        const answers = heights.map((id) => body.map(asRecord).find((answer) => answer?.id === id));
        return answers.map((answer) => asRecord(answer?.result) ?? `commit failed${messageIn(answer?.error)}`);
      }
      this.#takesBatches = false;
    }
    const results: CallResult[] = [];
    for (const { params } of calls) results.push(await this.call('commit', params));
    return results;
  }

  /** @throws NodeFailure if the node cannot be reached */
  call(method: Method, params: object, until?: AbortSignal): Promise<CallResult> {
    const probe = create(ProbeSchema, { method, paramsJson: JSON.stringify(params) });
    return withTimeout(REQUEST_TIMEOUT_MS, async (timeout) => {
      const signal = until ? AbortSignal.any([timeout, until]) : timeout;
      try {
        // It is copied for each request, because a pod's URL changes.
        const endpoint = { ...this.#endpoint, allow: ['abci_query', 'commit', 'dump_consensus_state'] };
        return asRecord(asRecord((await askProbe(probe, endpoint, signal)).body)?.result) ?? {};
      } catch (error) {
        const message = `${method} ${causeOf(error, signal, REQUEST_TIMEOUT_MS)}`;
        if (error instanceof ProbeFailure) return message;
        throw new NodeFailure(message);
      }
    });
  }
}
