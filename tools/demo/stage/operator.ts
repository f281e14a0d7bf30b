import { runCli } from '@hoodcloud/cli/app/run-cli';
import type { Narrator } from './narrator.ts';

/** A hoodctl command exited with an unexpected code. */
export class OperatorFailed extends Error {
  readonly code = 'operator_failed';
}

/** Plays the operator: every request of the demo goes through hoodctl. */
export class Operator {
  readonly #env: Record<string, string>;
  readonly #narrator: Narrator;
  readonly #interrupted: AbortSignal;

  constructor(to: { url: string; apiKey: string }, narrator: Narrator, interrupted: AbortSignal) {
    this.#env = { HOODCLOUD_URL: to.url, HOODCLOUD_API_KEY: to.apiKey };
    this.#narrator = narrator;
    this.#interrupted = interrupted;
  }

  /**
   * Prints a command and runs it with its output on the terminal.
   * @param expected the allowed exit codes
   * @throws OperatorFailed for any other
   */
  async types(words: readonly string[], expected: readonly number[] = [0]): Promise<number> {
    this.#narrator.command(words);
    const code = await this.#run(words, process.stdout);
    if (!expected.includes(code)) throw new OperatorFailed(`hoodctl ${words.join(' ')} exited with ${code}`);
    return code;
  }

  /** Runs a command without printing it and returns its JSON output. @throws OperatorFailed */
  async asks<Answer>(words: readonly string[]): Promise<Answer> {
    let text = '';
    const code = await this.#run([...words, '--output', 'json'], { write: (chunk) => (text += chunk) });
    // Exit codes 3 (needs an operator) and 1 (the rollout failed) still print a result.
    if (text === '') throw new OperatorFailed(`hoodctl ${words.join(' ')} exited with ${code} and printed nothing`);
    return JSON.parse(text) as Answer;
  }

  #run(words: readonly string[], out: { write(text: string): unknown }): Promise<number> {
    return runCli(words, {
      env: this.#env,
      out,
      err: process.stderr,
      fetch,
      now: () => new Date(),
      interrupted: this.#interrupted,
    });
  }
}
