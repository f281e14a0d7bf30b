import { blocksOf, pages, proseOf } from './documents.ts';

/** What an example says → what the lab has. */
export type Names = Readonly<Record<string, string>>;

const COMMAND_IN_PROSE = /`((?:hoodctl|hoodcloud|hoodcloud-agent|systemctl|docker|ssh) [^`]+)`/g;

/** A tutorial as a test follows it: the text of the page, with the lab's names in place of those of its examples. */
export class Tutorial {
  readonly #path: string;
  readonly #commands: readonly string[];
  readonly #files: readonly string[];
  readonly #taken = new Set<string>();

  constructor(name: string) {
    this.#path = `docs/tutorials/${name}.md`;
    const text = pages().find(({ path }) => path === this.#path)?.text ?? '';
    const blocks = (wanted: string) => blocksOf(text).flatMap((one) => (one.language === wanted ? [one.text] : []));
    const lines = blocks('sh').flatMap((block) => block.replace(/\\\n\s*/g, '').split('\n'));
    const inProse = [...proseOf(text).matchAll(COMMAND_IN_PROSE)].map(([, command = '']) => command);
    this.#commands = [...lines, ...inProse].map((line) => line.replace(/\s+#.*/, '')).filter(Boolean);
    this.#files = blocks('yaml');
  }

  /**
   * The command that is `part`, or else the first that contains it, without its comment.
   * @throws Error if the page has no such command
   */
  command(part: string, names: Names = {}): string {
    return this.#take(this.#commands, part, names);
  }

  /** The arguments of that command, for a test that has no shell. */
  arguments(part: string, names: Names = {}): string[] {
    const words = this.command(part, names).match(/"[^"]*"|\S+/g) ?? [];
    return words.slice(1).map((word) => word.replaceAll('"', ''));
  }

  /** The first YAML block that contains `part`. */
  file(part: string, names: Names = {}): string {
    return this.#take(this.#files, part, names);
  }

  /** The commands and files that the test has not asked for. A sentence may name only the start of a command. */
  skipped(): string[] {
    const steps = new Set([...this.#commands, ...this.#files]);
    return [...steps].filter((step) => ![...this.#taken].some((taken) => `${taken} `.startsWith(`${step} `)));
  }

  #take(texts: readonly string[], part: string, names: Names): string {
    const found = texts.includes(part) ? part : texts.find((text) => text.includes(part));
    if (found === undefined) throw new Error(`${this.#path} no longer shows "${part}"`);
    this.#taken.add(found);
    return Object.entries(names).reduce((text, [example, ours]) => text.replaceAll(example, ours), found);
  }
}
