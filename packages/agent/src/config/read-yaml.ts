import { YamlProblem } from '@hoodcloud/contracts/yaml/yaml-problem';
import { type YamlDocument, YamlSource } from '@hoodcloud/contracts/yaml/yaml-source';
import * as z from 'zod/mini';
import { AgentError } from '../errors/agent-error.ts';

type Path = readonly PropertyKey[];

const EXPECTED: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  int: 'an integer',
  boolean: 'true or false',
  array: 'a list',
  record: 'a map',
};

/**
 * Parses a YAML text and checks it against a schema.
 * @throws AgentError `invalid_config` for the first problem, as `file:line: field: problem`
 */
export function readYaml<Schema extends z.ZodMiniType>(
  file: string,
  content: string | Uint8Array,
  schema: Schema,
): z.output<Schema> {
  const source = new YamlSource(content);
  try {
    return validated(source.onlyDocument(), schema);
  } catch (error) {
    if (!(error instanceof YamlProblem)) throw error;
    throw new AgentError('invalid_config', `${file}:${source.position(error.offset).line}: ${error.message}`);
  }
}

function validated<Schema extends z.ZodMiniType>(document: YamlDocument | null, schema: Schema): z.output<Schema> {
  const offsetOf = (path: Path): number => document?.offsetOf(path) ?? 0;
  const parsed = z.safeParse(schema, document?.valueFor(schema) ?? null, { error: defaultMessage, reportInput: true });
  if (parsed.success) return parsed.data;
  const { issues } = parsed.error;
  // A misspelled field is also a missing one, and the spelling is what has to be fixed.
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? (issues[0] as z.core.$ZodIssue);
  if (issue.code === 'unrecognized_keys') {
    const path = [...issue.path, issue.keys[0] ?? ''];
    throw new YamlProblem(document?.keyOffsetOf(path) ?? 0, at(path, issue.message));
  }
  const { path } = issue;
  const isMissing = issue.code === 'invalid_type' && issue.input === undefined;
  if (isMissing) throw new YamlProblem(offsetOf(path), at(path.slice(0, -1), `the field ${named(path)} is missing`));
  const hasOptions = issue.code === 'invalid_union' && issue.discriminator !== undefined;
  throw new YamlProblem(offsetOf(path), hasOptions ? `${named(path)} ${issue.message}` : at(path, issue.message));
}

/** The message of an issue whose schema gives none. `zod/mini` has no messages of its own. */
function defaultMessage(issue: z.core.$ZodRawIssue): string {
  const fields = Object.keys((issue.inst as Partial<z.ZodMiniObject> | undefined)?.shape ?? {}).join(', ');
  switch (issue.code) {
    case 'unrecognized_keys':
      return `unknown field; valid fields are ${fields}`;
    case 'invalid_type':
      if (issue.expected === 'object') return fields === '' ? 'expected a map' : `expected a map with ${fields}`;
      return `expected ${EXPECTED[issue.expected] ?? issue.expected}`;
    case 'invalid_value':
      return `expected one of ${issue.values.join(', ')}`;
    case 'invalid_union':
      return 'options' in issue && Array.isArray(issue.options)
        ? `must be one of ${issue.options.join(', ')}`
        : 'is not valid';
    case 'too_small':
      return `expected at least ${issue.minimum}${unitOf(issue.origin)}`;
    case 'too_big':
      return `expected at most ${issue.maximum}${unitOf(issue.origin)}`;
    default:
      return 'is not valid';
  }
}

function unitOf(origin: string): string {
  return { array: ' items', string: ' characters' }[origin] ?? '';
}

/** `components[0].runtime.unit` */
function named(path: Path): string {
  const steps = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${String(step)}`));
  return steps.join('').replace(/^\./, '');
}

function at(path: Path, problem: string): string {
  return path.length === 0 ? problem : `${named(path)}: ${problem}`;
}
