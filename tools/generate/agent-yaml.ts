/** Writes docs/reference/agent-yaml.md. The compiler requires a row for every field of the agent's config types. */
import {
  type AgentConfig,
  type ComponentConfig,
  type ControlPlaneConfig,
  type DockerRuntimeConfig,
  parseAgentConfig,
  type SystemdRuntimeConfig,
  type TlsConfig,
} from '@hoodcloud/agent/config/agent-config';
import type { ProcessRuntimeConfig } from '@hoodcloud/agent/runtime/process/process-config';
import { stringify } from 'yaml';
import { code, generatedBy, table, writePage } from './markdown.ts';

type Fields<Config> = { readonly [Name in keyof Config]-?: readonly [type: string, description: string] };

const AGENT: Fields<AgentConfig> = {
  control_plane: ['object', 'How to reach the gateway.'],
  state_dir: [
    'path',
    "Directory for the agent's credential, upgrade records and process supervisors. It must survive a reboot.",
  ],
  allow_http_hosts: ['list of strings', 'Hosts from which artifacts may be downloaded over plain HTTP.'],
  components: ['list of objects', 'The services on this host that the agent upgrades. At least one.'],
};

const CONTROL_PLANE: Fields<ControlPlaneConfig> = {
  address: ['string', '`host:port` of the gateway.'],
  tls: ['object', 'TLS settings. Without them the connection is unencrypted, which is for development only.'],
};

const TLS: Fields<TlsConfig> = {
  ca_file: ['path', "PEM file of the CA that signed the gateway's certificate. If unset, the public CAs are trusted."],
  cert_file: ['path', 'PEM file of the client certificate, for mutual TLS.'],
  key_file: ['path', "PEM file of the client certificate's private key."],
  server_name: ['string', "The name in the gateway's certificate, if it differs from the host in `address`."],
};

const COMPONENT: Fields<ComponentConfig> = {
  binary_name: [
    'string',
    'The name that manifests use for this component. Unique on the host; up to 100 letters, digits, `.`, `_` and `-`.',
  ],
  install_path: [
    'path',
    'The installed binary, or a symlink to it. Required for `systemd` and `process`; not allowed for `docker`.',
  ],
  releases_dir: [
    'path',
    "Where new releases go when a manifest sets `link: replace`, such as Cosmovisor's `upgrades` directory. If unset, they go next to the current release. Not allowed for `docker`.",
  ],
  data_dir: ['path', "The node's data directory. Backups are stored in its `.upgrade-backup` subdirectory."],
  config_roots: ['list of paths', 'The only directories in which an upgrade may write config files.'],
  metrics_url: ['URL', "The node's Prometheus endpoint, which the agent scrapes for health checks."],
  signed_by: [
    'list of strings',
    "Public keys (minisign or PEM), one of which must have signed every download, regardless of the chain's signature policy. If unset, the chain's policy applies. Not allowed for `docker`, where the digest pins the image.",
  ],
  hook_programs: ['list of paths', "Binaries that hooks and duty commands may run, in addition to the node's own."],
  runtime: ['object', 'What runs the node: systemd, Docker or the agent itself.'],
};

const SYSTEMD: Fields<SystemdRuntimeConfig> = {
  type: ['`systemd`', 'The node is a systemd service.'],
  unit: ['string', 'The full unit name, such as `cometbft.service`.'],
  user: [
    'name or UID',
    'The user whose service manager runs the unit (`systemctl --user`). If unset, it is a system unit.',
  ],
};

const DOCKER: Fields<DockerRuntimeConfig> = {
  type: ['`docker`', 'The node is a container, and an upgrade replaces its image.'],
  container: ['string', 'The container name.'],
  socket: ['path', "Docker's Unix socket, or Podman's Docker-compatible one."],
  docker_config: [
    'path',
    "The Docker `config.json` with registry credentials. If unset, that of the agent's user is read.",
  ],
};

const PROCESS: Fields<ProcessRuntimeConfig> = {
  type: ['`process`', 'The agent starts and supervises the node.'],
  command: ['list of strings', 'The absolute path of the binary, then its arguments.'],
  cwd: ['path', 'The working directory.'],
  env: ['map of strings', 'Environment variables.'],
  user: ['name or UID', "The user that runs the node. If unset, it is the agent's user."],
  stop_signal: ['`SIGTERM` or `SIGINT`', 'The signal that stops the node.'],
  restart_delay_ms: ['integer', 'Milliseconds to wait before restarting a node that exited, from 0 to 600000.'],
  autostart: ['boolean', 'Start the node when the agent starts, unless an operator has stopped it.'],
};

// The required fields and the defaults are read from the real parser, so the page cannot drift from it.
const component = (name: string, runtime: object) => ({ binary_name: name, data_dir: '/data', runtime });
const MINIMAL = {
  control_plane: { address: 'gateway:1' },
  state_dir: '/state',
  components: [
    { ...component('a', { type: 'systemd', unit: 'a.service' }), install_path: '/a' },
    component('b', { type: 'docker', container: 'bb' }),
    { ...component('c', { type: 'process', command: ['/c'] }), install_path: '/c' },
  ],
};
const parse = (config: object) => parseAgentConfig('agent.yaml', stringify(config));
const parsed = parse(MINIMAL);
const withTls = parse({ ...MINIMAL, control_plane: { ...MINIMAL.control_plane, tls: {} } });

function fieldTable(fields: Fields<Record<string, unknown>>, given: object = {}, defaults: object | null = {}): string {
  const values = new Map(Object.entries(defaults ?? {}));
  const rows = Object.entries(fields).map(([name, [type, description]]) => {
    const value = values.get(name) ?? null;
    const shown = value === null ? '' : code(typeof value === 'string' ? value : JSON.stringify(value));
    return [code(name), type, name in given ? 'required' : shown, description];
  });
  return table(['Field', 'Type', 'Default', 'Description'], rows);
}

const runtimeTable = (fields: Fields<Record<string, unknown>>, index: number) =>
  fieldTable(fields, MINIMAL.components[index]?.runtime, parsed.components[index]?.runtime);

writePage('reference/agent-yaml.md', [
  '# agent.yaml',
  generatedBy('agent-yaml', 'tools/generate/agent-yaml.ts and packages/agent/src/config/agent-config.ts'),
  'The agent reads `/etc/hoodcloud/agent.yaml`, or the file given with `--config`. All paths must be absolute.',
  fieldTable(AGENT, MINIMAL, parsed),
  '## control_plane',
  fieldTable(CONTROL_PLANE, MINIMAL.control_plane, parsed.control_plane),
  '### control_plane.tls',
  fieldTable(TLS, {}, withTls.control_plane.tls),
  '## components',
  fieldTable(COMPONENT, MINIMAL.components[1], parsed.components[1]),
  '### runtime: systemd',
  runtimeTable(SYSTEMD, 0),
  '### runtime: docker',
  runtimeTable(DOCKER, 1),
  '### runtime: process',
  runtimeTable(PROCESS, 2),
]);
