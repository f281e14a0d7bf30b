import { createHash } from 'node:crypto';
import type { Command } from '../facts/host-facts.ts';
import { UNKNOWN } from './shell-words.ts';

/** Forty lines of `A=$A$A` would fill any memory. */
const MAX_EXPANDED_CHARACTERS = 4 * 2 ** 20;

const digests = new WeakMap<object, string>();

/** Equal for equal environments of a script, without reading all their variables. */
export function environmentKey(env: Command['env']): string {
  return digests.get(env) ?? JSON.stringify(env);
}

interface Assigned {
  readonly step: number;
  readonly words: readonly string[];
  readonly digest: bigint;
}

/** The variables of a script with their earlier values, so that its commands share them instead of each having a copy. */
export class ScriptVariables {
  readonly #history = new Map<string, Assigned[]>();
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
    const history = this.#history.get(name) ?? [];
    const digest = createHash('sha256')
      .update(`${name}=${words.join(' ')}`)
      .digest()
      .readBigUInt64BE();
    this.#digest ^= digest ^ (history.at(-1)?.digest ?? 0n);
    history.push({ step: ++this.#step, words, digest });
    this.#history.set(name, history);
  }

  /** A read-only view of the present values, which later assignments do not change. */
  environment(): Command['env'] {
    const now = this.#step;
    const read = (name: string | symbol): string | undefined =>
      this.#history
        .get(String(name))
        ?.findLast(({ step }) => step <= now)
        ?.words.join(' ');
    const env = new Proxy(
      {},
      {
        get: (_, name) => read(name),
        has: (_, name) => read(name) !== undefined,
        ownKeys: () => [...this.#history.keys()].filter((name) => read(name) !== undefined),
        getOwnPropertyDescriptor: (_, name) => {
          const value = read(name);
          return value === undefined ? undefined : { value, enumerable: true, configurable: true };
        },
      },
    );
    digests.set(env, String(this.#digest));
    return env;
  }
}
