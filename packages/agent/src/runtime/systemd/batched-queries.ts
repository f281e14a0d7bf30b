import type { Called } from '../../host/run-command.ts';

/** Queries units and returns their descriptions in the order of the names, separated by empty lines. */
type AskAbout = (units: readonly string[]) => Promise<Called>;

interface Round {
  readonly units: Set<string>;
  readonly answers: Promise<ReadonlyMap<string, Called>>;
}

/**
 * Batches the queries made in one turn of the event loop, such as those of a heartbeat, into one call, because spawning
 * `systemctl` is most of the cost. Nothing is cached: the call starts after all of its queries were made, so each
 * result is as fresh as that of a separate call.
 */
export class BatchedQueries {
  readonly #ask: AskAbout;
  #round: Round | null = null;

  constructor(ask: AskAbout) {
    this.#ask = ask;
  }

  /** Resolves or rejects as a call for this unit alone would. */
  async of(unit: string): Promise<Called> {
    this.#round ??= this.#open();
    const { units, answers } = this.#round;
    units.add(unit);
    return (await answers).get(unit) ?? this.#ask([unit]);
  }

  #open(): Round {
    const units = new Set<string>();
    const answers = Promise.resolve().then(() => {
      this.#round = null; // later queries go into the next call
      return this.#together([...units]);
    });
    return { units, answers };
  }

  /** The result omits units that must be queried separately. */
  async #together(units: readonly string[]): Promise<ReadonlyMap<string, Called>> {
    const [first = '', ...others] = units;
    const called = await this.#ask(units);
    if (others.length === 0) return new Map([[first, called]]);
    const parts = called.stdout.split('\n\n').filter((part) => part.trim() !== '');
    // An invalid name must not fail the other queries, and a name that matches several units would shift the results.
    if (called.code !== 0 || parts.length !== units.length) return new Map();
    return new Map(parts.map((stdout, index) => [units[index] ?? '', { ...called, stdout }]));
  }
}
