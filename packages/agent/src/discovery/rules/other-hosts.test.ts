import { describe, expect, it } from 'vitest';
import { summaryOf } from '../../testing/discovery-summary.ts';
import { ELF, installed, type Recording, recordedHost, sdkHome, unit } from '../../testing/recorded-host.ts';
import { evaluateHost } from './evaluate-host.ts';

const found = async (recording: Recording) => summaryOf(await evaluateHost(recordedHost(recording)));
const listening = (...listens: (number | string)[]) => ({ runs: [{ listens }] });
const BIN = '/usr/local/bin';

it.each([
  ['--config-file /etc/monerod.conf', 'monero-stagenet', '/srv/xmr :38081'],
  ['--detach', 'monero-mainnet', '/home/hoodcloud/.bitmonero :18089'],
])('a stopped monerod %s is found from its config file', async (words, chain, rest) => {
  const files = {
    ...installed('monerod'),
    '/etc/monerod.conf': 'data-dir=/srv/xmr   # on the SSD\nstagenet=1\n',
    '/srv/xmr/stagenet/lmdb/data.mdb': '',
    '/home/hoodcloud/.bitmonero/bitmonero.conf': 'rpc-bind-port=18089\n',
  };
  expect(await found({ files, services: [unit('xmr', `${BIN}/monerod ${words}`)] })).toEqual([
    `${chain} full`,
    `- monerod (monero) xmr.service ${BIN}/monerod ${rest}`,
  ]);
});

it.each([
  [
    'full',
    '',
    { TraceOptions: { '': { backends: ['EKGBackend', 'PrometheusSimple suffix 127.0.0.1 12799', 'Forwarder'] } } },
  ],
  ['validator', ' --shelley-operational-certificate node.cert', { hasPrometheus: ['127.0.0.1', 12_799] }],
])('a Cardano %s node has its network and metrics port from its config file', async (type, words, tracing) => {
  const ShelleyGenesisHash = '1a3be38bcbb7911969283716ad7aa550250226b76a61fc51cc9a9a35d9276d81';
  const files = {
    ...installed('cardano-node'),
    '/srv/ada/config.json': JSON.stringify({ ShelleyGenesisHash, ...tracing }),
    '/srv/ada/db/protocolMagicId': '764824073',
  };
  const line = `${BIN}/cardano-node +RTS -N -A16m -RTS run --config /srv/ada/config.json --database-path /srv/ada/db${words}`;
  expect(await found({ files, services: [unit('ada', line, listening(3001, 12_799))] })).toEqual([
    `cardano-mainnet ${type}`,
    `- cardano-node (cardano-node) ada.service ${BIN}/cardano-node /srv/ada/db :12799/metrics`,
  ]);
});

describe('a Cosmos SDK chain', () => {
  const home = '/home/hoodcloud/.juno';
  const current = `${home}/cosmovisor/current/bin/junod`;
  const exe = `${home}/cosmovisor/upgrades/v27/bin/junod`;
  const config =
    '[rpc]\nladdr = "tcp://127.0.0.1:12657"\n[instrumentation]\nprometheus = true\nprometheus_listen_addr = ":12660"';
  const files = {
    ...sdkHome(home, 'juno-1', config),
    ...installed(`${exe} /home/hoodcloud/go/bin/cosmovisor hermes`),
    [`${home}/cosmovisor/current`]: `-> ${home}/cosmovisor/upgrades/v27`,
  };
  const env = { DAEMON_NAME: 'junod', DAEMON_HOME: home };
  const node = {
    line: `${exe} start`,
    listens: ['127.0.0.1:12657', 12_660],
    openFiles: [`${home}/data/blockstore.db/LOCK`],
  };
  const line = `- junod (cosmos-sdk) juno.service ${current} ${home} :12657 :12660/metrics`;

  it.each([
    ['running', 'run start', [{}, node]],
    ['stopped', 'run start', []],
    ['running, before it had the run command', 'start', [{}, node]],
  ])('is found under Cosmovisor, %s', async (_, words, runs) => {
    const host = recordedHost({
      files,
      services: [unit('juno', `/home/hoodcloud/go/bin/cosmovisor ${words}`, { env, runs })],
      outputs: { [`${exe} version`]: '27.0.0\n' },
    });
    const discovery = await evaluateHost(host);

    expect(summaryOf(discovery)).toEqual(['juno-1 full', line]);
    expect(discovery.nodes[0]?.components).toMatchObject([
      { version: 'v27.0.0', layout: 'cosmovisor', config: { releases_dir: `${home}/cosmovisor/upgrades` } },
    ]);
    expect(host.used.filter((one) => /^run|key/.test(one))).toEqual([`run ${exe} version as 1000`]);
  });

  it('is found by the config file that Cosmovisor is given, without any variable', async () => {
    const settings = { '/etc/juno.toml': `daemon_home = '${home}'\ndaemon_name = 'junod'` };
    const command = '/home/hoodcloud/go/bin/cosmovisor run --cosmovisor-config /etc/juno.toml start';
    const services = [unit('juno', command, { runs: [] })];
    expect(await found({ files: { ...files, ...settings }, services })).toEqual(['juno-1 full', line]);
  });

  it.each([
    ['voting power', '', 0, '12', ['evmos-9001-2 validator']],
    ['a remote signer', 'priv_validator_laddr = "tcp://0.0.0.0:1234"', 0, '0', ['evmos-9001-2 validator']],
    ['no power, but a signed block', '', 77, '0', ['asks evmos.service:type']],
    ['neither', 'priv_validator_laddr = ""', 0, '0', ['evmos-9001-2 full']],
  ])('has its type from %s, and its home from its open files', async (_, toml, signed, voting_power, first) => {
    const status = { result: { node_info: { network: 'evmos_9001-2' }, validator_info: { voting_power } } };
    const summary = await found({
      files: {
        ...sdkHome('/mnt/odd', 'old-1', toml, signed),
        ...sdkHome('/home/hoodcloud/.evmosd', 'stale-1'),
        ...installed('evmosd'),
      },
      services: [
        unit('evmos', `${BIN}/evmosd start`, {
          runs: [{ listens: [26_657], openFiles: ['/mnt/odd/data/blockstore.db/LOCK'] }],
        }),
      ],
      responses: { 'http://127.0.0.1:26657 /status': status },
    });
    expect(summary.slice(0, 1)).toEqual(first);
    expect(summary.slice(1).every((one) => one.includes(' /mnt/odd '))).toBe(true);
  });

  it('keeps its home when the data directory is a link to another disk', async () => {
    const { '/srv/gaia/data/blockstore.db/': _, ...rest } = sdkHome('/srv/gaia', 'cosmoshub-4');
    const runs = [{ listens: [26_657], openFiles: ['/mnt/data/blockstore.db/LOCK'] }];
    expect(
      await found({
        files: { ...rest, '/srv/gaia/data': '-> /mnt/data', ...installed('gaiad', '/mnt/data/blockstore.db') },
        services: [unit('gaia', `${BIN}/gaiad start --home /srv/gaia`, { runs })],
      }),
    ).toEqual(['cosmoshub-4 full', `- gaiad (gaia) gaia.service ${BIN}/gaiad /srv/gaia :26657`]);
  });

  it('is not confused with a relayer, and asks about another program that starts on its home', async () => {
    const services = [
      unit('juno', '/home/hoodcloud/go/bin/cosmovisor run start', { env, runs: [{}, node] }),
      unit('hermes', `${BIN}/hermes start --home ${home}`, listening(3001)),
      unit('oracle', `${BIN}/oracled start --home ${home}`, listening(7171)),
    ];
    expect(await found({ files, services })).toEqual(['juno-1 full', line, 'asks oracle.service:client']);
  });

  it('does not fall back to defaults when its config file is broken', async () => {
    const host = recordedHost({
      files: { ...sdkHome('/srv/gaia', 'cosmoshub-4', '\n[rpc'), ...installed('gaiad') },
      services: [unit('gaia', `${BIN}/gaiad start --home /srv/gaia`)],
    });
    const discovery = await evaluateHost(host);
    expect(summaryOf(discovery)).toEqual(['asks gaia.service:rpc', 'asks gaia.service:type']);
    expect(discovery.notes.join()).toContain('/srv/gaia/config/config.toml, but line 2 is not valid TOML');
  });
});

describe('Bitcoin Core', () => {
  const evaluate = (conf: string, flags = '', extra = {}) =>
    evaluateHost(
      recordedHost({
        files: {
          ...installed('/usr/bin/bitcoind', '/var/lib/bitcoind', '/mnt/btc'),
          '/etc/bitcoin/bitcoin.conf': conf,
          ...extra,
        },
        services: [
          unit('bitcoind', `/usr/bin/bitcoind -daemonwait -conf=/etc/bitcoin/bitcoin.conf ${flags}`, {
            isPackaged: true,
          }),
        ],
      }),
    );
  const cookie = (file: string) => ({ type: 'cookie', file });

  it.each([
    ['', '-datadir=/var/lib/bitcoind', 'bitcoin-mainnet', 8332, cookie('/var/lib/bitcoind/.cookie')],
    [
      'datadir=/mnt/btc\ntestnet=1\n[main]\nrpcport=1\n[test]\nrpcport=2',
      '',
      'bitcoin-testnet3',
      2,
      cookie('/mnt/btc/testnet3/.cookie'),
    ],
    [
      'testnet=0\nrpccookiefile=auth',
      '-signet -datadir=/mnt/btc',
      'bitcoin-signet',
      38_332,
      cookie('/mnt/btc/signet/auth'),
    ],
    [
      'rpcuser=u\nrpcpassword=p',
      '-datadir=/mnt/btc',
      'bitcoin-mainnet',
      8332,
      { type: 'basic', username: 'u', password: 'p' },
    ],
  ])('has the network, port and credentials of %j %s', async (conf, flags, chainId, port, auth) => {
    const config = { endpoints: { rpc: { url: `http://127.0.0.1:${port}`, auth } } };
    expect((await evaluate(conf, flags)).nodes).toMatchObject([
      { chainId, components: [{ layout: 'package', config }] },
    ]);
  });

  it("is not given another user's file as its cookie", async () => {
    const { nodes, notes } = await evaluate('rpccookiefile=/etc/private/secret', '-datadir=/mnt/btc', {
      '/etc/private/secret': 'a:b',
    });
    expect(nodes[0]?.components[0]?.config.endpoints).toEqual({ rpc: { url: 'http://127.0.0.1:8332' } });
    expect(notes.join()).toContain('needs RPC credentials');
  });
});

it('finds a packaged Polkadot whose arguments are in a variable, and not its workers', async () => {
  const env = { ARGS: '--validator --name "my node" --chain=kusama' };
  const worker = { line: '/usr/lib/polkadot/polkadot-execute-worker execute-worker' };
  const services = [
    unit('polkadot', '/usr/bin/polkadot $ARGS', { env, isPackaged: true, runs: [{ listens: [9944] }, worker] }),
  ];
  expect(
    await found({ files: installed('/usr/bin/polkadot', '/home/hoodcloud/.local/share/polkadot'), services }),
  ).toEqual([
    'kusama validator',
    '- polkadot (polkadot) polkadot.service /usr/bin/polkadot /home/hoodcloud/.local/share/polkadot :9944',
  ]);
});

it.each([true, false])(
  'finds Agave through its script and the active_release link (running: %s)',
  async (isRunning) => {
    const active = '/home/hoodcloud/solana/active_release';
    const exe = '/home/hoodcloud/solana/releases/2.2.1/bin/agave-validator';
    const script = `#!/bin/bash
export PATH="${active}/bin:$PATH"
LEDGER=\${LEDGER:-/mnt/ledger}
args=(
  --ledger "$LEDGER" # on the fast disk
  --entrypoint entrypoint2.testnet.solana.com:8001
)
args+=(--vote-account ~/vote.json)
exec agave-validator "\${args[@]}" \\
  --rpc-port 8899 >>/var/log/sol.log 2>&1`;
    const line =
      'agave-validator --ledger /mnt/ledger --entrypoint entrypoint2.testnet.solana.com:8001 --vote-account v --rpc-port 8899';
    const files = {
      ...installed(exe, '/mnt/ledger'),
      [active]: '-> /home/hoodcloud/solana/releases/2.2.1',
      '/home/hoodcloud/validator.sh': script,
    };
    const services = [
      unit('sol', '/home/hoodcloud/validator.sh', { runs: isRunning ? [{ line, exe, listens: [8899] }] : [] }),
    ];
    expect(await found({ files, services })).toEqual([
      'solana-testnet validator',
      `- agave-validator (agave) sol.service ${active}/bin/agave-validator /mnt/ledger :8899`,
    ]);
  },
);

it("finds avalanchego from its installer's config file, and asks whether it is staked", async () => {
  const binary = '/home/hoodcloud/avalanche-node/avalanchego';
  const file = '/home/hoodcloud/.avalanchego/configs/node.json';
  const host = recordedHost({
    files: { [binary]: ELF, [file]: '{"network-id": "fuji", "http-port": 9660}' },
    services: [unit('avalanchego', `${binary} --config-file=${file}`, listening(9660, 9651))],
  });
  expect(summaryOf(await evaluateHost(host))).toEqual(['asks avalanchego.service:type']);
  expect(summaryOf(await evaluateHost(host, { nodeType: 'validator' }))).toEqual([
    'avalanche-fuji validator',
    `- avalanchego (avalanchego) avalanchego.service ${binary} /home/hoodcloud/.avalanchego :9660`,
  ]);
});

it('finds NEAR, Sui and celestia-node on one host', async () => {
  const host = recordedHost({
    files: {
      ...installed('neard sui-node celestia', '/opt/sui/db', '/home/hoodcloud/.celestia-bridge-mocha-4'),
      '/home/hoodcloud/.near/config.json': '{"rpc": {"addr": "0.0.0.0:3031"}}',
      '/home/hoodcloud/.near/genesis.json': '{"chain_id": "testnet"}',
      '/opt/sui/fullnode.yaml': 'db-path: /opt/sui/db\nmetrics-address: "0.0.0.0:9185"',
    },
    services: [
      unit('neard', `${BIN}/neard run`, listening(3031)),
      unit('sui', `${BIN}/sui-node --config-path /opt/sui/fullnode.yaml`, listening(9000, 9185)),
      unit('bridge', `${BIN}/celestia bridge start --p2p.network mocha`, listening(26_658)),
    ],
    responses: { 'http://127.0.0.1:9000 sui_getChainIdentifier': { result: '35834a8a' } },
  });
  expect((await evaluateHost(host)).questions).toMatchObject([
    { id: 'bridge.service:token_file', text: expect.stringContaining('celestia bridge auth read') },
  ]);
  expect(summaryOf(await evaluateHost(host, { values: { 'bridge:token_file': '/etc/token' } }))).toEqual([
    'near-testnet full',
    `- neard (near) neard.service ${BIN}/neard /home/hoodcloud/.near :3031`,
    'sui-mainnet full',
    `- sui-node (sui) sui.service ${BIN}/sui-node /opt/sui/db :9000 :9185/metrics`,
    'celestia-da-mocha full',
    `- celestia (celestia-node) bridge.service ${BIN}/celestia /home/hoodcloud/.celestia-bridge-mocha-4 :26658`,
  ]);
});
