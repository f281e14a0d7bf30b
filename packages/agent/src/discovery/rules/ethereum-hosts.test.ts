import { describe, expect, it } from 'vitest';
import { summaryOf } from '../../testing/discovery-summary.ts';
import { container, ELF, installed, type Recording, recordedHost, unit } from '../../testing/recorded-host.ts';
import { evaluateHost } from './evaluate-host.ts';
import type { Answers } from './findings.ts';

const found = async (recording: Recording, answers?: Answers) =>
  summaryOf(await evaluateHost(recordedHost(recording), answers));
const listening = (...listens: (number | string)[]) => ({ runs: [{ listens }] });
const BIN = '/usr/local/bin';

describe('units in the style of the staking guides', () => {
  const files = installed('geth lighthouse mev-boost', '/var/lib/geth', '/var/lib/lighthouse');
  const units = (isRunning: boolean) => {
    const on = (...ports: number[]) => (isRunning ? listening(...ports) : {});
    return [
      unit('a-validator', `${BIN}/lighthouse vc --network hoodi --datadir /var/lib/lighthouse`, on()),
      unit(
        'consensus',
        `${BIN}/lighthouse --network hoodi bn --datadir=/var/lib/lighthouse --staking --execution-endpoint http://127.0.0.1:8551`,
        on(5052, 9000),
      ),
      unit('execution', 'geth --hoodi --http --http.port 8547 --datadir /var/lib/geth', {
        runs: isRunning ? [{ exe: `${BIN}/geth`, listens: [8547, 8551] }] : [],
      }),
      unit('mevboost', `${BIN}/mev-boost -hoodi`, on(18_550)),
    ];
  };

  it.each([true, false])(
    'are one validator node, with both Lighthouse units on one release (running: %s)',
    async (isRunning) => {
      expect(await found({ files, services: units(isRunning) })).toEqual([
        'ethereum-hoodi validator',
        `- geth (geth) execution.service ${BIN}/geth /var/lib/geth :8547`,
        `- lighthouse (lighthouse) consensus.service+a-validator.service ${BIN}/lighthouse /var/lib/lighthouse :5052`,
      ]);
    },
  );

  it('asks when the components of a node name different chains', async () => {
    const responses = { 'http://127.0.0.1:8547 eth_chainId': { result: '0xaa36a7' } };
    expect(await found({ files, services: units(true), responses })).toEqual(['asks execution.service:chain']);
  });

  describe('with an execution client that the beacon node does not reach', () => {
    const apart = (endpoint: string) => ({
      files,
      services: [
        unit('execution', `${BIN}/geth --sepolia --http --datadir /var/lib/geth`, listening(8545)),
        unit(
          'consensus',
          `${BIN}/lighthouse bn --network hoodi --datadir /var/lib/lighthouse --http --execution-endpoint ${endpoint}`,
          listening(5052),
        ),
      ],
    });

    it('asks whether they are one node, unless the beacon node uses another host', async () => {
      expect(await found(apart('http://localhost:8551'))).toContain('asks consensus.service:part_of');
      expect((await found(apart('http://198.51.100.7:8551'))).join()).not.toContain('asks');
    });

    it('says which service names which chain, and suggests neither', async () => {
      const host = recordedHost(apart('http://localhost:8551'));
      const { questions } = await evaluateHost(host, { values: { 'consensus:part_of': 'execution' } });
      const text = expect.stringContaining(
        'execution.service says ethereum-sepolia, consensus.service says ethereum-hoodi',
      );
      expect(questions).toEqual([{ id: 'execution.service:chain', text }]);
    });

    it('notes an answer that no question needs', async () => {
      const values = { 'consensus:part_of': 'none', 'execution:keymanager': 'none' };
      const { notes } = await evaluateHost(recordedHost(apart('http://localhost:8551')), { values });
      expect(notes).toEqual([expect.stringContaining('execution.service:keymanager is unused')]);
    });
  });

  it('keeps a validator client apart from a local beacon node that it does not use', async () => {
    const services = [
      ...units(true).slice(1),
      unit(
        'vc',
        '/opt/vc/lighthouse vc --network hoodi --datadir /srv/vc --beacon-nodes http://198.51.100.7:5052',
        listening(),
      ),
    ];
    expect(
      (await found({ files: { ...files, ...installed('/opt/vc/lighthouse', '/srv/vc') }, services })).slice(3),
    ).toEqual([
      'ethereum-hoodi validator',
      '- lighthouse-validator (lighthouse-validator) vc.service /opt/vc/lighthouse /srv/vc http://198.51.100.7:5052',
    ]);
  });
});

it('finds Besu and Teku behind java, with their start scripts, config files and variables', async () => {
  const java = (release: string, jar: string, main: string, args: string, listens: number[]) => ({
    runs: [
      {
        line: `java -Xmx5g --add-opens java.base/x=ALL -classpath ${release}/lib/${jar}:/x.jar ${main} ${args}`,
        exe: '/usr/lib/jvm/bin/java',
        listens,
      },
    ],
  });
  const host = recordedHost({
    files: {
      ...installed('', '/srv/besu', '/srv/teku'),
      '/opt/besu': '-> /opt/besu-25.1.0',
      '/opt/besu-25.1.0/bin/besu': '#!/bin/sh\nexec "$JAVACMD" "$@"',
      '/opt/besu-25.1.0/lib/besu-25.1.0.jar': '',
      '/opt/teku/bin/teku': '#!/bin/sh\nexec "$JAVACMD" "$@"',
      '/etc/besu/besu.toml': '\ufeffdata-path="/srv/besu"\r\nnetwork="SEPOLIA"\r\nrpc-http-enabled=true\r\n',
      '/etc/teku/teku.yaml':
        'data-path: /srv/teku\nnetwork: sepolia\nee-endpoint: http://localhost:8551\nvalidator-keys: [a:b]\n',
    },
    services: [
      unit('besu', '/opt/besu/bin/besu --config-file=/etc/besu/besu.toml', {
        ...java(
          '/opt/besu-25.1.0',
          'besu-25.1.0.jar',
          'org.hyperledger.besu.Besu',
          '--config-file=/etc/besu/besu.toml',
          [8545, 8551],
        ),
      }),
      unit('teku', '/opt/teku/bin/teku -c /etc/teku/teku.yaml', {
        env: { TEKU_REST_API_ENABLED: 'true' },
        ...java('/opt/teku', 'teku-25.4.1.jar', 'tech.pegasys.teku.Teku', '-c /etc/teku/teku.yaml', [5051]),
      }),
    ],
  });
  const discovery = await evaluateHost(host);

  expect(summaryOf(discovery)).toEqual([
    'ethereum-sepolia validator',
    '- besu (besu) besu.service /opt/besu/bin/besu /srv/besu :8545',
    '- teku (teku) teku.service /opt/teku/bin/teku /srv/teku :5051',
  ]);
  expect(discovery.nodes[0]?.components).toMatchObject([
    { version: 'v25.1.0', layout: 'directory', config: { config_roots: ['/etc/besu'] } },
    { version: 'v25.4.1', layout: 'directory' },
  ]);
  expect(host.used.filter((one) => one.startsWith('run'))).toEqual([]);
});

it('finds Nethermind with Prysm, whose validator is a component of its own', async () => {
  const files = installed('/opt/nm/nethermind beacon-chain validator', '/srv/nm', '/srv/beacon', '/srv/validator');
  const services = [
    unit('el', '/opt/nm/nethermind --config holesky --datadir /srv/nm --JsonRpc.Port 8645', listening(8645, 8551)),
    unit('cl', `${BIN}/beacon-chain --holesky --datadir=/srv/beacon`, listening('127.0.0.1:3500', 4000)),
    unit('vc', `${BIN}/validator --accept-terms-of-use --datadir=/srv/validator`, listening()),
    unit('forms', `${BIN}/validator --schema forms.json`, listening(8080)),
  ];
  expect(await found({ files, services })).toEqual([
    'ethereum-holesky validator',
    '- nethermind (nethermind) el.service /opt/nm/nethermind /srv/nm :8645',
    `- beacon-chain (prysm) cl.service ${BIN}/beacon-chain /srv/beacon :3500`,
    `- validator (prysm-validator) vc.service ${BIN}/validator /srv/validator`,
  ]);
});

it('finds reth with Lodestar under node, and Erigon with a Nimbus that holds validators', async () => {
  const files = {
    ...installed(
      'reth erigon nimbus_beacon_node /usr/bin/node',
      '/srv/reth',
      '/srv/lodestar',
      '/srv/erigon',
      '/srv/nimbus/validators/0xab',
    ),
    '/opt/lodestar/bin/lodestar.js': '#!/usr/bin/env node',
  };
  const services = [
    unit('reth', `${BIN}/reth node --chain sepolia --datadir /srv/reth --http`, listening(8545, 8551)),
    unit(
      'lodestar',
      '/usr/bin/node --max-old-space-size=8192 /opt/lodestar/bin/lodestar.js beacon --network sepolia --dataDir /srv/lodestar',
      listening(9596),
    ),
    unit('erigon', `${BIN}/erigon --datadir /srv/erigon --http.port=8645 --authrpc.port=8651`, listening(8645, 8651)),
    unit(
      'nimbus',
      `${BIN}/nimbus_beacon_node --data-dir=/srv/nimbus --rest --el=http://192.0.2.10:8651`,
      listening(5052),
    ),
  ];
  expect(await found({ files, services })).toEqual([
    'ethereum-sepolia full',
    `- reth (reth) reth.service ${BIN}/reth /srv/reth :8545`,
    '- lodestar (lodestar) lodestar.service /opt/lodestar/bin/lodestar.js /srv/lodestar :9596',
    'ethereum-mainnet validator',
    `- erigon (erigon) erigon.service ${BIN}/erigon /srv/erigon :8645`,
    `- nimbus_beacon_node (nimbus) nimbus.service ${BIN}/nimbus_beacon_node /srv/nimbus :5052`,
  ]);
});

it('refuses a client whose script downloads the newest release at every start', async () => {
  const binary = '/opt/prysm/dist/beacon-chain-v5.0.3-linux-amd64';
  const files = {
    ...installed(binary, '/srv/prysm'),
    '/opt/prysm/prysm.sh': '#!/bin/bash\nexec -a "$0 $1" "$(newest)" "$@"',
  };
  const runs = [{ line: '"prysm.sh beacon-chain" --datadir /srv/prysm', exe: binary, listens: [3500] }];
  const services = [unit('prysm', '/opt/prysm/prysm.sh beacon-chain --datadir /srv/prysm', { runs })];
  expect(await found({ files, services })).toEqual(['refuses prysm.service:include']);
});

it.each([
  ['an option of a fork', '--op-network base-mainnet', 'client'],
  ['a chain that it does not know', '--networkid 56', 'client'],
  ['no chain at all', '', 'chain'],
])('asks about a geth with %s', async (_, flags, field) => {
  const services = [unit('geth', `${BIN}/geth --datadir /srv/geth ${flags}`, listening(30_303))];
  expect(await found({ files: installed('geth', '/srv/geth'), services })).toEqual([`asks geth.service:${field}`]);
});

describe('a Compose project with locally built images', () => {
  const project = (name: string, ports: Record<string, Record<number, number>> = {}) => {
    const service = (role: string, image: string, line: string, listens: number[]) =>
      container(`${name}-${role}`, image, `docker-entrypoint.sh ${line}`, {
        project: name,
        mounts: { '/var/lib/data': `/volumes/${name}-${role}` },
        ports: ports[role] ?? {},
        runs: [{ line, exe: `${BIN}/${line.split(' ')[0]}`, listens }],
      });
    return [
      service(
        'consensus',
        'lighthouse:local',
        'lighthouse bn --datadir /var/lib/data --http --execution-endpoint http://execution:8551',
        [5052],
      ),
      service('execution', 'geth:local', 'geth --mainnet --http --datadir /var/lib/data/geth', [8545, 8551]),
      service(
        'validator',
        'lighthouse:local',
        'lighthouse vc --datadir /var/lib/data --beacon-nodes http://consensus:5052',
        [],
      ),
      service('metrics', 'exporter:local', 'ethereum-metrics-exporter --execution-url http://execution:8545', [9090]),
      container(`${name}-exit`, 'sigp/lighthouse:v7.0.1', 'lighthouse account validator exit', { isInUse: false }),
    ];
  };
  const volumes = (name: string) =>
    ['consensus', 'execution/geth', 'validator'].map((role) => `/volumes/${name}-${role}`);
  const files = installed('', ...volumes('a'), ...volumes('b'));

  it('is one node for each project, with paths and ports as the host sees them', async () => {
    const services = [
      ...project('a', { execution: { 8545: 18_545 }, consensus: { 5052: 15_052 } }),
      ...project('b', { execution: { 8545: 28_545 }, consensus: { 5052: 25_052 } }),
    ];
    expect(await found({ files, services })).toEqual(
      ['a', 'b'].flatMap((name, index) => [
        'ethereum-mainnet validator',
        `- geth (geth) ${name}-execution /volumes/${name}-execution/geth :${index + 1}8545`,
        `- lighthouse (lighthouse) ${name}-consensus /volumes/${name}-consensus :${index + 1}5052`,
        `- lighthouse-validator (lighthouse-validator) ${name}-validator /volumes/${name}-validator`,
      ]),
    );
  });

  it('asks for endpoints that are not published, since a container address does not last', async () => {
    const { questions } = await evaluateHost(recordedHost({ files, services: project('a') }));
    expect(questions).toMatchObject([
      { id: 'a-consensus:beacon', suggestion: 'http://172.18.0.11:5052' },
      { id: 'a-execution:rpc', text: expect.stringContaining('publish the port') },
    ]);
  });
});

describe('a plain container', () => {
  const line = 'geth --sepolia --http --http.addr 0.0.0.0';
  const options = { mounts: { '/home/hoodcloud': '/srv/geth' }, ports: { 8545: 8545 } };
  const files = { ...installed('', '/srv/geth/.ethereum/sepolia'), '/usr/bin/docker': ELF };
  const geth = container('geth', 'ethereum/client-go:v1.16.9', line, { ...options, ...listening(8545) });

  it('has the version of its tag, and its default data directory on the volume', async () => {
    const { nodes } = await evaluateHost(recordedHost({ files, services: [geth] }));
    expect(nodes[0]?.components).toMatchObject([
      { version: 'v1.16.9', layout: 'image', config: { data_dir: '/srv/geth/.ethereum/sepolia' } },
    ]);
  });

  it('needs a confirmation when it is stopped', async () => {
    const services = [container('geth', 'ethereum/client-go', line, { ...options, isInUse: false })];
    expect(await found({ files, services })).toEqual(['asks geth:include']);
    expect(await found({ files, services }, { only: ['geth'] })).toContain(
      '- geth (geth) geth /srv/geth/.ethereum/sepolia :8545',
    );
  });

  it('is not assumed to use defaults if it is stopped and has an entrypoint script', async () => {
    const services = [container('reth', 'reth:local', '/entry.sh reth node --datadir /home/hoodcloud', options)];
    expect(await found({ files, services })).toEqual(['asks reth:rpc', 'asks reth:chain']);
  });

  it('asks for a data directory if it has no volume', async () => {
    const services = [container('geth', 'ethereum/client-go', line, { ports: options.ports, ...listening(8545) })];
    expect(await found({ files, services })).toEqual(['asks geth:data_dir']);
  });

  it.each([
    ['run --rm --name geth ethereum/client-go:v1.16.9', [geth], 'refuses geth:include'],
    ['run --rm ethereum/client-go:v1.16.9', [], 'refuses node.service:include'],
    ['start -a geth', [geth], 'asks geth:include'],
  ])('is not taken as it is when a unit runs docker %s', async (words, containers, outcome) => {
    expect(await found({ files, services: [unit('node', `/usr/bin/docker ${words}`), ...containers] })).toEqual([
      outcome,
    ]);
  });
});
