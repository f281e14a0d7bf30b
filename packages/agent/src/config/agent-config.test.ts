import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseAgentConfig } from './agent-config.ts';

const GOOD = `control_plane:
  address: gateway.example.org:9090
  tls: {}
state_dir: /var/lib/hoodcloud
components:
  - binary_name: cometbft
    install_path: /usr/local/bin/cometbft
    data_dir: /var/lib/cometbft
    config_roots: [/var/lib/cometbft/config]
    metrics_url: http://127.0.0.1:26660/metrics
    runtime: { type: systemd, unit: cometbft.service }
  - binary_name: sidecar
    install_path: /opt/sidecar
    data_dir: /var/lib/sidecar
    runtime:
      type: process
      command: [/opt/sidecar, start, --verbose]
      env: { LEVEL: 3 }
`;

it('reads the given fields and fills in defaults', () => {
  expect(parseAgentConfig('agent.yaml', GOOD)).toEqual({
    control_plane: {
      address: 'gateway.example.org:9090',
      tls: { ca_file: null, cert_file: null, key_file: null, server_name: null },
    },
    state_dir: '/var/lib/hoodcloud',
    allow_http_hosts: [],
    components: [
      {
        binary_name: 'cometbft',
        install_path: '/usr/local/bin/cometbft',
        releases_dir: null,
        data_dir: '/var/lib/cometbft',
        config_roots: ['/var/lib/cometbft/config'],
        metrics_url: 'http://127.0.0.1:26660/metrics',
        signed_by: null,
        hook_programs: [],
        runtime: { type: 'systemd', unit: 'cometbft.service', user: null },
      },
      {
        binary_name: 'sidecar',
        install_path: '/opt/sidecar',
        releases_dir: null,
        data_dir: '/var/lib/sidecar',
        config_roots: [],
        metrics_url: null,
        signed_by: null,
        hook_programs: [],
        runtime: {
          type: 'process',
          command: ['/opt/sidecar', 'start', '--verbose'],
          cwd: null,
          env: { LEVEL: '3' },
          user: null,
          stop_signal: 'SIGTERM',
          restart_delay_ms: 1000,
          autostart: true,
        },
      },
    ],
  });
});

it('reads a component that runs in a container, which has no path to install to', () => {
  const container = GOOD.replace('    install_path: /usr/local/bin/cometbft\n', '').replace(
    '{ type: systemd, unit: cometbft.service }',
    '{ type: docker, container: cometbft }',
  );
  expect(parseAgentConfig('agent.yaml', container).components[0]).toMatchObject({
    install_path: null,
    runtime: { type: 'docker', container: 'cometbft', socket: '/var/run/docker.sock', docker_config: null },
  });
});

it.each<[what: string, from: string, to: string, message: RegExp]>([
  ['a typo in a field', 'state_dir', 'state_dri', /^agent\.yaml:4: state_dri: unknown field; valid fields are/],
  ['a typo deep inside', 'unit:', 'unti:', /^agent\.yaml:11: components\[0\]\.runtime\.unti: unknown field/],
  ['a field that is missing', 'state_dir: /var/lib/hoodcloud\n', '', /^agent\.yaml:1: the field state_dir is missing/],
  [
    'a relative path',
    '/usr/local/bin/cometbft',
    'bin/cometbft',
    /^agent\.yaml:7: components\[0\]\.install_path: expected an absolute path/,
  ],
  [
    'a path with ..',
    '/opt/sidecar\n',
    '/opt/../sidecar\n',
    /^agent\.yaml:13: components\[1\]\.install_path: expected an absolute path/,
  ],
  [
    'an unknown runtime',
    'type: process',
    'type: lxc',
    /^agent\.yaml:16: .*runtime\.type must be one of systemd, docker, process/,
  ],
  [
    'a file without its path',
    '    install_path: /opt/sidecar\n',
    '',
    /^agent\.yaml:12: components\[1\]: the field components\[1\]\.install_path is missing/,
  ],
  [
    'a container with the path of a file',
    '{ type: systemd, unit: cometbft.service }',
    '{ type: docker, container: cometbft }',
    /^agent\.yaml:6: components\[0\]: install_path and releases_dir do not apply to a container/,
  ],
  [
    'a container with a slash in its name',
    '{ type: systemd, unit: cometbft.service }',
    '{ type: docker, container: a/b }',
    /^agent\.yaml:11: .*the name of a container/,
  ],
  ['a unit without its suffix', 'cometbft.service', 'cometbft', /^agent\.yaml:11: .*full name of a unit/],
  [
    'an address without a port',
    'gateway.example.org:9090',
    'gateway.example.org',
    /^agent\.yaml:2: control_plane\.address: expected host:port/,
  ],
  [
    'a component twice',
    'binary_name: sidecar',
    'binary_name: cometbft',
    /^agent\.yaml:6: .*duplicate binary_name cometbft/,
  ],
  ['a signal that kills', 'type: process', 'type: process\n      stop_signal: SIGKILL', /close its databases/],
  [
    'a number for a path',
    'state_dir: /var/lib/hoodcloud',
    'state_dir: 7',
    /^agent\.yaml:4: state_dir: expected an absolute path/,
  ],
  ['a key twice', 'state_dir: /var', 'state_dir: /x\nstate_dir: /var', /^agent\.yaml:5: Map keys must be unique/],
  ['an alias without an anchor', 'tls: {}', 'tls: *other', /^agent\.yaml:\d+: \*other has no anchor/],
  ['an empty value', 'tls: {}', 'tls:', /^agent\.yaml:3: control_plane\.tls: expected a map with ca_file/],
  ['a list in env', 'LEVEL: 3', 'LEVEL: [3]', /^agent\.yaml:18: components\[1\]\.runtime\.env\.LEVEL: expected only/],
  ['no components', GOOD.slice(GOOD.indexOf('components:')), '', /^agent\.yaml:1: the field components is missing/],
  ['broken YAML', 'tls: {}', 'tls: {', /^agent\.yaml:\d+: /],
  ['an empty file', GOOD, '', /^agent\.yaml:1: expected a map with control_plane, state_dir/],
])('refuses %s, naming file, line and field', (_, from, to, message) => {
  const parse = () => parseAgentConfig('agent.yaml', GOOD.replace(from, to));
  expect(parse).toThrow(message);
  expect(parse).toThrow(expect.objectContaining({ code: 'invalid_config' }));
});

it('reads a file with a BOM and CRLF like a clean one, and counts its lines alike', () => {
  const saved = (content: string): string => `\uFEFF${content.replaceAll('\n', '\r\n')}`;
  expect(parseAgentConfig('agent.yaml', saved(GOOD))).toEqual(parseAgentConfig('agent.yaml', GOOD));
  expect(() => parseAgentConfig('agent.yaml', saved(GOOD.replace('unit:', 'unti:')))).toThrow(/^agent\.yaml:11: /);
});

it('reads every scalar of env as text', () => {
  const [, sidecar] = parseAgentConfig(
    'agent.yaml',
    GOOD.replace('LEVEL: 3', 'A: true, B: null, C: "", 4: 1.5'),
  ).components;
  expect(sidecar?.runtime).toMatchObject({ env: { A: 'true', B: 'null', C: '', 4: '1.5' } });
});

it('either reads a damaged file or names a line of it', async () => {
  const edit = fc.record({
    at: fc.nat(GOOD.length),
    cut: fc.nat(20),
    put: fc.constantFrom(...'{}[]:-*&"\n 7x', '', '~'),
  });
  const property = fc.property(edit, ({ at, cut, put }) => {
    try {
      parseAgentConfig('agent.yaml', GOOD.slice(0, at) + put + GOOD.slice(at + cut));
    } catch (error) {
      expect(error).toMatchObject({
        code: 'invalid_config',
        message: expect.stringMatching(/^agent\.yaml:[1-9]\d?: /),
      });
    }
  });
  await fc.assert(property, { seed: 20, numRuns: 100 });
});

it('keeps values as they were typed, and takes aliases, durations and a trailing slash', () => {
  const text = `control_plane: { address: "127.0.0.1:9090" }
state_dir: /srv/agent
components:
  - binary_name: noded
    install_path: &binary /srv/node/noded
    data_dir: /srv/node/data/
    runtime:
      type: process
      command: [*binary, --port, 26656]
      user: 1000
      restart_delay_ms: 2s
      env:
        FEE_RECIPIENT: 0x1111111111111111111111111111111111111abc
        UMASK: 0027
        TAG: 1.10
        EXTRA:
`;
  expect(parseAgentConfig('agent.yaml', text).components[0]).toMatchObject({
    data_dir: '/srv/node/data',
    runtime: {
      command: ['/srv/node/noded', '--port', '26656'],
      user: '1000',
      restart_delay_ms: 2000,
      env: {
        FEE_RECIPIENT: '0x1111111111111111111111111111111111111abc',
        UMASK: '0027',
        TAG: '1.10',
        EXTRA: '',
      },
    },
  });
});
