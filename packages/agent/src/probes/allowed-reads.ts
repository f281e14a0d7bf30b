import { PRESETS } from '@hoodcloud/contracts/presets/presets';

/**
 * The JSON-RPC methods and GET paths that a profile may use on any endpoint. They only read, and return no secrets.
 * Paths are listed too, because some nodes change state on a GET, such as CometBFT's `/unsafe_flush_mempool`.
 */
const BUILT_IN: ReadonlySet<string> = new Set(
  [
    // Ethereum execution clients and op-node
    'eth_blockNumber eth_syncing eth_chainId eth_getBlockByNumber net_peerCount net_listening net_version',
    'web3_clientVersion optimism_syncStatus',
    // Ethereum beacon nodes
    '/eth/v1/node/syncing /eth/v1/node/health /eth/v1/node/peer_count /eth/v1/node/version /eth/v1/beacon/headers/head',
    // Bitcoin Core and its forks
    'getblockchaininfo getblockcount getnetworkinfo getconnectioncount getmempoolinfo uptime /rest/chaininfo.json',
    // CometBFT, the Cosmos SDK and NEAR
    'status health net_info abci_info network_info /net_info /abci_info',
    '/cosmos/base/tendermint/v1beta1/syncing /cosmos/base/tendermint/v1beta1/blocks/latest',
    // celestia-node
    'header.LocalHead header.NetworkHead header.SyncState',
    // Polkadot
    'system_health system_syncState system_version chain_getHeader /health/readiness',
    // Agave
    'getSlot getBlockHeight getEpochInfo getHealth getVersion getVoteAccounts',
    // avalanchego
    '/ext/health /ext/health/readiness /ext/health/liveness',
    // Sui
    'sui_getLatestCheckpointSequenceNumber',
    // Conventional status pages
    '/ /status /health /healthz /ready /readyz /readiness /liveness',
  ].flatMap((names) => names.split(' ')),
);

const OF_PRESETS: ReadonlySet<string> = new Set(
  Object.values(PRESETS)
    .flatMap(({ health: { probes = [], reference } }) => [...probes, ...(reference ? [reference] : [])])
    .map(({ rpc, get = '' }) => rpc ?? get.replace(/\?.*/, '')),
);

/** @param name a JSON-RPC method, or a path without its query */
export function isAllowedRead(name: string, allow: readonly string[] = []): boolean {
  return BUILT_IN.has(name) || OF_PRESETS.has(name) || allow.includes(name);
}
