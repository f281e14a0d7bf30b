import { blocksOf, pages } from './documents.ts';

/** A tutorial as a test follows it: the text of the page, with the lab's names in place of those of its examples. */
export class Tutorial {
  readonly #path: string;
  readonly #text: string;

  constructor(name: string) {
    this.#path = `docs/tutorials/${name}.md`;
    this.#text = pages().find(({ path }) => path === this.#path)?.text ?? '';
  }

  /**
   * The first command of the page's shell blocks that contains `part`, without its comment.
   * @param names what the example says → what the lab has
   * @throws Error if the page has no such command
   */
  command(part: string, names: Record<string, string> = {}): string {
    const lines = this.#blocks('sh').flatMap((text) => text.replace(/\\\n\s*/g, '').split('\n'));
    const commands = lines.map((line) => line.replace(/\s+#.*/, ''));
    return this.#find(commands, part, names);
  }

  /** The arguments of that command, for a test that has no shell. */
  arguments(part: string, names: Record<string, string> = {}): string[] {
    const words = this.command(part, names).match(/"[^"]*"|\S+/g) ?? [];
    return words.slice(1).map((word) => word.replaceAll('"', ''));
  }

  /** The first YAML block that contains `part`. */
  file(part: string, names: Record<string, string> = {}): string {
    return this.#find(this.#blocks('yaml'), part, names);
  }

  #blocks(wanted: string): string[] {
    return blocksOf(this.#text).flatMap(({ language, text }) => (language === wanted ? [text] : []));
  }

  #find(texts: string[], part: string, names: Record<string, string>): string {
    const found = texts.find((text) => text.includes(part));
    if (found === undefined) throw new Error(`${this.#path} no longer shows "${part}"`);
    return Object.entries(names).reduce((text, [example, ours]) => text.replaceAll(example, ours), found);
  }
}
