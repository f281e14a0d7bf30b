import { createInterface } from 'node:readline';
import { printable } from '@hoodcloud/domain/text/printable';
import { UsageError } from '../core/cli-error.ts';
import type { CommandIo } from './command-io.ts';

/** Whether a person is there to answer. */
export function canAsk({ context, format }: CommandIo): boolean {
  return Boolean(context.terminal) && format === 'table';
}

/** The next line that the operator types; null at the end of the input, or if there is nobody to ask. */
export async function ask({ context, format }: CommandIo, question: string): Promise<string | null> {
  const { terminal, interrupted } = context;
  if (!terminal || format !== 'table' || terminal.stdin.readableEnded) return null;
  interrupted.throwIfAborted();
  // The terminal stays in line mode, where Ctrl-C is a signal like anywhere else in the program.
  const lines = createInterface({ input: terminal.stdin, terminal: false, signal: interrupted });
  const answer = new Promise<string | null>((resolve) => {
    lines.once('line', resolve).once('close', () => resolve(null));
  });
  context.err.write(`${printable(question)} `);
  const line = await answer;
  lines.close();
  interrupted.throwIfAborted();
  return line?.trim() ?? null;
}

/** The first line of standard input; empty if that is a terminal. */
export async function pipedLine(): Promise<string> {
  if (process.stdin.isTTY) return '';
  let text = '';
  for await (const chunk of process.stdin) text += String(chunk);
  return text.split('\n')[0]?.trim() ?? '';
}

/** True only for an explicit yes. */
export async function confirm(io: CommandIo, question: string): Promise<boolean> {
  return /^y(es)?$/i.test((await ask(io, `${question} [y/N]`)) ?? '');
}

/**
 * The only choice, or the one that the operator picks by number or name.
 * @throws UsageError that names `flag` if there is no answer
 */
export async function choose(io: CommandIo, what: string, choices: readonly string[], flag: string): Promise<string> {
  const numbered = choices.map((choice, index) => `  ${index + 1}. ${choice}\n`).join('');
  for (;;) {
    const answer = choices.length === 1 ? '1' : await ask(io, `${what}\n${numbered}Which one?`);
    if (!answer) throw new UsageError(`${what} ${choices.join(', ')}.`, { next: `choose one with ${flag}` });
    const chosen = choices.find((choice) => choice === answer) ?? choices[Number(answer) - 1];
    if (chosen !== undefined) return chosen;
  }
}
