const BOLD = process.stdout.isTTY && !process.env.NO_COLOR ? ['\x1b[1m', '\x1b[0m'] : ['', ''];

/** Prints the demo's commentary to standard output, with the seconds since the demo started. */
export class Narrator {
  readonly #began = performance.now();

  /** Prints a section heading. */
  scene(title: string): void {
    process.stdout.write(`\n${BOLD[0]}── ${title} ${'─'.repeat(Math.max(2, 96 - title.length))}${BOLD[1]}\n`);
  }

  /** Prints one line. */
  say(text: string): void {
    process.stdout.write(`${this.#clock()}  ${text}\n`);
  }

  /** Prints a command as a user would type it. */
  command(words: readonly string[]): void {
    process.stdout.write(`\n${BOLD[0]}$ hoodctl ${words.map(quoted).join(' ')}${BOLD[1]}\n`);
  }

  #clock(): string {
    return `${((performance.now() - this.#began) / 1000).toFixed(1).padStart(6)} s`;
  }
}

/** Runs a step and returns its result with its duration in seconds, to one decimal. */
export async function timed<Result>(part: () => Promise<Result>): Promise<{ result: Result; seconds: number }> {
  const began = performance.now();
  const result = await part();
  return { result, seconds: Math.round((performance.now() - began) / 100) / 10 };
}

/** Quotes an argument for the shell. */
const quoted = (word: string): string => (/^[\w./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
