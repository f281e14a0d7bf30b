import type { CometbftRelease } from '@hoodcloud/testkit/chains/cometbft-binaries';
import type { ChainBinary } from '@hoodcloud/testkit/chains/go-binaries';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';

/** The two releases that alternate. Each can read the other's data. */
export const RELEASES = ['v0.38.17', 'v0.38.21'] as const satisfies readonly CometbftRelease[];
export type Release = (typeof RELEASES)[number];
export type Binaries = Readonly<Record<Release, ChainBinary<Release>>>;

/** A live CometBFT validator on its own lab host, under one runtime. It starts on the first release. */
export interface LiveNode {
  readonly host: Host;
  readonly rpcPort: number;
  /** The host's agent.yaml. */
  readonly agentConfig: object;
  /** What the control plane would offer. */
  artifactOf(release: Release): { readonly kind: string; readonly url: string; readonly checksum: string };
  /** Manual methods for the same change. The goal applies to the last one, which is the fastest. */
  readonly byHand: Readonly<Record<string, Way>>;
  /** Returns the node to the agent's supervisor after a manual change. The port opens some time later. */
  readonly handOver?: () => Promise<void>;
  /** Stops and starts the node through its runtime, to measure the node's own startup time. */
  readonly own: { readonly stop: string; readonly start: string };
  dispose(): Promise<void>;
}

/** One method of changing a node's release. Only `change` is timed. */
export interface Way {
  prepare(to: Release): Promise<void>;
  change(to: Release): Promise<void>;
  tidy(): Promise<void>;
}
