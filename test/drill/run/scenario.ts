import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import type { Circumstance } from '../history/history.ts';
import type { Runtime } from '../lab/runtimes.ts';
import type { ReleaseKind } from './releases.ts';
import type { Run } from './run.ts';

/** Before the command, once a fork is armed, when a node's process has ended, just after its start, and in its check. */
export type Moment = 'before' | 'armed' | 'swap' | 'start' | 'check';

interface Part {
  /** Runs on each of our hosts before it joins. @returns further flags for the join line */
  equip?(host: Host, runtime: Runtime): Promise<string>;
}

/** What the operator wants. Each file in `operations` exports one as `operation`. */
export interface Operation extends Part {
  readonly releases: readonly ReleaseKind[];
  /** It has the moment `armed`, and swaps every node whatever the release. */
  readonly isFork?: true;
  readonly setsHaltHeight?: true;
  /** No rollout of it is running that could be paused or canceled. */
  readonly hasNoRollout?: true;
  /** The node that it changes, if not all. */
  readonly only?: string;
  /** Whose restart is its swap, if not the node's. */
  readonly restarts?: 'agentProcess';
  /** @param reach starts the disturbances of that moment. Swaps count from the last call. */
  perform(run: Run, release: ReleaseKind, reach: (moment: 'before' | 'armed') => Promise<void>): Promise<void>;
}

/** What gets in the way. Each file in `disturbances` exports one as `disturbance`. */
export interface Disturbance extends Part {
  readonly moments: readonly Moment[];
  /**
   * A run has at most one disturbance of each, because two would undo each other. `host` is that of its target, and
   * `key` means the validator and its standby.
   */
  readonly hits: readonly ('host' | 'key' | 'server' | 'chain')[];
  readonly needsRollout?: true;
  readonly needsHaltHeight?: true;
  /** It is over before the operation, or meets a step that all share. `failover` gives the others a failed-over fleet. */
  readonly patchOnly?: true;
  /** Elsewhere an undo is the right answer to it, which the bad releases already cover, or a shorter one does as well. */
  readonly forkOnly?: true;
  /** What the properties must allow for while it lasts. Of one that hits a host, they hold for that host only. */
  readonly circumstances: readonly Circumstance[];
  /** How long it lasts; by default until the operation is over. */
  readonly seconds?: number;
  /** For how much longer the operator must watch to see the command's end. */
  readonly delaySeconds?: number;
  /** How much later a fork must come that is already planned when the disturbance begins. */
  readonly delayBlocks?: number;
  /** @returns what ends it, if anything */
  begin(run: Run, host: Host): Promise<(() => Promise<unknown>) | undefined>;
}

export function hitsNodes({ hits }: Pick<Disturbance, 'hits'>): boolean {
  return hits.includes('host') || hits.includes('key');
}

export interface Strike {
  readonly disturbance: string;
  readonly moment: Moment;
  /** A node, or `first` for the first that is swapped. */
  readonly target: string;
}

export interface Scenario {
  readonly runtime: 'systemd' | 'compose';
  readonly operation: string;
  readonly release: ReleaseKind;
  readonly strikes: readonly Strike[];
}

export interface Catalog {
  readonly operations: ReadonlyMap<string, Operation>;
  readonly disturbances: ReadonlyMap<string, Disturbance>;
}

/** Such as `systemd,patch,good,reboot@swap:validator`. */
export function nameOf({ runtime, operation, release, strikes }: Scenario): string {
  return [
    runtime,
    operation,
    release,
    ...strikes.map((one) => `${one.disturbance}@${one.moment}:${one.target}`),
  ].join();
}
