import { createInterface } from 'node:readline/promises';
import { oneLine, printable } from '@hoodcloud/domain/text/printable';

/** The input and output of a local command. */
export interface Terminal {
  /** Prints the result. */
  readonly out: (text: string) => void;
  /** Prints progress. */
  readonly note: (text: string) => void;
  /** Prompts the operator; null if there is no terminal. */
  readonly ask: (question: string) => Promise<string | null>;
}

/** The terminal of this process. */
export const processTerminal: Terminal = {
  out: (text) => console.log(printable(text)),
  note: (text) => console.error(oneLine(text)),
  ask: async (question) => {
    if (!process.stdin.isTTY) return null;
    const lines = createInterface({ input: process.stdin, output: process.stderr });
    try {
      return await lines.question(printable(question));
    } finally {
      lines.close();
    }
  },
};
