import { Composer, CST, type Document, isMap, isNode, isScalar, Lexer, LineCounter, Parser } from 'yaml';
import type { $ZodType } from 'zod/v4/core';
import { decodeText, withoutLoneCr } from '../common/decode-text.ts';
import { documentValue } from './document-value.ts';
import { expectedBy } from './expected-kinds.ts';
import { pasteProblem, YAML_LIMITS, YamlProblem } from './yaml-problem.ts';

type Path = readonly PropertyKey[];

/** A YAML file. Every YAML file of ours is read through this class; callers only validate and word the errors. */
export class YamlSource {
  readonly #input: string | Uint8Array;
  readonly #lines = new LineCounter();

  constructor(input: string | Uint8Array) {
    this.#input = input;
    this.#lines.addNewLine(0);
  }

  /**
   * The documents that are not empty. Call it once.
   * @throws YamlProblem when the file is over a limit, or has a syntax error from pasting
   */
  documents(): YamlDocument[] {
    if (this.#input.length > YAML_LIMITS.bytes) {
      throw new YamlProblem(0, `the file is larger than the limit of ${YAML_LIMITS.bytes / 2 ** 20} MiB`);
    }
    const text = typeof this.#input === 'string' ? withoutLoneCr(this.#input) : decodeText(this.#input);
    const tokens = limitedTokens(text, YAML_LIMITS.tokens, this.#lines.addNewLine);
    // Duplicate keys are found later, in linear time; the library compares every pair.
    const parsed = new Composer({ uniqueKeys: false }).compose(tokens, true, text.length);
    const documents = [...parsed].filter((document) => !isEmpty(document));
    const errorsAt = documents.flatMap(({ errors }) => errors.slice(0, 1).map(({ pos }) => pos[0]));
    const cause = errorsAt[0] === undefined ? null : pasteProblem(text, errorsAt[0]);
    if (cause !== null) throw cause;
    return documents.map((document) => new YamlDocument(document));
  }

  /**
   * The file's one document; null when it has none. Call it once.
   * @throws YamlProblem
   */
  onlyDocument(): YamlDocument | null {
    const [first = null, second] = this.documents();
    if (second === undefined) return first;
    throw new YamlProblem(second.offsetOf([]), 'a second document starts here, but this file holds only one');
  }

  /** Line and column, from 1. */
  position(offset: number): { readonly line: number; readonly col: number } {
    return this.#lines.linePos(offset);
  }
}

/**
 * The parser's tokens. The limits apply before the recursive stages of the library see the document.
 * @throws YamlProblem
 */
export function* limitedTokens(text: string, most: number, onNewLine?: (offset: number) => void): Generator<CST.Token> {
  // Counted first, because the parser needs some hundred bytes for each.
  let count = 0;
  for (const _ of new Lexer().lex(text)) {
    if (++count > most) throw new YamlProblem(0, `the file has more than ${most} tokens`);
  }
  const parser = new Parser(onNewLine);
  let previous = '';
  for (const lexeme of new Lexer().lex(text)) {
    yield* parser.next(previous === CST.SCALAR ? lexeme : singleQuoted(lexeme));
    previous = lexeme;
    // The parser's stack also holds the document and the current scalar.
    if (parser.stack.length > YAML_LIMITS.depth + 2) {
      throw new YamlProblem(parser.offset, `is nested more than ${YAML_LIMITS.depth} levels deep`);
    }
  }
  yield* parser.end();
}

/** The library builds a double-quoted string by the character, at 32 bytes each. Without escapes, both mean the same. */
function singleQuoted(lexeme: string): string {
  return /^"[^"'\\\r\n]*"$/.test(lexeme) ? `'${lexeme.slice(1, -1)}'` : lexeme;
}

function isEmpty({ errors, contents }: Document.Parsed): boolean {
  return errors.length === 0 && (contents === null || (isScalar(contents) && contents.source === ''));
}

export class YamlDocument {
  readonly #document: Document.Parsed;

  constructor(document: Document.Parsed) {
    this.#document = document;
  }

  /** Syntax errors, and tags such as `!ENV` whose meaning would be lost. */
  get problems(): YamlProblem[] {
    const { errors, warnings } = this.#document;
    const tags = warnings.filter(({ code }) => code === 'TAG_RESOLVE_FAILED');
    return [
      ...errors.map(({ pos, message }) => new YamlProblem(pos[0], message.split('\n')[0] ?? '')),
      ...tags.map(({ pos, message }) => new YamlProblem(pos[0], `${message}; if it is text, quote it`)),
    ];
  }

  /**
   * The document as input for `schema`, without its defaults and not yet validated.
   * @throws YamlProblem
   */
  valueFor(schema: $ZodType): unknown {
    const [problem] = this.problems;
    if (problem !== undefined) throw problem;
    return documentValue(this.#document.contents, expectedBy(schema));
  }

  /** The position of the deepest part of the path that the document has. */
  offsetOf(path: Path): number {
    const node = this.#document.getIn(path, true);
    if (isNode(node) && node.range) return node.range[0];
    return path.length === 0 ? 0 : this.offsetOf(path.slice(0, -1));
  }

  /** The position of a field's name, which may be on an earlier line than its value. */
  keyOffsetOf(path: Path): number {
    const parent = this.#document.getIn(path.slice(0, -1), true);
    const keys = isMap(parent) ? parent.items.map(({ key }) => key).filter((key) => isScalar(key)) : [];
    return keys.find(({ value }) => String(value) === path.at(-1))?.range?.[0] ?? this.offsetOf(path);
  }
}
