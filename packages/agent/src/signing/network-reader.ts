import { create } from '@bufbuild/protobuf';
import { ProbeSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { namingFailure, ProbeFailure } from '../probes/http-exchange.ts';
import { askProbe, probeName } from '../probes/json-probe.ts';
import { textAt } from '../probes/json-request.ts';
import type { RunningProcess, SigningReader, SigningReading, SigningSource } from './signing-reader.ts';

const TIMEOUT_MS = 10_000;

export interface NodeRequest {
  /** A JSON-RPC method, or a GET path if it starts with a slash. */
  readonly name: string;
  readonly params?: readonly unknown[];
  readonly acceptedErrorCodes?: number[];
}

/** Sends a request and reads its response's body. @throws ProbeFailure that names the request */
export type AskNode = <Value>(request: NodeRequest, read: (body: unknown) => Value) => Promise<Value>;

interface NetworkRequest extends NodeRequest {
  /** The probes by which this kind of client is recognized. */
  readonly probes: readonly string[];
  readonly path: string;
}

const REQUESTS: readonly NetworkRequest[] = [
  {
    probes: ['/eth/v1/node/syncing', '/eth/v1/node/health'],
    name: '/eth/v1/beacon/genesis',
    path: 'data.genesis_validators_root',
  },
  { probes: ['eth_chainId', 'eth_blockNumber', 'eth_syncing'], name: 'eth_chainId', path: 'result' },
  { probes: ['optimism_syncStatus'], name: 'optimism_rollupConfig', path: 'result.l2_chain_id' },
  { probes: ['getblockchaininfo', 'getblockcount'], name: 'getblockchaininfo', path: 'result.chain' },
  { probes: ['header.SyncState'], name: 'header.LocalHead', path: 'result.header.chain_id' },
  { probes: ['network_info'], name: 'status', path: 'result.chain_id' },
  { probes: ['getSlot', 'getHealth'], name: 'getGenesisHash', path: 'result' },
  { probes: ['system_health'], name: 'chain_getBlockHash', params: [0], path: 'result' },
];

/** Asks each process of a client which chain it is on, until it has answered. */
export function networkReader(source: SigningSource): SigningReader | null {
  for (const request of REQUESTS) {
    const ask = nodeProbedBy(source, request.probes);
    if (ask === null) continue;
    const answers = new WeakMap<RunningProcess, string>();
    const read = async (process: RunningProcess): Promise<SigningReading> => {
      try {
        const network = answers.get(process) ?? plain(await ask(request, (body) => textAt(body, request.path)));
        answers.set(process, network);
        return { network };
      } catch (error) {
        // The component's own probes report an endpoint that does not answer.
        if (error instanceof ProbeFailure) return {};
        throw error;
      }
    };
    return { unit: null, read };
  }
  return null;
}

/** Adds the network to a reader's readings, also to those that fail. */
export function withNetwork(source: SigningSource, reader: SigningReader): SigningReader {
  const network = networkReader(source);
  return {
    unit: reader.unit,
    read: async (process, turns) => ({
      ...(await network?.read(process, turns)),
      ...(await reader.read(process, turns).catch((error: unknown) => {
        if (error instanceof ProbeFailure) return { error: error.message };
        throw error;
      })),
    }),
  };
}

/** Operators know a chain ID as a decimal number. */
function plain(name: string): string {
  return /^0x[\da-f]{1,16}$/i.test(name) ? String(BigInt(name)) : name;
}

/** Asks the endpoint to which the profile sends one of these methods or paths; null if it sends none. */
export function nodeProbedBy({ component, probes }: SigningSource, names: readonly string[]): AskNode | null {
  const known = probes.find(({ method, path }) => names.includes(method || path));
  const endpoint = known && component.probes.endpoint(known.endpoint);
  if (!known || !endpoint) return null;
  return async ({ name, params = [], acceptedErrorCodes = [] }, read) => {
    const target = name.startsWith('/') ? { path: name } : { method: name, paramsJson: JSON.stringify(params) };
    const probe = create(ProbeSchema, { endpoint: known.endpoint, acceptedErrorCodes, ...target });
    return namingFailure(probeName(probe), TIMEOUT_MS, async (signal) =>
      read((await askProbe(probe, { ...endpoint, allow: [name] }, signal)).body),
    );
  };
}
