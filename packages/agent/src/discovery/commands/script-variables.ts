import { hash } from 'node:crypto';
import type { Command } from '../facts/host-facts.ts';
import { UNKNOWN } from './shell-words.ts';

/** Forty lines of `A=$A$A` would fill any memory. */
const MAX_EXPANDED_CHARACTERS = 4 * 2 ** 20;

const digests = new WeakMap<object, string>();

/** Equal for equal environments of a script, without reading all their variables. */
export function environmentKey(env: Command['env']): string {
  return digests.get(env) ?? JSON.stringify(env);
}

interface Moment {
  readonly step: number;
}

interface Assigned extends Moment {
  readonly words: readonly string[];
  readonly digest: bigint;
}

/** The variables of a script with their earlier values, so that its commands share them instead of each having a copy. */
export class ScriptVariables {
  readonly #history = new Map<string, Assigned[]>();
  readonly #view: ProxyHandler<Moment> = {
    get: (moment, name) => this.#valueAt(moment, name),
    has: (moment, name) => this.#valueAt(moment, name) !== undefined,
    ownKeys: (moment) => [...this.#history.keys()].filter((name) => this.#valueAt(moment, name) !== undefined),
    getOwnPropertyDescriptor: (moment, name) => {
      const value = this.#valueAt(moment, name);
      return value === undefined ? undefined : { value, enumerable: true, configurable: true };
    },
  };
  #step = 0;
  #digest = 0n;
  #expanded = 0;

  /** Past the limit, every variable is unknown. */
  get(name: string): readonly string[] | undefined {
    if (this.#expanded > MAX_EXPANDED_CHARACTERS) return [UNKNOWN];
    const words = this.#history.get(name)?.at(-1)?.words;
    for (const word of words ?? []) this.#expanded += word.length + 1;
    return words;
  }

  set(name: string, words: readonly string[]): void {
    const history = this.#history.get(name);
    const digest = hash('sha256', `${name}=${words.join(' ')}`, 'buffer').readBigUInt64BE();
    this.#digest ^= digest ^ (history?.at(-1)?.digest ?? 0n);
    const assigned = { step: ++this.#step, words, digest };
    if (history === undefined) this.#history.set(name, [assigned]);
    else history.push(assigned);
  }

  /** A read-only view of the present values, which later assignments do not change. */
  environment(): Command['env'] {
    const env = new Proxy({ step: this.#step }, this.#view) as object as Command['env'];
    digests.set(env, String(this.#digest));
    return env;
  }

  #valueAt({ step }: Moment, name: string | symbol): string | undefined {
    return this.#history
      .get(String(name))
      ?.findLast((assigned) => assigned.step <= step)
      ?.words.join(' ');
  }
}
