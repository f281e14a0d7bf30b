import { oneLineIn, printable } from '@hoodcloud/domain/text/printable';
import type { Command } from 'commander';
import { ApiClient } from '../api/api-client.ts';
import type { CliContext, Terminal } from '../core/cli-context.ts';
import { EXIT, type ExitCode } from '../core/exit-code.ts';
import { localTimes } from '../output/local-time.ts';
import { type OutputFormat, renderJson, renderOutput } from '../output/output.ts';
import { resolveConnection } from '../session/connection.ts';

/** Options that every command has. */
export interface GlobalOptions {
  readonly url?: string;
  readonly apiKey?: string;
  readonly output: OutputFormat;
  readonly plain?: boolean;
}

/** A command's access to the API and to its output. */
export class CommandIo {
  readonly context: CliContext;
  readonly #options: GlobalOptions;
  #api: ApiClient | undefined;

  constructor(context: CliContext, options: GlobalOptions) {
    this.context = context;
    this.#options = options;
  }

  /** For a step inside a command whose JSON or YAML output is a single value. */
  withoutReports(): CommandIo {
    if (this.format === 'table') return this;
    return new CommandIo({ ...this.context, out: { write: () => undefined } }, this.#options);
  }

  get format(): OutputFormat {
    return this.#options.output;
  }

  /** The terminal for a full-screen view; null if line output was requested or there is no terminal. */
  get terminal(): Terminal | null {
    return this.#options.plain === true || this.format !== 'table' ? null : (this.context.terminal ?? null);
  }

  /** @throws UsageError if no URL or API key is configured */
  get api(): ApiClient {
    this.#api ??= new ApiClient(resolveConnection(this.#options, this.context.env), this.context);
    return this.#api;
  }

  /**
   * Prints the result: the API's value as JSON or YAML, or else `text` with its timestamps as local times. `text` gets
   * each string on one line, so that a host's message cannot pass for a line of ours.
   */
  answer<Value>(value: Value, text: (value: Value) => string): void {
    this.answerVerbatim(value, (shown) => this.localTimes(text(oneLineIn(shown))));
  }

  /** Like `answer`, for text whose timestamps must not be rewritten: files and logs. */
  answerVerbatim<Value>(value: Value, text: (value: Value) => string): void {
    this.context.out.write(renderOutput(this.#options.output, value, (shown) => printable(text(shown))));
  }

  /** Writes text output with its timestamps as local times. */
  print(text: string): void {
    this.context.out.write(this.localTimes(printable(text)));
  }

  localTimes(text: string): string {
    return localTimes(text, this.context.timeZone);
  }

  /** Prints one item of a stream as a JSON line or a YAML document. Prints nothing in table format. */
  report(value: unknown): void {
    if (this.format === 'json') this.context.out.write(renderJson(value));
    if (this.format === 'yaml') this.context.out.write(`---\n${renderOutput('yaml', value, () => '')}`);
  }

  /** Prints a hint to stderr, so that it never mixes with the result. Omitted for JSON and YAML. */
  remark(text: string): void {
    if (this.#options.output === 'table') this.context.err.write(`${printable(text)}\n`);
  }
}

/** A command handler. It gets the arguments and all options; returning nothing means success. */
export type Work<Options> = (
  io: CommandIo,
  args: readonly string[],
  options: Options & GlobalOptions,
) => Promise<ExitCode | undefined> | Promise<void>;

/** Wraps a handler as a commander action and passes its exit code to the caller of the program. */
export type Act = <Options>(work: Work<Options>) => (...given: unknown[]) => Promise<void>;

/** @param ended gets the exit code of the command that ran */
export function actIn(context: CliContext, ended: (code: ExitCode) => void): Act {
  return (work) =>
    async (...given) => {
      const command = given.at(-1) as Command;
      const options = command.optsWithGlobals();
      const args = command.processedArgs.flat().filter((arg): arg is string => typeof arg === 'string');
      ended((await work(new CommandIo(context, options as GlobalOptions), args, options as never)) ?? EXIT.done);
    };
}
