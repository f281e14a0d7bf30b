import { PRESET_NAMES } from '@hoodcloud/contracts/presets/presets';
import { RECOGNITIONS } from '@hoodcloud/contracts/presets/recognitions';
import { describe, expect, it } from 'vitest';
import { summaryOf } from '../../testing/discovery-summary.ts';
import { installed, recordedHost, unit } from '../../testing/recorded-host.ts';
import { askUntilSettled } from '../discover-host.ts';
import type { Service } from '../facts/host-facts.ts';
import { evaluateHost } from './evaluate-host.ts';
import type { Answers } from './findings.ts';
import { versionIn } from './version.ts';

const GETH = '/usr/local/bin/geth';
const ARGS = '--sepolia --http --datadir /srv/geth';
const FILES = installed(
  'geth lamp /bin/bash /usr/bin/nice /usr/bin/sudo /opt/old/geth',
  '/srv/geth',
  '/srv/two',
  '/srv/lamp/vc',
);
const FOUND = ['ethereum-sepolia full', `- geth (geth) geth.service ${GETH} /srv/geth :8545`];
const running = unit('geth', `${GETH} ${ARGS}`, { runs: [{ listens: [8545] }] });

const hostWith = (services: Service[], files = {}) => recordedHost({ files: { ...FILES, ...files }, services });
const found = async (services: Service[], files = {}, answers: Answers = {}) =>
  summaryOf(await evaluateHost(hostWith(services, files), answers));

it('every preset can be recognized, and nothing else', () => {
  expect(new Set(RECOGNITIONS.map(({ preset }) => preset))).toEqual(new Set(PRESET_NAMES));
});

describe('a stopped unit', () => {
  it.each([
    [`/bin/bash -c exec geth ${ARGS} 2>&1 | tee -a /var/log/geth`, ''],
    [`/bin/bash -euo pipefail -c cd /srv && geth --sepolia --http --datadir geth`, ''],
    [`/usr/bin/env GETH_DATADIR=/srv/geth nice -n 5 geth --sepolia --http`, ''],
    [
      '/srv/start.sh --http',
      '#!/bin/sh\n. /srv/vars\ngeth version\nwhile true; do\n  "$BIN" --$NET "$@" --datadir="$(dirname "$0")/geth"\ndone',
    ],
    ['/srv/start.sh', `#!/bin/sh\ncase $1 in\n  lighthouse) exit ;;\n  *) geth ${ARGS} ;;\nesac\ngeth() { :; }`],
    ['/bin/bash /srv/start.sh', `cat <<EOF\ngeth --mainnet --datadir /srv/two\nEOF\n# geth --holesky\ngeth ${ARGS}`],
  ])('is followed through %s', async (execStart, script) => {
    const files = { '/srv/start.sh': script, '/srv/vars': `BIN=${GETH}\nNET='sepolia'` };
    expect(await found([unit('geth', execStart)], files)).toEqual(FOUND);
  });

  it.each([
    ['a command prints', 'DIR=$(cat /etc/dir)'],
    ['a branch sets', 'DIR=/srv/geth\nif [ -d /x ]; then DIR=/srv/two; fi'],
  ])('raises a question about a path that %s', async (_, lines) => {
    const files = {
      '/srv/start.sh': `#!/bin/sh\n${lines}\nexec geth --sepolia --datadir "$DIR"`,
      '/home/hoodcloud/.ethereum/sepolia/': '',
    };
    expect(await found([unit('geth', '/srv/start.sh')], files)).toEqual([
      'asks geth.service:data_dir',
      'asks geth.service:rpc',
    ]);
  });

  it('does not offer a wrapper as the file to replace', async () => {
    const files = { '/srv/geth.sh': '#!/bin/sh\n"$(newest)" "$@"' };
    const answers = { values: { 'geth:client': 'geth' } };
    expect(await found([unit('geth', `/srv/geth.sh ${ARGS}`)], files, answers)).toEqual([
      'asks geth.service:install_path',
    ]);
  });

  it('needs a confirmation if it is also disabled', async () => {
    const services = [unit('geth', `${GETH} ${ARGS}`, { isInUse: false })];
    expect(await found(services)).toEqual(['asks geth.service:include']);
    expect(await found(services, {}, { values: { 'geth:include': 'yes' } })).toEqual(FOUND);
  });

  it('ends at a script that runs itself', async () => {
    expect(
      await found([unit('loop', '/srv/a.sh')], { '/srv/a.sh': '#!/bin/sh\n. /srv/a.sh\n/srv/a.sh; /srv/a.sh' }),
    ).toEqual([]);
  });
});

describe('the running process', () => {
  it('wins over a unit that was edited since', async () => {
    const runs = [{ line: `${GETH} ${ARGS}`, listens: [8545] }];
    expect(await found([unit('geth', `${GETH} --mainnet --datadir /srv/two`, { runs })])).toEqual(FOUND);
  });

  it('raises a question if the next start would run another binary', async () => {
    const runs = [{ line: `/opt/old/geth ${ARGS}`, listens: [8545] }];
    const { questions } = await evaluateHost(hostWith([unit('geth', `${GETH} ${ARGS}`, { runs })]));
    expect(questions).toMatchObject([{ id: 'geth.service:install_path', suggestion: GETH }]);
  });

  it.each([
    ['it does not listen on', 3_600_000, []],
    ['another service has taken', 1_000, [unit('web', '/usr/sbin/nginx', { runs: [{ listens: [8545] }] })]],
  ])('is not asked on a port that %s', async (_, ageMs, others) => {
    const host = hostWith([unit('geth', `${GETH} ${ARGS}`, { runs: [{ ageMs, listens: [30_303] }] }), ...others]);
    expect(summaryOf(await evaluateHost(host))).toEqual(['asks geth.service:rpc']);
    expect(host.used.filter((one) => one.startsWith('query'))).toEqual([]);
  });
});

it.each([
  [
    'a script',
    unit('geth', `/srv/geth.sh ${ARGS}`),
    { values: { 'geth:client': 'geth', 'geth:install_path': '/srv/geth.sh' } },
  ],
  [
    'a file that has replaced the running one',
    unit('geth', `${GETH} ${ARGS}`, { runs: [{ isReplaced: true, listens: [8545] }] }),
    {},
  ],
  ['a binary whose user is not known', unit('geth', `/usr/bin/sudo -u geth geth ${ARGS}`), {}],
])('%s is not run for its version', async (_, service, answers) => {
  const host = hostWith([service], { '/srv/geth.sh': '#!/bin/sh\n"$(which node)" "$@"' });
  expect((await evaluateHost(host, answers)).nodes).toMatchObject([{ components: [{ version: null }] }]);
  expect(host.used.filter((one) => one.startsWith('run'))).toEqual([]);
});

it.each([
  '/usr/local/bin/geth-exporter --datadir /srv/geth',
  '/usr/bin/prometheus --config.file /etc/geth.yml',
  '/usr/bin/journalctl -f -u geth',
  '/usr/bin/rsync -a /srv/geth backup:geth',
  '/bin/bash -c systemctl is-active geth || echo geth is down',
  `${GETH} --datadir /srv/geth attach`,
  `${GETH} --sepolia snapshot prune-state`,
])('%s is not a node', async (execStart) => {
  for (const runs of [[], [{}]]) expect(await found([running, unit('other', execStart, { runs })])).toEqual(FOUND);
});

describe('what cannot be upgraded is refused, and can be skipped', () => {
  const second = (line: string, more = {}) => unit('two', line, { runs: [{}], ...more });
  it.each([
    ['a second node on the same binary', second(`${GETH} --hoodi --datadir /srv/two`), 'its own copy'],
    [
      'a second node on the same data',
      second('/opt/old/geth --hoodi --datadir /srv/geth'),
      'shares the data directory',
    ],
    [
      'a process outside any service',
      second('/opt/old/geth --hoodi', { runtime: null, obstacle: 'has no unit.' }),
      'has no unit',
    ],
    [
      'a script with a branch for each client',
      unit('two', '/bin/bash -c if x; then geth; else erigon; fi'),
      'start it',
    ],
    [
      'two nodes in one unit',
      unit('two', '/bin/bash -c geth --datadir /srv/two & geth --datadir /srv/lamp'),
      'its own service',
    ],
  ])('%s', async (_, service, reason) => {
    const { questions } = await evaluateHost(hostWith([running, service]));
    expect(questions).toEqual([{ id: 'two.service:include', choices: ['no'], text: expect.stringContaining(reason) }]);
    expect(await found([running, service], {}, { skip: ['two'] })).toEqual(FOUND);
  });
});

it('asks before it manages a unit that runs more than the node', async () => {
  const runs = [{}, { line: `${GETH} ${ARGS}`, listens: [8545] }];
  expect(await found([unit('cron', '/usr/sbin/cron -f', { runs })])).toEqual(['asks cron.service:include']);
});

describe('a client without a preset', () => {
  const lamp = (name: string, home: string, port: number, openFiles: string[] = []) =>
    unit(name, `/usr/local/bin/lamp ${name} --home ${home}`, { runs: [{ listens: [port], openFiles }] });

  it('is asked about if it is alone or keeps a database, and otherwise only mentioned', async () => {
    expect(await found([lamp('bn', '/srv/lamp', 7002)])).toEqual(['asks bn.service:client']);
    expect(await found([running, lamp('bn', '/srv/lamp', 7002, ['/srv/lamp/db/LOCK'])])).toEqual([
      ...FOUND,
      'asks bn.service:client',
    ]);
    expect(await evaluateHost(hostWith([running, lamp('bn', '/srv/lamp', 7002)]))).toMatchObject({
      questions: [],
      notes: [expect.stringContaining('--answer bn.service:client=other')],
    });
  });

  it('is described by the answers, one question at a time, and is not run', async () => {
    const host = hostWith([lamp('bn', '/srv/lamp', 7002), lamp('vc', '/srv/lamp/vc', 7003)]);
    const script: Record<string, string[]> = {
      client: ['other', 'other'],
      metrics: ['http://127.0.0.1:7002/metrics', 'none'],
      rpc: ['none'],
      part_of: ['none', 'bn.service'],
      chain: ['Not An Id', 'lamp-1'],
      type: ['validator'],
    };
    const discovery = await askUntilSettled(host, {
      ask: async ({ id }) => script[id.split(':')[1] ?? '']?.shift() ?? '',
    });

    expect(summaryOf(discovery)).toEqual([
      'lamp-1 validator',
      '- lamp (null) bn.service+vc.service /usr/local/bin/lamp /srv/lamp :7002/metrics',
    ]);
    expect(Object.values(script).flat()).toEqual([]);
    expect(host.used.filter((one) => !one.endsWith(' /metrics'))).toEqual([]);
  });
});

describe('answers', () => {
  it('override findings', async () => {
    const answers = {
      chain: 'mine',
      nodeType: 'archive',
      values: { 'geth:rpc': 'none', 'geth.service:data_dir': '/srv/two' },
    };
    expect(await found([running], {}, answers)).toEqual([
      'mine archive',
      `- geth (geth) geth.service ${GETH} /srv/two`,
    ]);
  });

  it('leave the question open, with the reason, if they are not valid', async () => {
    const { nodes, questions } = await evaluateHost(hostWith([running]), { values: { 'geth:data_dir': 'data' } });
    expect({ nodes, questions }).toMatchObject({
      nodes: [],
      questions: [{ text: expect.stringContaining('expected an absolute path') }],
    });
  });

  it.each([
    [{ values: { 'geth:colour': 'red' } }, '--answer geth:colour: expected SERVICE:FIELD=VALUE'],
    [{ only: ['get'] }, '--only get: no such unit or container'],
    [{ chain: 'one' }, '--chain: this host has nodes of ethereum-sepolia and ethereum-hoodi'],
  ])('%j are an error', async (answers, message) => {
    await expect(
      found([running, unit('two', '/opt/old/geth --hoodi --datadir /srv/two')], {}, answers),
    ).rejects.toThrow(message);
  });
});

it.each([
  ['Geth/v1.16.9-stable-95665d57/linux-amd64/go1.24.1', 'v1.16.9'],
  ['Geth\nVersion: 1.16.9-stable\nGo Version: go1.24.1', 'v1.16.9'],
  ['/Satoshi:27.1.0/', 'v27.1.0'],
  ['Lighthouse v7.0.0-beta.5-a1b2c3d', 'v7.0.0-beta.5'],
  ['1.16.0-87971b3e927', 'v1.16.0'],
  ['a warning\nv4.0.2-mocha\n', 'v4.0.2-mocha'],
  ['Geth/v1.17.0-unstable-1a2b3c4d-20260105/linux-amd64/go1.25.1', 'v1.17.0-unstable'],
  ['teku/v25.9.0-RC1/linux-x86_64/-eclipseadoptium-openjdk64bitservervm-java-21', 'v25.9.0-RC1'],
  ['teku-25.9.0-RC1.jar', 'v25.9.0-RC1'],
  ['erigon version 3.3.0-dev-1a2b3c4d', 'v3.3.0-dev'],
  ['Semantic version: v0.28.2-mocha\nCommit: 1a2b3c4d\n', 'v0.28.2-mocha'],
  ['Nimbus/v25.9.0-a1b2c3-stateofus', 'v25.9.0'],
  ['Nethermind/v1.32.0+1a2b3c4d/linux-x64/dotnet9.0.1', 'v1.32.0'],
  ['Bitcoin Core daemon version v30.0.0rc2', 'v30.0.0rc2'],
  ['v2', 'v2'],
  ['latest', null],
  ["Monero 'Fluorine Fermi' (v0.18.4.3-release)", 'v0.18.4.3'],
  ['0.18.0.0-unknown', 'v0.18.0.0'],
])('the version in %j is %s', (text, version) => {
  expect(versionIn(text)).toBe(version);
});
