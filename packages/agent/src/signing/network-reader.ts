import { ProbeFailure } from '../probes/http-exchange.ts';
import { textAt } from '../probes/json-fields.ts';
import { type NodeRequest, nodeProbedBy } from './ask-node.ts';
import type { RunningProcess, SigningReader, SigningReading, SigningSource } from './signing-reader.ts';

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
