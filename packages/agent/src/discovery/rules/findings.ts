import type { EndpointConfig } from '../../config/probe-fields.ts';
import type { ServiceRuntime } from '../facts/host-facts.ts';

/** What discovery found on a host. It is incomplete while there are questions. */
export interface Discovery {
  readonly nodes: readonly DiscoveredNode[];
  readonly questions: readonly Question[];
  readonly notes: readonly string[];
}

export interface DiscoveredNode {
  /** Unique on the host, and valid under `nodes` in agent.yaml. */
  readonly name: string;
  /** Valid as a `chain_profile_id`. */
  readonly chainId: string;
  /** `validator` or `full`, unless the operator chose another. */
  readonly nodeType: string;
  readonly components: readonly DiscoveredComponent[];
}

export interface DiscoveredComponent {
  /** Its `binary_name`. */
  readonly name: string;
  /** Null for a client without a preset. */
  readonly preset: string | null;
  /** Where a client without a preset was seen to report its health. */
  readonly health?: HealthSource;
  readonly version: string | null;
  readonly layout: Layout;
  /** The services that run its release, in start order. */
  readonly services: readonly { readonly name: string; readonly running: boolean }[];
  readonly config: ComponentEntry;
}

/** The fields are those of `FoundHealth` in the protocol. */
export type HealthSource = Partial<Record<'like' | 'page' | 'height' | 'syncing' | 'synced' | 'peers', string>>;

export type Layout = 'file' | 'files' | 'link' | 'package' | 'directory' | 'cosmovisor' | 'image' | 'compose';

/** An entry of `components` in agent.yaml. */
export interface ComponentEntry {
  readonly binary_name: string;
  readonly install_path?: string;
  readonly releases_dir?: string;
  readonly release_files?: readonly string[];
  readonly data_dir: string;
  readonly config_roots?: readonly string[];
  readonly metrics_url?: string;
  readonly endpoints?: Readonly<Record<string, EndpointConfig>>;
  readonly validator_client?: true;
  readonly runtime: ServiceRuntime & {
    readonly additional_units?: readonly { readonly unit: string; readonly data_dir?: string }[];
  };
}

export interface Question {
  /** `SERVICE:FIELD`, as `--answer` takes it. */
  readonly id: string;
  readonly text: string;
  /** If set, there are no other valid answers. */
  readonly choices?: readonly string[];
  readonly suggestion?: string;
}

/** What the operator has decided. A unit may be named without `.service`. */
export interface Answers {
  /** By question ID. An answer also overrides what discovery found. */
  readonly values?: Readonly<Record<string, string>>;
  readonly only?: readonly string[];
  readonly skip?: readonly string[];
  readonly chain?: string;
  readonly nodeType?: string;
}
