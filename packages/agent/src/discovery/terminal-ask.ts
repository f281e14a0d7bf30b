import { closeSync, openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { ReadStream } from 'node:tty';
import { isRefusal, safeLine } from './discovery-text.ts';
import type { Question } from './rules/findings.ts';

/**
 * Asks on the controlling terminal, because standard input is the script itself under `curl | sh`.
 * @returns undefined if nobody is there to answer
 */
export function terminalAsk(): ((question: Question) => Promise<string>) | undefined {
  if (!process.stderr.isTTY) return undefined;
  try {
    closeSync(openSync('/dev/tty', 'r'));
  } catch {
    return undefined;
  }
  return async (question) => {
    const { text, choices, suggestion } = question;
    process.stderr.write(`\n${safeLine(text)}\n`);
    if (isRefusal(question)) return /^y(es)?$/i.test((await readLine('Continue without it? [y/N] ')) ?? '') ? 'no' : '';
    const options = `${choices ? `(${choices.join(', ')}) ` : ''}${suggestion ? `[${suggestion}] ` : ''}`;
    const line = await readLine(`${safeLine(options)}> `);
    return line === null ? '' : line || (suggestion ?? '');
  };
}

/** Null at the end of input. */
async function readLine(prompt: string): Promise<string | null> {
  const input = new ReadStream(openSync('/dev/tty', 'r'));
  process.stderr.write(prompt);
  try {
    for await (const line of createInterface({ input })) return line.trim();
    return null;
  } finally {
    input.destroy();
  }
}
