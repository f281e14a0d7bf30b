import { expect, it } from 'vitest';
import { installed, type Recording, recordedHost, sdkHome, unit } from '../../testing/recorded-host.ts';
import { evaluateHost } from './evaluate-host.ts';
import type { Answers } from './findings.ts';

interface Node extends Omit<Recording, 'services'> {
  readonly line: string;
  readonly port?: number;
  readonly env?: Record<string, string>;
}

async function discover({ line, port, env = {}, responses = {}, ...rest }: Node, answers: Answers = {}) {
  const host = recordedHost({
    ...rest,
    files: { ...installed(line.split(' ')[0] ?? ''), ...sdkHome('/srv/n', 'test-1') },
    services: [unit('node', `/usr/local/bin/${line}`, { env, runs: port ? [{ listens: [port] }] : [] })],
    responses: Object.fromEntries(
      Object.entries(responses).map(([request, body]) => [`http://127.0.0.1:${port} ${request}`, body]),
    ),
  });
  const found = await evaluateHost(host, answers);
  return { ...found, component: found.nodes[0]?.components[0] };
}

const GETH = { line: 'geth --http --datadir /srv/n', port: 8545 };
const KNOTS = {
  line: 'bitcoind -datadir=/srv/n',
  port: 8332,
  responses: { getnetworkinfo: { result: { subversion: '/Satoshi:29.1.0/Knots:20250903/' } } },
};

it.each<[string, Node]>([
  ['Knots', KNOTS],
  [
    'Bitcoin Knots daemon',
    { line: KNOTS.line, outputs: { '/usr/local/bin/bitcoind -version': 'Bitcoin Knots daemon version v29.1' } },
  ],
  ['GETH_OP_NETWORK', { ...GETH, env: { GETH_OP_NETWORK: 'op-mainnet' } }],
  ['v1.101411.0', { ...GETH, responses: { web3_clientVersion: { result: 'Geth/v1.101411.0-stable' } } }],
  ['CoreGeth', { ...GETH, responses: { web3_clientVersion: { result: 'CoreGeth/v1.12.20' } } }],
  ['"56"', { ...GETH, responses: { eth_chainId: { result: '0x38' } } }],
  [
    'JitoLabs',
    {
      line: 'agave-validator --ledger /srv/n --rpc-port 8899',
      port: 8899,
      responses: { getVersion: { result: { 'solana-core': '2.2.0' } } },
      outputs: { '/usr/local/bin/agave-validator --version': 'agave-validator 2.2.0 (src:0; feat:1, client:JitoLabs)' },
    },
  ],
])('a fork that shows itself by %s is asked about, even with --chain', async (sign, node) => {
  expect((await discover(node, { chain: 'mine' })).questions).toMatchObject([
    { id: 'node.service:client', suggestion: 'other', text: expect.stringContaining(sign) },
  ]);
});

it("a confirmed fork gets the original's endpoint and probes, but not its preset", async () => {
  expect(await discover(KNOTS, { values: { 'node:client': 'other' } })).toMatchObject({
    questions: [],
    component: {
      preset: null,
      health: { like: 'bitcoin-core' },
      config: { endpoints: { rpc: { auth: { type: 'cookie' } } } },
    },
  });
});

it.each<[string, Node]>([
  [
    'v9.0.4',
    {
      line: 'celestia-appd start --home /srv/n',
      responses: { '/abci_info': { result: { response: { version: '8.0.8' } } } },
      outputs: { '/usr/local/bin/celestia-appd version': '9.0.4\n' },
    },
  ],
  [
    'v0.38.21',
    {
      line: 'cometbft start --home /srv/n',
      responses: { '/status': { result: { node_info: { version: '0.38.19' } } } },
      goModules: { '/usr/local/bin/cometbft': 'v0.38.21' },
    },
  ],
])('the binary is recorded as %s, although the node reports an older version', async (version, node) => {
  expect((await discover({ ...node, port: 26_657 })).component?.version).toBe(version);
});

it("records where Polkadot's workers are", async () => {
  const { component } = await discover({ line: 'polkadot -d /srv/n --workers-path /opt/w' });
  expect(component?.config.release_files).toEqual(['/opt/w/polkadot-prepare-worker', '/opt/w/polkadot-execute-worker']);
});

it('names a method of the health check that the node does not serve', async () => {
  const responses = { net_peerCount: { error: { code: -32601 } } };
  expect((await discover({ line: 'erigon --datadir /srv/n', port: 8545, responses })).notes).toEqual([
    expect.stringContaining('does not serve net_peerCount, so the health check does without it'),
  ]);
});
