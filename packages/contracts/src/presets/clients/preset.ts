import type { ConfigFormat } from '@hoodcloud/domain/config/config-key';
import type { ChainData } from '@hoodcloud/domain/plan/checkpoint-policy';
import type { RequiredStep } from '@hoodcloud/domain/release/find/upgrade-path';
import type { ChainProfile, ComponentHealthRules } from '../../files/chain-profile.ts';
import type { ChainRuntime } from '../../files/chain-runtime.ts';
import type { ReleaseSource } from '../../files/release-source.ts';

/**
 * What is known about one client. It is plain data, so that every bundle carries it without a parser; the tests check
 * each preset against the profile's schema.
 */
export interface Preset {
  readonly title: string;
  /** The component's name: the binary's file name, unless a beacon node has that too. Absent if it differs by chain. */
  readonly binary?: string;
  /** The real clients that a test runs this preset's probes against. Empty: it rests on documentation and source. */
  readonly tested_with: readonly string[];
  readonly node_types: readonly string[];
  readonly endpoints: readonly PresetEndpoint[];
  /**
   * The names of probe values begin with the client's family, because a node's components share one set of names. The
   * probes' methods and paths are allowed on every agent, so they must only read.
   */
  readonly health: ComponentHealthRules;
  readonly timing: PresetTiming;
  /** Defaults for the `budgets` of runtime.yaml. */
  readonly budgets: ChainRuntime['budgets'];
  /** The default of `free_space_gb` for a release that declares a migration. */
  readonly migration_free_space_gb?: number;
  readonly releases: ReleaseSource;
  /** What a checkpoint covers. Without it, the client gets none by default. */
  readonly chain_data?: ChainData;
  /** The client is a Cosmos SDK application, so `watch.governance` is on by default. */
  readonly has_governance?: true;
  /** One release runs both the old and the new rules, so it is installed before an upgrade's height. */
  readonly switches_by_itself?: true;
  /** Releases that have dropped old migrations. A manifest's `upgrades_from` replaces this. */
  readonly required_steps?: readonly RequiredStep[];
  /** What an operator should know before any upgrade of this client. Plans show it. */
  readonly hazards: readonly string[];
}

/** An address that the component needs in agent.yaml. */
export interface PresetEndpoint {
  /** A key of `endpoints`, or `metrics` for `metrics_url`. */
  readonly name: 'rpc' | 'beacon' | 'keymanager' | 'metrics';
  /** Without a required endpoint, health is unknown. */
  readonly required: boolean;
  readonly how_to_enable: string;
}

/** The settings of a profile's `health` that apply to the whole chain. */
export type PresetTiming = Partial<
  Record<
    keyof Pick<
      ChainProfile['health'],
      'max_block_interval_seconds' | 'health_wait_seconds' | 'startup_timeout_seconds' | 'probe_timeout_seconds'
    >,
    number
  >
>;

/** Roles are the operator's choice, so every preset allows the usual ones. */
export const NODE_TYPES: readonly string[] = ['full', 'validator', 'archive', 'rpc', 'sentry'];

/** The usual way to sign with OpenPGP: a detached signature beside each download. */
export const ASC_SIGNATURE = { format: 'openpgp', file: '{asset}.asc', covers: 'asset' } as const;

/**
 * Where a client takes one value from. The sources are listed by precedence.
 *
 * Defaults, file names and sections may contain `{program}` (the binary's name), `{daemon}` (that name without a final
 * `d`), `{command}`, `{data_dir}` and the chain's `variables`. A leading `~` is the home directory of the node's user.
 */
export interface Setting {
  /** A read-only request to the running node. */
  readonly query?: Query;
  /** Options that take a value, without their dashes. See also `env_prefix` and `options_file`. */
  readonly options?: readonly string[];
  /** Options that need no value, and the value that each stands for. */
  readonly switches?: Readonly<Record<string, string>>;
  readonly env?: readonly string[];
  /** Keys of the client's `files`, as `FILE:section.key`. */
  readonly keys?: readonly string[];
  /** For a value inside longer text: a regular expression whose first group is the value. Other text is ignored. */
  readonly pattern?: string;
  /** `true` if this file exists, or this directory has an entry that matches the pattern. Nothing is opened. */
  readonly exists?: { readonly path: string; readonly entry?: string };
  readonly defaults?: readonly string[];
}

export interface Query {
  readonly endpoint: EndpointName;
  /** A JSON-RPC method, or a GET path if it starts with a slash. */
  readonly request: string;
  /** The JSON path of the value. */
  readonly value: string;
}

export type EndpointName = 'rpc' | 'beacon' | 'keymanager' | 'metrics';

export interface EndpointRecognition {
  /** A port, `HOST:PORT` or a URL. */
  readonly port: Setting;
  readonly host?: Setting;
  /** If unset, the endpoint is on whenever it has a port. */
  readonly enabled?: Setting;
  readonly path?: string;
  /** Whether it speaks HTTPS. */
  readonly tls?: Setting;
  readonly auth?:
    | { readonly type: 'cookie'; readonly file: Setting; readonly username: Setting; readonly password: Setting }
    /** A bearer token in a file of the client. Of several defaults, the first that exists counts. */
    | { readonly type: 'token_file'; readonly file: Setting }
    /** The operator creates the token with this command. */
    | { readonly type: 'bearer'; readonly command: string };
}

export interface FileRecognition {
  readonly path: Setting;
  /** If unset, the file's extension decides. `large-json` reads only strings at the top level, as a stream. */
  readonly format?: ConfigFormat | 'large-json';
  /** A relative path starts at the data directory instead of the working directory. */
  readonly in_data_dir?: boolean;
}

export interface ChainRecognition {
  readonly name: Setting;
  /** The chain ID for each name, in lower case. Other names need the operator's confirmation. If unset, any name is the ID. */
  readonly ids?: Readonly<Record<string, string>>;
  /** Suggested when nothing names the chain, for clients whose database may override their default. */
  readonly likely?: string;
  /** Values of placeholders, by chain ID. */
  readonly variables?: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** A consensus client drives an execution client, and a validator client uses a consensus client. */
export type Role = 'node' | 'execution' | 'consensus' | 'validator';

/** How discovery recognizes one program of a client on a host, and where it finds the program's settings. */
export interface Recognition {
  readonly preset: string;
  readonly role: Role;
  /** File names of the binary or start script, without a version or platform suffix. Empty for any name. */
  readonly programs: readonly string[];
  /** The release is started by a script that runs an interpreter. For Java, its main class. */
  readonly start_script?: { readonly main_class?: string };
  /** Image repositories, or their last parts. */
  readonly images?: readonly string[];
  /** Subcommands that run the node. If unset, it runs without one. */
  readonly commands?: readonly string[];
  /** Subcommands that do something else. */
  readonly other_commands?: readonly string[];
  /** One of these options must be present, because other software has the same name. */
  readonly required_options?: readonly string[];
  /** Prefixes of options that only forks of the client have. The preset's releases would be wrong for those. */
  readonly fork_options?: readonly string[];
  /** A regular expression, without regard to case, for a line of a fork's version text or for the name of its image. */
  readonly fork_banner?: string;
  /** Chains that only forks can follow. If set, any other chain that `chain.ids` lacks may be a fork's too. */
  readonly fork_chains?: readonly string[];
  /** The option that names another directory for the `files` of the preset's releases. */
  readonly files_option?: string;
  /** Wrapper scripts that download a release at every start. */
  readonly self_updating?: readonly string[];
  /** The option `a.b-c` can also be set as the variable PREFIX + `A_B_C`. */
  readonly env_prefix?: string;
  /** Options can also be keys of this file. Those in the section win. */
  readonly options_file?: { readonly file: string; readonly section?: string };
  readonly files?: Readonly<Record<string, FileRecognition>>;
  readonly data_dir: Setting;
  /** Files that the data directory must have. */
  readonly required_files?: readonly string[];
  /** Directories below the data directory in which the running node keeps files open. */
  readonly databases?: readonly string[];
  readonly chain: ChainRecognition;
  /** Unless `unless` is set, the node is a validator if one of `if` is set, and may be one if `maybe` is. */
  readonly validator?: { readonly if?: readonly Setting[]; readonly unless?: Setting; readonly maybe?: Setting };
  readonly endpoints?: Readonly<Partial<Record<EndpointName, EndpointRecognition>>>;
  /** The addresses of the component that this one depends on, separated by commas. */
  readonly upstream?: Setting;
  /** An `upstream` without a scheme speaks gRPC, and that beacon node usually serves the Beacon API on this port. */
  readonly upstream_api_port?: number;
  readonly version: {
    /** The version that Go records for this module wins, because the constant in the source lags behind the tags. */
    readonly go_module?: string;
    readonly query?: Query;
    /** Arguments that make the binary print its version and exit. */
    readonly args?: readonly string[];
  };
}
