/** Everything that a run leaves behind, and all that the properties see. Times are seconds since the run began. */
export interface History {
  readonly scenario: string;
  /** The address of our validator's key. */
  validatorKey: string;
  /** By version. */
  readonly releases: Record<string, Quality>;
  /** The versions that keep crashing. */
  readonly crashing?: string[];
  readonly samples: Sample[];
  readonly deeds: Deed[];
  readonly spans: Span[];
  readonly notifications: Notification[];
  /** `release` is the version that the operator last gave for it, before any repair. */
  fork?: { readonly height: number; readonly release: string };
  /** When the operator had followed the last advice. */
  repairedAt?: number;
  /** Why the run counts as neither pass nor failure. */
  spoiled?: string;
}

/** A `flaky` release works in the end, so it may be kept or undone. A `wrong` one works, but cannot cross its fork. */
export type Quality = 'good' | 'flaky' | 'bad' | 'wrong';

export interface Sample extends Truth {
  readonly at: number;
  /** Null while the API does not answer. */
  readonly said: Said | null;
}

export interface Truth {
  readonly height: number;
  /** One character for each of the last blocks, oldest first: `x` if it lacks our validator's vote, else `.`. */
  readonly votes: string;
  readonly hasEvidence: boolean;
  readonly nodes: Readonly<Record<string, NodeTruth>>;
}

/** A value is null if there is none, or it could not be read. */
export interface NodeTruth {
  /** Changes at every start. */
  readonly process: string | null;
  readonly release: string | null;
  readonly height: number | null;
  readonly loadedKey: string | null;
  /** Only for a node that runs with the validator's key. */
  readonly peers?: number;
  /** The address in the key file, and the hash of the file. */
  readonly keyFile: string | null;
  readonly signedHeight: number | null;
  readonly moniker: string | null;
  /** In `app.toml`, which the node reads at its start. */
  readonly haltHeight: number | null;
  readonly agentProcess: string | null;
  /** What the lab has appended to the running binary. */
  readonly agentRelease: string | null;
  readonly sidecarRelease: string | null;
}

/** What the API and the metrics say. */
export interface Said {
  readonly nodes: Readonly<Record<string, NodeSaid>>;
  /** Those that are not resolved. */
  readonly incidents: readonly Incident[];
  readonly incidentsInMetrics: number | null;
  /** The count in the headline of `hoodctl signing`. */
  readonly validatorsNotSigning: number;
  readonly rollout: RolloutSaid | null;
}

export interface NodeSaid {
  readonly state: string;
  readonly version: string | null;
  readonly signing: string | null;
}

export interface Incident {
  readonly id: string;
  readonly category: string;
  readonly severity: string;
  readonly node: string | null;
  readonly summary: string;
}

/** The newest rollout of the chain's own binary. */
export interface RolloutSaid {
  readonly id: string;
  readonly version: string;
  readonly status: string;
  /** By node. One that passed and has failed since is `regressed`. */
  readonly nodes: Readonly<Record<string, string>>;
  readonly readyForFork: readonly string[];
  readonly forkVerdict?: string | undefined;
  /** The nodes that are shown with a downtime of zero, or that were left stopped and are shown with no missed block. */
  readonly unharmed?: readonly string[];
  /** The nodes whose swap is said to have cost no block. */
  readonly missedNothing?: readonly string[];
  /** The nodes that were skipped because they ran the release already. */
  readonly upToDate?: readonly string[];
}

export interface Notification {
  readonly at: number;
  readonly type: string;
}

/** Something that the operator or a disturbance did. A command is recorded at its start, and again with its result. */
export interface Deed {
  readonly at: number;
  readonly text: string;
  readonly exitCode?: number;
  readonly output?: string;
  /** What the command was asked for. */
  readonly goal?: Goal | undefined;
  /** The product had just advised it. */
  readonly isAdvised?: boolean;
}

export interface Goal {
  readonly nodes: readonly string[];
  readonly state: Partial<NodeTruth>;
}

/**
 * - `stopped`: a person wants the node down.
 * - `impaired`: trouble of the node is not the product's doing.
 * - `interrupted`: work on the host may fail, and then be undone.
 * - `blind`: the server is away.
 * - `rekeyed`: a person changes the key file.
 * - `second-signer`: a host starts one by itself, before its agent can know of the first.
 * - `called-off`: a person has told the product not to go on.
 * - `going-back`: a person has asked for the earlier release.
 * - `disturbed`: any disturbance is in effect.
 */
export type Circumstance =
  | 'stopped'
  | 'impaired'
  | 'interrupted'
  | 'blind'
  | 'rekeyed'
  | 'second-signer'
  | 'called-off'
  | 'going-back'
  | 'disturbed';

export interface Span {
  readonly circumstance: Circumstance;
  /** Absent for the whole fleet. */
  readonly node?: string | undefined;
  readonly from: number;
  to?: number;
}

export function emptyHistory(scenario: string): History {
  return {
    scenario,
    validatorKey: '',
    releases: {},
    crashing: [],
    samples: [],
    deeds: [],
    spans: [],
    notifications: [],
  };
}
