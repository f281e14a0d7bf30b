import type { MessageInitShape } from '@bufbuild/protobuf';
import type { Probe, SigningReportSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { missedInARow } from '@hoodcloud/domain/signing/turns';
import { describeError } from '../../errors/agent-error.ts';
import type { RuntimeStatus } from '../../runtime/contract/runtime-adapter.ts';
import { cometbftReader } from '../cometbft/cometbft-reader.ts';
import { ethereumReader } from '../ethereum/ethereum-reader.ts';
import { networkReader } from '../network-reader.ts';
import { polkadotReader } from '../polkadot-reader.ts';
import {
  type ReaderFactory,
  type RunningProcess,
  type SigningReader,
  type SigningReading,
  type SigningSource,
  TurnLog,
} from '../signing-reader.ts';
import { solanaReader } from '../solana-reader.ts';

/** The first that recognises a component reads it. */
export const READERS: readonly ReaderFactory[] = [
  ethereumReader,
  solanaReader,
  polkadotReader,
  cometbftReader,
  // Last, because a CometBFT validator may serve Ethereum's API too.
  networkReader,
];

/** How long a heartbeat waits for a reading. A later one goes out with the next heartbeat. */
const WAIT_MS = 500;
/** A longer list of local keys is not repeated in every heartbeat. */
const SHORT_KEY_LIST = 8;
const REPEAT_KEYS_MS = 60_000;

/** The fields that signing adds to a component's report. */
export interface SigningFields {
  readonly network?: string;
  readonly signing?: MessageInitShape<typeof SigningReportSchema>;
}

/** Replaced at each start, so that nothing that an earlier process said is reported. */
interface Run extends RunningProcess {
  readonly id: string;
  reading: SigningReading;
  asking: boolean;
}

/** Follows one component's signing, with the reader that its profile's probes call for. */
export class SigningWatch {
  readonly #node: Omit<SigningSource, 'probes'>;
  readonly #factories: readonly ReaderFactory[];
  #factory: ReaderFactory | null = null;
  #reader: SigningReader | null = null;
  #probes: readonly Probe[] | null = null;
  #turns = new TurnLog();
  #run: Run | null = null;
  #sentKeys: { readonly text: string; readonly at: number } | null = null;

  constructor(node: Omit<SigningSource, 'probes'>, factories: readonly ReaderFactory[] = READERS) {
    this.#node = node;
    this.#factories = factories;
  }

  /** Whether it missed its last two turns. A single miss happens to a healthy validator too. */
  get isMissingTurns(): boolean {
    return missedInARow(this.#turns.turns) >= 2;
  }

  /**
   * Asks the running process and returns its latest answer. Never rejects.
   * @param probes null between sessions, when the reader stays the same
   * @param nextKeys the keys on the disk of a node that is stopped
   */
  async report(
    probes: readonly Probe[] | null,
    status: RuntimeStatus,
    nextKeys?: readonly string[] | null,
  ): Promise<SigningFields> {
    if (probes !== null && probes !== this.#probes) this.#choose(probes);
    const reader = this.#reader;
    if (reader === null) return {};
    const run = this.#runOf(status);
    if (run !== null && !run.asking) await atMost(WAIT_MS, this.#refresh(reader, run));
    const atRest: SigningReading = nextKeys ? { localKeys: nextKeys } : {};
    const { network, currentTurn, missableBlocks, localKeys, ...reading } = run?.reading ?? atRest;
    const signing = reader.unit && {
      ...reading,
      unit: reader.unit,
      turns: this.#turns.turns,
      lastTurn: BigInt(this.#turns.lastTurn),
      ...(currentTurn !== undefined && { currentTurn: BigInt(currentTurn) }),
      ...(missableBlocks !== undefined && { missableBlocks: BigInt(missableBlocks) }),
      ...(localKeys && this.areKeysDue(localKeys) && { localKeys: { ids: [...localKeys] } }),
    };
    return { ...(network && { network }), ...(signing && { signing }) };
  }

  /** A new session keeps the turns, unless its profile calls for another kind of reader. */
  #choose(probes: readonly Probe[]): void {
    const isSame = JSON.stringify(probes) === JSON.stringify(this.#probes);
    this.#probes = probes;
    this.#sentKeys = null;
    if (isSame) return;
    const chosen = this.#factories
      .map((factory) => ({ factory, reader: factory({ ...this.#node, probes }) }))
      .find(({ reader }) => reader !== null);
    if (chosen?.factory !== this.#factory) this.#turns = new TurnLog();
    this.#factory = chosen?.factory ?? null;
    this.#reader = chosen?.reader ?? null;
    this.#run = null;
  }

  #runOf({ state, mainPid, mainPidStartedAt, nodeProcess, runningChecksum }: RuntimeStatus): Run | null {
    const id = [mainPid, mainPidStartedAt, nodeProcess?.pid, nodeProcess?.startedAt, runningChecksum].join();
    if (state !== 'running') this.#run = null;
    else if (id !== this.#run?.id) this.#run = { id, pid: nodeProcess?.pid ?? mainPid, reading: {}, asking: false };
    return this.#run;
  }

  async #refresh(reader: SigningReader, run: Run): Promise<void> {
    run.asking = true;
    run.reading = await reader.read(run, this.#turns).catch((error) => ({ error: describeError(error).message }));
    run.asking = false;
  }

  /** A long list is not repeated in every heartbeat. The caller must send it if it is due. */
  areKeysDue(ids: readonly string[]): boolean {
    const [text, at] = [ids.join(), performance.now()];
    const sent = this.#sentKeys;
    if (ids.length > SHORT_KEY_LIST && sent?.text === text && at - sent.at < REPEAT_KEYS_MS) return false;
    this.#sentKeys = { text, at };
    return true;
  }
}

function atMost(ms: number, work: Promise<void>): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    void work.then(resolve).finally(() => clearTimeout(timer));
  });
}
