import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { AgentError, errnoOf } from '../errors/agent-error.ts';
import { readPublicKey } from '../runtime/artifacts/signature/public-key.ts';
import { DEFAULT_SOCKET } from '../runtime/docker/api/docker-api.ts';
import type { ProcessRuntimeConfig } from '../runtime/process/process-config.ts';
import {
  absolutePath,
  byType,
  flag,
  integer,
  listOf,
  matching,
  object,
  optional,
  type Place,
  type Read,
  readYaml,
  required,
  text,
  textMap,
} from './config-reader.ts';

/** The agent's configuration file, the source of truth about its host. Field names match the file. */
export interface AgentConfig {
  readonly control_plane: ControlPlaneConfig;
  /** Credential, attempts and process supervisors live here; must survive a reboot. */
  readonly state_dir: string;
  /** Hosts from which artifacts may be fetched over plain http. */
  readonly allow_http_hosts: readonly string[];
  readonly components: readonly ComponentConfig[];
}

export interface ControlPlaneConfig {
  /** `host:port` of the gateway. */
  readonly address: string;
  /** Null: no TLS; for development only. */
  readonly tls: TlsConfig | null;
}

export interface TlsConfig {
  /** PEM files; without `ca_file` the public CAs are trusted. */
  readonly ca_file: string | null;
  readonly cert_file: string | null;
  readonly key_file: string | null;
  /** Name in the gateway's certificate when it isn't that of the address. */
  readonly server_name: string | null;
}

export type ComponentConfig = FileComponentConfig | ContainerComponentConfig;

/** A component whose artifact is a file. */
export interface FileComponentConfig extends CommonConfig {
  readonly install_path: string;
  /** Directory of the releases for a replaced symlink, e.g. Cosmovisor's `upgrades`; null: next to the current one. */
  readonly releases_dir: string | null;
  readonly runtime: SystemdRuntimeConfig | ProcessRuntimeConfig;
}

/** A component whose artifact is the image of a container. */
export interface ContainerComponentConfig extends CommonConfig {
  readonly install_path: null;
  readonly releases_dir: null;
  readonly runtime: DockerRuntimeConfig;
}

interface CommonConfig {
  readonly binary_name: string;
  /** Backups are kept in `{data_dir}/.upgrade-backup`. */
  readonly data_dir: string;
  /** An upgrade may write configs only inside these directories. */
  readonly config_roots: readonly string[];
  /** Prometheus endpoint of the node. */
  readonly metrics_url: string | null;
  /** Public keys, one of which must have signed every download. Overrides the chain's keys; null uses those. */
  readonly signed_by: readonly string[] | null;
  /** Binaries that hooks may run on this host, in addition to the node's own. */
  readonly hook_programs: readonly string[];
}

export interface SystemdRuntimeConfig {
  readonly type: 'systemd';
  readonly unit: string;
  /** Name or uid of the user whose systemd instance runs it (`systemctl --user`); null: the system instance. */
  readonly user: string | null;
}

export interface DockerRuntimeConfig {
  readonly type: 'docker';
  /** Name of the container. */
  readonly container: string;
  /** Docker's Unix socket. Podman's Docker-compatible socket also works. */
  readonly socket: string;
  /** Docker's `config.json` with the credentials of registries; null: that of the agent's own user. */
  readonly docker_config: string | null;
}

type RuntimeConfig = ComponentConfig['runtime'];

const nameOrNumber: Read<string> = (place) =>
  typeof place.node?.toJSON() === 'number' ? String(place.node.toJSON()) : text(place);

const systemd: Read<RuntimeConfig> = object<SystemdRuntimeConfig>({
  type: required(() => 'systemd' as const),
  unit: required(matching(/^[\w:.@\\-]+\.service$/, 'the full name of a unit such as cometbft.service')),
  user: optional(nameOrNumber, null),
});

const processRuntime: Read<RuntimeConfig> = object<ProcessRuntimeConfig>({
  type: required(() => 'process' as const),
  command: required((place) => {
    const command = listOf(text)(place);
    return command[0]?.startsWith('/') ? command : place.fail('the first item must be the absolute path of a binary');
  }),
  cwd: optional(absolutePath, null),
  env: optional(textMap, {}),
  user: optional(nameOrNumber, null),
  stop_signal: optional((place) => {
    const signal = text(place);
    if (signal === 'SIGTERM' || signal === 'SIGINT') return signal;
    return place.fail('expected SIGTERM or SIGINT: no other signal lets a node close its databases');
  }, 'SIGTERM'),
  restart_delay_ms: optional(integer(0, 600_000), 1000),
  autostart: optional(flag, true),
});

const docker: Read<RuntimeConfig> = object<DockerRuntimeConfig>({
  type: required(() => 'docker' as const),
  container: required(matching(/^[A-Za-z0-9][A-Za-z0-9_.-]+$/, 'the name of a container')),
  socket: optional(absolutePath, DEFAULT_SOCKET),
  docker_config: optional(absolutePath, null),
});

function publicKey(place: Place): string {
  const key = text(place);
  try {
    readPublicKey(key);
    return key;
  } catch (error) {
    if (error instanceof AgentError) return place.fail(error.message);
    throw error;
  }
}

interface AnyComponent extends CommonConfig {
  readonly install_path: string | null;
  readonly releases_dir: string | null;
  readonly runtime: RuntimeConfig;
}

const anyComponent = object<AnyComponent>({
  binary_name: required(matching(/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/, 'a name of letters, digits, ".", "_" and "-"')),
  install_path: optional(absolutePath, null),
  releases_dir: optional(absolutePath, null),
  data_dir: required(absolutePath),
  config_roots: optional(listOf(absolutePath), []),
  metrics_url: optional(matching(/^https?:\/\/\S+$/, 'an http address'), null),
  signed_by: optional(listOf(publicKey), null),
  hook_programs: optional(listOf(absolutePath), []),
  runtime: required(byType('type', { systemd, docker, process: processRuntime })),
});

/** A file needs an install path; an image has none, because Docker stores it. */
const component: Read<ComponentConfig> = (place) => {
  const { runtime, install_path, releases_dir, ...common } = anyComponent(place);
  if (runtime.type !== 'docker') {
    if (install_path === null) return place.fail(`the field ${place.field}.install_path is missing`);
    return { ...common, install_path, releases_dir, runtime };
  }
  if (common.signed_by !== null) {
    return place.fail(
      'signed_by: image signatures are not verified, because the digest pins the content: remove the field',
    );
  }
  if (install_path === null && releases_dir === null) return { ...common, install_path, releases_dir, runtime };
  return place.fail('install_path and releases_dir do not apply to a container: remove them');
};

const config = object<AgentConfig>({
  control_plane: required(
    object<ControlPlaneConfig>({
      address: required(matching(/^[^\s/]+:\d{1,5}$/, 'host:port')),
      tls: optional(
        object<TlsConfig>({
          ca_file: optional(absolutePath, null),
          cert_file: optional(absolutePath, null),
          key_file: optional(absolutePath, null),
          server_name: optional(text, null),
        }),
        null,
      ),
    }),
  ),
  state_dir: required(absolutePath),
  allow_http_hosts: optional(listOf(text), []),
  components: required((place) => {
    const components = listOf(component)(place);
    if (components.length === 0) place.fail('at least one component is required');
    const names = components.map(({ binary_name }) => binary_name);
    const twice = names.find((name, index) => names.indexOf(name) !== index);
    return twice === undefined ? components : place.fail(`duplicate binary_name ${twice}`);
  }),
});

/** @throws AgentError `invalid_config` naming file, line and field */
export function parseAgentConfig(file: string, content: string): AgentConfig {
  return readYaml(file, content, config);
}

/** @throws AgentError `invalid_config` when the file is missing or wrong */
export async function loadAgentConfig(file: string): Promise<AgentConfig> {
  try {
    return parseAgentConfig(file, await readFile(file, 'utf8'));
  } catch (error) {
    if (errnoOf(error) !== 'ENOENT') throw error;
    const hint = 'create it (see hoodcloud-agent --help), or pass another path with --config';
    throw new AgentError('invalid_config', `${file}: there is no such file in ${dirname(file)}: ${hint}`, {
      cause: error,
    });
  }
}
