import type { ChainRecognition, Setting } from './recognition.ts';

/** Each network's chain ID, and the names that clients use for it. */
const NETWORKS: Readonly<Record<string, readonly string[]>> = {
  'ethereum-mainnet': ['1', 'mainnet', 'mainnet_archive'],
  'ethereum-sepolia': ['11155111', 'sepolia'],
  'ethereum-holesky': ['17000', 'holesky'],
  'ethereum-hoodi': ['560048', 'hoodi'],
  'ethereum-goerli': ['5', 'goerli', 'prater'],
  'ethereum-dev': ['1337', 'dev'],
  'gnosis-mainnet': ['100', 'gnosis', 'xdai'],
  'gnosis-chiado': ['10200', 'chiado'],
};

const IDS = Object.fromEntries(Object.entries(NETWORKS).flatMap(([id, names]) => names.map((name) => [name, id])));

/** For clients that have one flag for each network. */
export const NETWORK_SWITCHES: Readonly<Record<string, string>> = Object.fromEntries(
  ['mainnet', 'sepolia', 'holesky', 'hoodi', 'goerli', 'prater', 'dev'].map((name) => [name, name]),
);

export function executionChain(name: Setting): ChainRecognition {
  const query = { endpoint: 'rpc', request: 'eth_chainId', value: 'result' } as const;
  return { name: { query, ...name }, ids: IDS, likely: 'ethereum-mainnet' };
}

export function beaconChain(name: Setting): ChainRecognition {
  const query = { endpoint: 'beacon', request: '/eth/v1/config/deposit_contract', value: 'data.chain_id' } as const;
  return { name: { query, ...name }, ids: IDS };
}

/** A validator client that names no network follows its beacon node. */
export function validatorChain(name: Setting): ChainRecognition {
  return { name, ids: IDS };
}

/** BSC and its testnet, opBNB, OP Mainnet, Base and their testnets, Mantle, Scroll, Blast and PulseChain. */
export const FORK_CHAINS: readonly string[] = '56 97 204 10 11155420 8453 84532 5000 534352 81457 369'.split(' ');
