import { describe, expect, it } from 'vitest';
import { parseAgentConfig } from '../config/agent-config.ts';
import { nodesOf } from '../config/host-nodes.ts';
import type { Service } from '../discovery/facts/host-facts.ts';
import type { Answers } from '../discovery/rules/findings.ts';
import { container, installed, recordedHost, sdkHome, unit } from '../testing/recorded-host.ts';
import { compareHost, doubtsAbout } from './compare-host.ts';
import { type HostChanges, portOf } from './host-change.ts';

const GETH = {
  binary_name: 'geth',
  install_path: '/usr/local/bin/geth',
  data_dir: '/srv/geth',
  endpoints: { rpc: { url: 'http://127.0.0.1:8601' } },
  runtime: { type: 'systemd', unit: 'geth.service' },
};
const IN_DOCKER = { install_path: undefined, runtime: { type: 'docker', container: 'geth' } };
const NOTHING = { changed: [], added: [] };

function line({ port = 8601, program = GETH.install_path, data = GETH.data_dir } = {}): string {
  return `${program} --mainnet --http --http.port ${port} --datadir ${data}`;
}

function geth(settings: Parameters<typeof line>[0] = {}, name = 'geth'): Service {
  return unit(name, line(settings), { runs: [{ listens: [settings.port ?? 8601] }] });
}

interface Scene {
  readonly fields?: object;
  readonly missing?: readonly string[];
  readonly files?: Readonly<Record<string, string>>;
  readonly answers?: Answers;
}

function compare(services: readonly Service[], { fields, missing, files, answers }: Scene = {}): Promise<HostChanges> {
  const file = { control_plane: { address: 'a:1' }, state_dir: '/state', components: [{ ...GETH, ...fields }] };
  const binaries = 'geth reth lighthouse noded /opt/new/geth /usr/sbin/nginx';
  const facts = recordedHost({ services, files: { ...installed(binaries, '/srv/geth', '/srv/other'), ...files } });
  const open = services.flatMap(({ processes }) => processes.flatMap(({ listens }) => listens.map(({ port }) => port)));
  const host = { facts, missing: new Set(missing), isClosed: async (url: URL) => !open.includes(portOf(url)) };
  return compareHost(nodesOf(parseAgentConfig('agent.yaml', JSON.stringify(file))), host, answers);
}

const fixes = async (...args: Parameters<typeof compare>) => (await compare(...args)).changed.map(({ fix }) => fix);
const rpc = (url: string) => ({ fields: { endpoints: { rpc: { url } } } });

describe('nothing differs', () => {
  const proxy = unit('nginx', '/usr/sbin/nginx', { runs: [{ listens: [9000] }] });
  it.each<[string, Service[], Scene?]>([
    ['on an unchanged host', [geth()]],
    ['for a stopped node', [unit('geth', line())]],
    ['for a stopped and disabled node', [unit('geth', line(), { isInUse: false })]],
    ['for a node that has not opened its port yet', [unit('geth', line(), { runs: [{ ageMs: 1000 }] })]],
    ['when the engine does not answer', [], { fields: IN_DOCKER }],
    ["behind the operator's proxy", [geth(), proxy], rpc('http://127.0.0.1:9000')],
    ['for an endpoint on another machine', [geth()], rpc('http://192.0.2.99:1')],
    ['when the operator wants no endpoint', [geth()], { fields: { endpoints: {} } }],
    [
      'for a link to the same binary',
      [geth({ program: '/bin/geth' })],
      { files: { '/bin/geth': '-> /usr/local/bin/geth' } },
    ],
    [
      'for a data_dir that holds only backups',
      [geth()],
      { fields: { data_dir: '/b' }, files: { '/b/.upgrade-backup/': '' } },
    ],
    [
      'behind a wrapper that cannot be followed',
      [unit('geth', '/opt/geth', { runs: [{ line: line(), listens: [8601] }] })],
      { files: { '/opt/geth': '#!/usr/bin/python3' } },
    ],
  ])('%s', async (_, services, scene) => {
    expect(await compare(services, scene)).toEqual(NOTHING);
  });
});

describe('ports', () => {
  it('follows a moved port and keeps the credentials in the URL out of the message', async () => {
    const { changed } = await compare([geth({ port: 8602 })], rpc('http://me:secret@127.0.0.1:8601'));
    expect(changed).toMatchObject([
      { breaks: 'health', fix: [[['endpoints', 'rpc', 'url'], 'http://me:secret@127.0.0.1:8602']] },
    ]);
    expect(changed[0]?.found).toBe('The rpc endpoint of geth.service has moved from port 8601 to 8602');
  });

  it("is not deceived by another node's answer on the old port", async () => {
    const other = geth({ program: '/opt/new/geth', data: '/srv/other' }, 'other');
    expect(await fixes([geth({ port: 8602 }), other])).toEqual([
      [[['endpoints', 'rpc', 'url'], 'http://127.0.0.1:8602']],
    ]);
  });

  it.each(['geth', 'noded'])('foresees that the next start of %s moves the port', async (name) => {
    const program = `/usr/local/bin/${name}`;
    const edited = unit('geth', line({ port: 8602, program }), {
      runs: [{ line: line({ program }), listens: [8601] }],
    });
    const { changed } = await compare([edited], { fields: { install_path: program } });
    expect(changed).toMatchObject([{ breaks: 'health', found: expect.stringContaining('At its next start') }]);
    expect(changed[0]?.fix).toBeUndefined();
  });

  it('leaves a closed endpoint to the operator', async () => {
    const off = [unit('geth', line().replace('--http --http.port 8601', ''), { runs: [{ listens: [30303] }] })];
    expect(await fixes(off)).toEqual([undefined]);
    expect(await fixes(off, { answers: { values: { 'geth:rpc': 'none' } } })).toEqual([
      [[['endpoints', 'rpc'], undefined]],
    ]);
  });
});

describe('paths', () => {
  const program = '/opt/new/geth';
  it.each([
    ['after a restart', geth({ program })],
    ['before a restart', unit('geth', line({ program }), { runs: [{ line: line(), listens: [8601] }] })],
    ['while it is stopped', unit('geth', line({ program }))],
  ])('follows ExecStart %s', async (_, service) => {
    expect((await compare([service])).changed).toMatchObject([
      { breaks: 'install', fix: [[['install_path'], program]] },
    ]);
  });

  it('renames the component when the unit runs another client', async () => {
    expect(await fixes([geth({ program: '/usr/local/bin/reth node' })])).toEqual([
      [[['install_path'], '/usr/local/bin/reth']],
      [[['binary_name'], 'reth']],
    ]);
  });

  it('follows the data directory, with the config directory in it', async () => {
    const scene = { fields: { config_roots: ['/etc/geth', '/srv/geth/conf'] }, files: { '/srv/other/conf/': '' } };
    expect(await fixes([geth({ data: '/srv/other' })], scene)).toEqual([
      [
        [['data_dir'], '/srv/other'],
        [['config_roots', 1], '/srv/other/conf'],
      ],
    ]);
  });
});

describe('services', () => {
  const missing = ['geth.service'];
  it.each<[string, Service[], string[]]>([
    ['deleted', [geth({}, 'el')], missing],
    ['disabled', [unit('geth', line(), { isInUse: false }), geth({}, 'el')], []],
    ['deleted before the new one was started', [unit('el', line(), { isInUse: false })], missing],
  ])('follows a renamed unit when the old one was %s', async (_, services, missing) => {
    const fix = expect.arrayContaining([[['runtime', 'unit'], 'el.service']]);
    expect(await compare(services, { missing })).toMatchObject({ changed: [{ fix }], added: [] });
  });

  it('follows a node into a container', async () => {
    const options = { runs: [{ listens: [8601] }], mounts: { '/data': '/srv/geth' }, ports: { 8601: 8601 } };
    const moved = container('el', 'ethereum/client-go:v1.16.8', line({ data: '/data' }), options);
    const [fix] = await fixes([moved], { missing, files: { '/proc/el/root/data/': '' } });
    expect(fix).toContainEqual([['runtime'], { type: 'docker', container: 'el' }]);
    expect(fix).toContainEqual([['install_path'], undefined]);
  });

  it('removes a deleted unit, but a deleted container only when its data is gone too', async () => {
    expect(await fixes([], { missing })).toEqual(['remove']);
    expect(await fixes([], { missing: ['geth'], fields: IN_DOCKER })).toEqual([undefined]);
    expect(await fixes([], { missing: ['geth'], fields: { ...IN_DOCKER, data_dir: '/gone' } })).toEqual(['remove']);
  });

  it('finds a new node unless it is skipped', async () => {
    const services = [geth(), geth({ program: '/usr/local/bin/reth node', data: '/srv/other', port: 8602 }, 'reth')];
    expect(await compare(services)).toMatchObject({ changed: [], added: [{ service: 'reth.service', node: null }] });
    expect(await compare(services, { answers: { skip: ['reth'] } })).toEqual(NOTHING);
  });

  it('assigns a new client to the node that it connects to', async () => {
    const command = '/usr/local/bin/lighthouse bn --datadir /srv/other --execution-endpoint http://127.0.0.1:8551';
    const services = [unit('geth', line(), { runs: [{ listens: [8601, 8551] }] }), unit('bn', command, { runs: [{}] })];
    expect((await compare(services)).added).toMatchObject([{ service: 'bn.service', node: 'default' }]);
  });
});

it('names a new node that cannot be managed', async () => {
  const services = [{ ...geth(), obstacle: 'is a transient unit.' }];
  const facts = recordedHost({ services, files: installed('geth', '/srv/geth') });
  expect(await doubtsAbout(facts, {})).toEqual([expect.stringContaining('geth.service is a transient unit.')]);
  expect(await doubtsAbout(facts, { skip: ['geth'] })).toEqual([]);
});

it('does not take the switch of Cosmovisor for a change', async () => {
  const [home, current, old, next] = ['/srv/gaia', 'current', 'genesis', 'upgrades/v2'];
  const binary = (release: string): string => `${home}/cosmovisor/${release}/bin/gaiad`;
  const service = unit('geth', `/usr/local/bin/cosmovisor run start --home ${home}`, {
    env: { DAEMON_HOME: home, DAEMON_NAME: 'gaiad' },
    runs: [{}, { pid: 101, line: `${binary(old)} start --home ${home}`, listens: [26657] }],
  });
  const files = {
    ...installed(`cosmovisor ${binary(old)} ${binary(next)}`),
    ...sdkHome(home, 'hub-1'),
    [`${home}/cosmovisor/current`]: `-> ${home}/cosmovisor/${next}`,
  };
  const fields = {
    ...rpc('http://127.0.0.1:26657').fields,
    binary_name: 'gaiad',
    install_path: binary(current),
    data_dir: home,
  };
  expect(await compare([service], { fields, files })).toEqual(NOTHING);
});

it('finds a validator client of the node that has its own binary, which a move must not leave behind', async () => {
  const services = [
    unit('geth', '/usr/local/bin/lighthouse bn --http --datadir /srv/geth', { runs: [{ listens: [5052] }] }),
    unit('vc', '/opt/lighthouse vc --datadir /srv/other --beacon-nodes http://127.0.0.1:5052', { runs: [{}] }),
  ];
  const fields = { binary_name: 'lighthouse', install_path: '/usr/local/bin/lighthouse', endpoints: {} };
  const { added } = await compare(services, { fields, files: installed('/opt/lighthouse') });
  expect(added).toMatchObject([{ service: 'vc.service', node: 'default', isValidator: true }]);
});
