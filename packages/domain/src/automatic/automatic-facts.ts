import type { Fork } from '../fork/fork.ts';
import type { NodeTypes } from '../node/node-types.ts';
import type { ReleaseStep } from '../release/find/compare-versions.ts';
import type { VersionScheme } from '../release/find/version-scheme.ts';
import type { RolloutStatus } from '../state/rollout-status.ts';

/** The part of a policy that decides which releases start, and when. Durations are text such as `48h`. */
export interface ReleasePolicy {
  readonly up_to: ReleaseStep;
  readonly cooldown: string;
  readonly after: readonly { readonly chain: string; readonly soak: string }[];
}

/** A policy of the kind `automatic_upgrade`. */
export interface AutomaticPolicy {
  readonly name: string;
  readonly spec: {
    readonly scope: { readonly chains: readonly string[]; readonly node_types?: readonly string[] | undefined };
    readonly components?: readonly string[] | undefined;
    readonly releases?: ReleasePolicy | undefined;
    readonly forks?: object | undefined;
  };
}

/** A manifest that an operator wrote. It is used instead of the draft. */
export interface OwnManifest {
  readonly upgradeId: string;
  readonly version: string;
  /** What it does besides installing its release, as text that can be compared; empty if nothing. */
  readonly changes: string;
  readonly forEveryType: boolean;
  readonly fork: Fork | null;
  /** Every artifact names a signature. */
  readonly artifactsSigned: boolean;
  /** The manifest itself is signed by a trusted key. */
  readonly verified: boolean;
}

/** The nodes of one type that run the component. */
export interface NodeTypeFacts {
  readonly nodeType: string;
  /** The versions that they run; null for an unknown one. */
  readonly versions: readonly (string | null)[];
  /** 0 if none of them reports a height. */
  readonly bestHeight: number;
  readonly manifest: OwnManifest | null;
}

export interface DraftFacts {
  readonly usable: boolean;
  /** Every download has a published signature. */
  readonly signed: boolean;
  /** The control plane has verified those signatures with pinned keys. */
  readonly verified?: boolean;
  readonly changed: boolean;
  /** The chain's current plan itself names every checksum. */
  readonly namedByPlan: boolean;
}

/** A rollout for the upgrade, by anyone. One that was stopped because the upgrade was withdrawn is left out. */
export interface EarlierRollout {
  readonly id: string;
  readonly nodeTypes: NodeTypes;
  readonly status: RolloutStatus;
  /** It was canceled or rolled back, or a node failed or went wrong after its check. */
  readonly castsDoubt: boolean;
  readonly automatic: boolean;
}

/** A version of the component that is or may be a fork. */
export interface ForkSign {
  readonly version: string;
  /** A clause such as `v2.1.0 has a height on theta`. */
  readonly why: string;
}

/** How the same version did on another chain. */
export interface Precedent {
  /** When its last rollout ended; null if one is unfinished, or there is none. */
  readonly completedAt: number | null;
  /** It was rolled back or failed on a node, or an upgraded node is unwell or has had a critical incident since. */
  readonly troubled: boolean;
}

/** What decides whether one upcoming upgrade starts. Times are epoch milliseconds. */
export interface AutomaticFacts {
  readonly chain: string;
  readonly component: string;
  readonly version: string | null;
  readonly prerelease: boolean;
  readonly plan: string | null;
  readonly height: number | null;
  readonly hasDeadline: boolean;
  /** The chain's own nodes report it as their upgrade plan. */
  readonly isCurrentPlan: boolean;
  /** The later of its publication and the time it was first seen, so that backdating gains nothing. */
  readonly knownSince: number;
  readonly draft: DraftFacts | null;
  /** Why an operator's manifest that names the upgrade does not fit its plan; null if none is like that. */
  readonly manifestMismatch: string | null;
  /** The chain requires signatures for the component, so its hosts verify them. */
  readonly verifiesSignatures: boolean;
  readonly scheme?: VersionScheme | undefined;
  readonly nodeTypes: readonly NodeTypeFacts[];
  readonly rollouts: readonly EarlierRollout[];
  /** The rollout or group that is active on the chain. `ending`: it was withdrawn and is being canceled. */
  readonly chainOwner: { readonly id: string; readonly ending: boolean } | null;
  /** The name of an unfinished upgrade of the chain that has a height. */
  readonly forkAhead: string | null;
  readonly forkSigns: readonly ForkSign[];
  /** By chain. */
  readonly precedents: ReadonlyMap<string, Precedent>;
}
