import type { z } from 'zod';
import { YamlProblem } from '../yaml/yaml-problem.ts';
import { type YamlDocument, YamlSource } from '../yaml/yaml-source.ts';

/** More problems than this are of no use to a reader, and locating each takes a search. */
const MAX_PROBLEMS = 50;

/** A config file is invalid. Each problem gives the file, line and column. */
export class FileFormatError extends Error {
  readonly code = 'file_format';
  readonly problems: readonly string[];

  constructor(problems: readonly string[]) {
    super(problems.join('\n'));
    this.name = 'FileFormatError';
    this.problems = problems;
  }
}

/**
 * Parses YAML and checks it against a schema.
 * @param file name for messages
 * @throws FileFormatError with all problems, each as `file:line:column: what`
 */
export function parseYamlFile<Schema extends z.ZodType>(
  file: string,
  content: string | Uint8Array,
  schema: Schema,
): z.infer<Schema> {
  return new YamlFile(file, content).only(schema).value;
}

/** Like `parseYamlFile`, but returns the fields as given, so that a server can apply its own defaults. */
export function parseYamlInput<Schema extends z.ZodType>(
  file: string,
  content: string | Uint8Array,
  schema: Schema,
): z.input<Schema> {
  return new YamlFile(file, content).only(schema).input;
}

/** One document of a multi-document file. */
export interface YamlPart<Value> {
  readonly value: Value;
  /** `file:line`. */
  readonly at: string;
}

/**
 * Like `parseYamlFile`, for a multi-document file. Empty documents are skipped.
 * @throws FileFormatError with the problems of all documents
 */
export function parseYamlDocuments<Schema extends z.ZodType>(
  file: string,
  content: string | Uint8Array,
  schema: Schema,
): YamlPart<z.infer<Schema>>[] {
  return new YamlFile(file, content).all(schema);
}

interface Checked<Schema extends z.ZodType> {
  readonly input: z.input<Schema>;
  readonly value: z.infer<Schema>;
}

class YamlFile {
  readonly #name: string;
  readonly #source: YamlSource;

  constructor(name: string, content: string | Uint8Array) {
    this.#name = name;
    this.#source = new YamlSource(content);
  }

  only<Schema extends z.ZodType>(schema: Schema): Checked<Schema> {
    const document = this.#located(() => this.#source.onlyDocument());
    if (document !== null) return this.#checked(document, schema);
    // Where everything is optional, a schema may accept a file of nothing but comments.
    const nothing = schema.safeParse(null);
    if (nothing.success) return { input: null as z.input<Schema>, value: nothing.data };
    throw this.#error([new YamlProblem(0, 'the file is empty')]);
  }

  all<Schema extends z.ZodType>(schema: Schema): YamlPart<z.infer<Schema>>[] {
    const problems: string[] = [];
    const parts: YamlPart<z.infer<Schema>>[] = [];
    for (const document of this.#located(() => this.#source.documents())) {
      try {
        const { line } = this.#source.position(document.offsetOf([]));
        parts.push({ value: this.#checked(document, schema).value, at: `${this.#name}:${line}` });
      } catch (error) {
        if (!(error instanceof FileFormatError)) throw error;
        problems.push(...error.problems);
      }
    }
    if (problems.length > 0) throw new FileFormatError(problems);
    return parts;
  }

  #checked<Schema extends z.ZodType>(document: YamlDocument, schema: Schema): Checked<Schema> {
    const { problems } = document;
    if (problems.length > 0) throw this.#error(problems);
    const input = this.#located(() => document.valueFor(schema)) as z.input<Schema>;
    const parsed = schema.safeParse(input, { reportInput: true });
    if (parsed.success) return { input, value: parsed.data };
    throw this.#error(parsed.error.issues.slice(0, MAX_PROBLEMS).flatMap((issue) => problemsOf(document, issue)));
  }

  #located<Value>(read: () => Value): Value {
    try {
      return read();
    } catch (error) {
      throw error instanceof YamlProblem ? this.#error([error]) : error;
    }
  }

  #error(problems: readonly YamlProblem[]): FileFormatError {
    return new FileFormatError(
      problems.slice(0, MAX_PROBLEMS).map(({ offset, message }) => {
        const { line, col } = this.#source.position(offset);
        return `${this.#name}:${line}:${col}: ${message}`;
      }),
    );
  }
}

function problemsOf(document: YamlDocument, issue: z.core.$ZodIssue): YamlProblem[] {
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.slice(0, MAX_PROBLEMS).map((key) => {
      const path = [...issue.path, key];
      return new YamlProblem(document.keyOffsetOf(path), `unknown field "${path.join('.')}"`);
    });
  }
  const field = issue.path.length > 0 ? `"${issue.path.join('.')}": ` : '';
  const isMissing = issue.code === 'invalid_type' && issue.input === undefined;
  return [new YamlProblem(document.offsetOf(issue.path), `${field}${isMissing ? 'is missing' : issue.message}`)];
}
