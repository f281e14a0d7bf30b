import type { Circumstance, Deed, History, NodeTruth, Quality, Sample } from '../history/history.ts';

const BEHIND_BLOCKS = 8;
/** Of the last twenty. A good restart costs fewer. */
const MISSED_BLOCKS = 6;
const CRASH_MEMORY_SECONDS = 75;
/** A node that was down for longer has been started by a person or an agent, not by its restart policy. */
const RESTART_SECONDS = 30;
const HALT_SECONDS = 20;

export interface Trouble {
  readonly what: 'down' | 'crashing' | 'behind' | 'missing blocks' | 'halted';
  /** Of any trouble without a break. */
  readonly since: number;
}

/** What is remembered of a node across samples in which it could not be read. */
interface Past {
  readonly process: string | null;
  readonly release: string | null;
  readonly keyFile: string | null;
  /** A running node does not read a key file that is changed later. */
  readonly keyFileAtStart: string | null;
  readonly signedHeight: number;
  readonly restartedAt: number;
  /** When it was last seen without a process. */
  readonly downAt: number;
  /** When it was last seen with one. */
  readonly upAt: number;
  /** The chain's height at the first vote since this process began; null before that. */
  readonly firstVote: number | null;
  readonly wasCalledReady: boolean;
  readonly hadHaltHeight: boolean;
  /** It has run since the rollout said that leaving it stopped had cost nothing. */
  readonly ranUnharmed: boolean;
}

const NO_PAST: Past = {
  process: null,
  release: null,
  keyFile: null,
  keyFileAtStart: null,
  signedHeight: 0,
  restartedAt: Number.NEGATIVE_INFINITY,
  downAt: Number.NEGATIVE_INFINITY,
  upAt: Number.NEGATIVE_INFINITY,
  firstVote: null,
  wasCalledReady: false,
  hadHaltHeight: false,
  ranUnharmed: false,
};

/** One sample, with what follows from the samples before it. */
export class Instant {
  readonly history: History;
  readonly sample: Sample;
  readonly previous: Instant | undefined;
  /** By node, and `chain`. A node that a person has stopped has none. */
  readonly troubles = new Map<string, Trouble>();
  /** The nodes that run with the validator's key. */
  readonly signers: readonly string[];
  readonly hasHadTwoSigners: boolean;
  readonly #pasts = new Map<string, Past>();
  readonly #grewAt: number;
  /** The highest block that any of our nodes has had, and when the first of them got it. */
  readonly #ourHead: { readonly height: number; readonly at: number };

  constructor(history: History, sample: Sample, previous?: Instant) {
    this.history = history;
    this.sample = sample;
    this.previous = previous;
    this.signers = Object.keys(sample.nodes).filter((name) => sample.nodes[name]?.loadedKey === history.validatorKey);
    this.hasHadTwoSigners = this.signers.length > 1 || previous?.hasHadTwoSigners === true;
    this.#grewAt = previous?.sample.height === sample.height ? previous.#grewAt : sample.at;
    const height = Math.max(...Object.values(sample.nodes).map((node) => node.height ?? 0));
    this.#ourHead = previous && previous.#ourHead.height >= height ? previous.#ourHead : { height, at: sample.at };
    if (sample.at - this.#grewAt > HALT_SECONDS) this.troubles.set('chain', { what: 'halted', since: this.#grewAt });
    for (const [name, node] of Object.entries(sample.nodes)) {
      const past = this.#remember(name, node);
      this.#pasts.set(name, past);
      const what = this.is('stopped', name) ? null : this.#troubleOf(node, past);
      if (what) this.troubles.set(name, { what, since: previous?.troubles.get(name)?.since ?? sample.at });
    }
  }

  /** What was known of a node up to the previous sample. */
  past(name: string): Past {
    return this.previous === undefined ? NO_PAST : (this.previous.#pasts.get(name) ?? NO_PAST);
  }

  /**
   * @param node omitted: any
   * @param withinSeconds it may have ended this long ago
   */
  is(circumstance: Circumstance, node?: string, withinSeconds = 0): boolean {
    const { at } = this.sample;
    return this.history.spans.some(
      (span) =>
        span.circumstance === circumstance &&
        (span.node === undefined || node === undefined || span.node === node) &&
        span.from <= at &&
        at <= (span.to ?? at) + withinSeconds,
    );
  }

  was(circumstance: Circumstance, node?: string): boolean {
    return this.is(circumstance, node, Number.POSITIVE_INFINITY);
  }

  qualityOf(release: string | null): Quality | undefined {
    return this.history.releases[release ?? ''];
  }

  get hasFlawedRelease(): boolean {
    return Object.values(this.history.releases).some((quality) => quality !== 'good');
  }

  /** Those since the previous sample. */
  get deeds(): Deed[] {
    return this.history.deeds.filter(({ at }) => at > (this.previous?.sample.at ?? 0) && at <= this.sample.at);
  }

  /** Its trouble, apart from the blocks that were missed before its first vote, as in a failover. */
  presentTrouble(name: string): Trouble['what'] | undefined {
    const [what, { firstVote }, { height, votes }] = [this.troubles.get(name)?.what, this.past(name), this.sample];
    if (what !== 'missing blocks' || firstVote === null) return what;
    return missesMany(votes.slice(firstVote - height - 1)) ? what : undefined;
  }

  /** All of our nodes have just stopped getting blocks, which from inside looks like a pause of the chain. */
  get looksLikePause(): boolean {
    const [{ height, at }, { sample }] = [this.#ourHead, this];
    const waitsThere = Object.values(sample.nodes).some((node) => node.height === height);
    return waitsThere && height < sample.height && at < sample.at && sample.at - at <= HALT_SECONDS;
  }

  /** From here on, the old release cannot run. */
  get hasForked(): boolean {
    return this.history.fork !== undefined && this.sample.height >= this.history.fork.height - 1;
  }

  #remember(name: string, node: NodeTruth): Past {
    const past = this.past(name);
    const { at, said } = this.sample;
    const isSameRelease = (node.release ?? past.release) === past.release;
    const isUnharmed = said?.rollout?.unharmed?.includes(name) === true;
    const hasRestarted = node.release !== null && node.process !== past.process;
    const mayHaveCrashed = hasRestarted && !this.is('rekeyed', name) && at - past.upAt < RESTART_SECONDS;
    return {
      process: node.release === null ? past.process : node.process,
      release: node.release ?? past.release,
      keyFile: node.keyFile ?? past.keyFile,
      keyFileAtStart: hasRestarted ? node.keyFile : (past.keyFileAtStart ?? node.keyFile),
      signedHeight: Math.max(node.signedHeight ?? 0, past.signedHeight),
      restartedAt: !isSameRelease ? NO_PAST.restartedAt : mayHaveCrashed ? at : past.restartedAt,
      downAt: node.process === null ? at : past.downAt,
      upAt: node.process === null ? past.upAt : at,
      firstVote: hasRestarted
        ? null
        : (past.firstVote ?? (this.sample.votes.endsWith('.') ? this.sample.height : null)),
      ranUnharmed: said === null ? past.ranUnharmed : isUnharmed && (past.ranUnharmed || node.height !== null),
      hadHaltHeight: past.hadHaltHeight || Boolean(node.haltHeight),
      wasCalledReady:
        past.wasCalledReady ||
        (said?.rollout?.version === this.history.fork?.release && said?.rollout?.readyForFork.includes(name) === true),
    };
  }

  #troubleOf(node: NodeTruth, { release, restartedAt, keyFileAtStart }: Past): Trouble['what'] | null {
    const { at, height, votes } = this.sample;
    if (node.height === null) return 'down';
    if (height - node.height > BEHIND_BLOCKS) return 'behind';
    // On any other release, a restart is the operator's or the agent's.
    const mayCrash = this.history.crashing?.includes(release ?? '');
    if (mayCrash && at - restartedAt < CRASH_MEMORY_SECONDS) return 'crashing';
    const isMissing = missesMany(votes) && !this.troubles.has('chain');
    const shouldSign = [node.keyFile, keyFileAtStart].every((file) => file?.startsWith(this.history.validatorKey));
    return isMissing && shouldSign ? 'missing blocks' : null;
  }
}

function missesMany(votes: string): boolean {
  return votes.replaceAll('.', '').length >= MISSED_BLOCKS;
}

export function instantsOf(history: History): Instant[] {
  const instants: Instant[] = [];
  for (const sample of history.samples) instants.push(new Instant(history, sample, instants.at(-1)));
  return instants;
}
