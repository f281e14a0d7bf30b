import type { Probe } from '@hoodcloud/contracts/wire/agent-v1';
import type { SigningKeys, Standing } from '@hoodcloud/domain/signing/signing';
import { MARKS, type Mark, TURNS_KEPT, type Turns, type TurnUnit } from '@hoodcloud/domain/signing/turns';
import type { ComponentProbes } from '../probes/component-probes.ts';

/** The latest turns of a validator, recorded in any order. Those in between are unread. */
export class TurnLog implements Turns {
  turns = '';
  lastTurn = 0;

  record(turn: number, mark: Mark): void {
    if (this.turns === '' || turn > this.lastTurn) {
      const gap = this.turns === '' ? 0 : Math.min(turn - this.lastTurn - 1, TURNS_KEPT);
      this.turns = (this.turns + MARKS.unread.repeat(gap) + mark).slice(-TURNS_KEPT);
      this.lastTurn = turn;
      return;
    }
    const length = this.lastTurn - turn + 1;
    if (length > TURNS_KEPT) return;
    const marks = [...this.turns.padStart(length, MARKS.unread)];
    this.turns = marks.with(-length, mark).join('');
  }

  clear(): void {
    this.turns = '';
    this.lastTurn = 0;
  }
}

export interface SigningComponent {
  readonly probes: ComponentProbes;
  readonly dataDir?: string;
}

/** What a reader is chosen by, and what it may ask. */
export interface SigningSource {
  readonly component: SigningComponent;
  /** The node's other components, such as the beacon node of a validator client. */
  readonly siblings: readonly SigningComponent[];
  /** The file for what the reader must still know after a restart of the agent. */
  readonly statePath?: string;
  /** The profile's probes for the component. */
  readonly probes: readonly Probe[];
}

/** One start of the component. It is the same object until the next start, so a reader can key a cache by it. */
export interface RunningProcess {
  /** The node's own process, or else the main one, as the host numbers it. */
  readonly pid: number | null;
}

/** A validator's share of its chain. */
export interface PowerReading {
  readonly own: bigint;
  readonly total: bigint;
  /** By address, the power that the latest commits lack. */
  readonly absent: Readonly<Record<string, bigint>>;
}

/** What the running process has just said. Whatever it did not say is left out. */
export interface SigningReading {
  readonly network?: string;
  readonly keys?: SigningKeys;
  readonly standing?: Standing;
  readonly syncCommitteeSeconds?: number;
  /** By how much its newest block is older than usual. Left out if that is little. */
  readonly headDelaySeconds?: number;
  /** A validator's key that was in its key file when it started with another. */
  readonly ignoredKey?: string;
  /** Left out while the node catches up. */
  readonly currentTurn?: number;
  readonly missableBlocks?: number;
  readonly power?: PowerReading;
  /** The whole list, in a stable order. */
  readonly localKeys?: readonly string[];
  /** Why a part is missing. */
  readonly error?: string;
}

/** Reads one component, across its restarts. */
export interface SigningReader {
  /** Null for a component that does not sign, of which only the network is reported. */
  readonly unit: TurnUnit | null;
  /**
   * Asks the node, and records the turns that have ended. It is called for each heartbeat, unless the last call for
   * this process is still running. Every request needs a timeout. The message of a rejection is shown to the operator.
   */
  read(process: RunningProcess, turns: TurnLog): Promise<SigningReading>;
}

/** Returns a reader if the component is of its kind. It sends no request. */
export type ReaderFactory = (source: SigningSource) => SigningReader | null;
