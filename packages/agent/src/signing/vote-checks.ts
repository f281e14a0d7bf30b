import { MARKS, type Mark } from '@hoodcloud/domain/signing/turns';
import type { RunningProcess, SigningReader, SigningReading, TurnLog } from './signing-reader.ts';

/** Several voting rounds on the chains that are read like this. */
const CHECK_MS = 30_000;

/** Two numbers that grow. */
interface Counters {
  /** With each vote of the validator; null if it need not vote. */
  readonly votes: number | null;
  /** With the votes of the others. */
  readonly chain: number;
}

export interface VoteReading extends Omit<SigningReading, 'currentTurn'> {
  /** Left out while the node catches up. */
  readonly counters?: Counters;
}

/** Reads a validator whose chain has a vote counter instead of a record of each turn. */
export class VoteChecks implements SigningReader {
  readonly unit = 'check';
  readonly #ask: (process: RunningProcess) => Promise<VoteReading>;
  readonly #now: () => number;
  /** The reading that began each process's open check. */
  readonly #open = new WeakMap<RunningProcess, { at: number; counters: Counters; reading: SigningReading }>();

  constructor(ask: (process: RunningProcess) => Promise<VoteReading>, now: () => number) {
    this.#ask = ask;
    this.#now = now;
  }

  async read(process: RunningProcess, turns: TurnLog): Promise<SigningReading> {
    const [open, at] = [this.#open.get(process), this.#now()];
    const currentTurn = turnAt(at);
    if (open && (currentTurn === turnAt(open.at) || Math.abs(at - open.at) < CHECK_MS / 2)) {
      return { ...open.reading, currentTurn };
    }
    this.#open.delete(process);
    const { counters, ...reading } = await this.#ask(process);
    if (counters === undefined) return reading;
    if (open) turns.record(turnAt(open.at), markOf(open.counters, counters));
    this.#open.set(process, { at, counters, reading });
    return { ...reading, currentTurn };
  }
}

/** Checks are numbered by the clock, so that their numbers go on after a restart of the agent. */
function turnAt(time: number): number {
  return Math.floor(time / CHECK_MS);
}

function markOf(before: Counters, after: Counters): Mark {
  if (before.votes === null || after.votes === null) return MARKS.notDue;
  if (after.votes > before.votes) return MARKS.signed;
  return after.votes === before.votes && after.chain > before.chain ? MARKS.missed : MARKS.unread;
}
