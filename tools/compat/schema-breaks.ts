import { isDeepStrictEqual } from 'node:util';
import { compareEntries, lostValues, removed } from './differences.ts';
import { patternCounterexample } from './pattern-counterexample.ts';

const LOWER_BOUNDS = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems', 'minProperties'] as const;
const UPPER_BOUNDS = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems', 'maxProperties'] as const;
/** Constraints that are not analysed: in an input, adding or changing one counts as a break. */
const OPAQUE = ['format', 'not', 'allOf', 'if', 'multipleOf', 'uniqueItems', 'prefixItems'] as const;

type Bounds = Partial<Record<(typeof LOWER_BOUNDS | typeof UPPER_BOUNDS)[number], number>>;

/** JSON Schema, as far as zod writes it. */
export interface Schema extends Bounds, Partial<Record<(typeof OPAQUE)[number], unknown>> {
  $ref?: string;
  type?: string | string[];
  anyOf?: Schema[];
  oneOf?: Schema[];
  enum?: unknown[];
  const?: unknown;
  default?: unknown;
  pattern?: string;
  properties?: Record<string, Schema>;
  required?: string[];
  additionalProperties?: Schema | boolean;
  propertyNames?: Schema;
  items?: Schema;
}

export interface Comparison {
  /**
   * `input`: users write it, so everything that was valid must stay valid and keep its defaults.
   * `output`: users read it, so fields must stay with their types; new fields and enum values are additions.
   */
  readonly direction: 'input' | 'output';
  /** The documents in which `$ref`s are resolved. */
  readonly before: object;
  readonly after: object;
}

/** Follows a local `$ref`. */
export function resolve<T extends { $ref?: string }>(node: T, document: object): T {
  const { $ref, ...own } = node;
  if ($ref === undefined) return node;
  let target: unknown = document;
  for (const key of $ref.split('/').slice(1)) target = (target as Record<string, unknown> | undefined)?.[key];
  if (target === undefined) throw new Error(`${$ref} does not resolve`);
  return { ...resolve(target as T, document), ...own };
}

/** One line for each change from `before` to `after` that breaks a user of `before`. */
export function schemaBreaks(before: Schema, after: Schema, name: string, how: Comparison): string[] {
  return compare(before, after, name, { ...how, open: [] });
}

interface Walk extends Comparison {
  /** The references being compared, so that a recursive schema ends. */
  readonly open: readonly string[];
}

function compare(before: Schema, after: Schema, name: string, outer: Walk): string[] {
  if (before.$ref !== undefined && outer.open.includes(before.$ref)) return [];
  const walk = before.$ref === undefined ? outer : { ...outer, open: [...outer.open, before.$ref] };
  const [old, current] = [resolve(before, walk.before), resolve(after, walk.after)];
  const [oldVariants, newVariants] = [variantsOf(old, walk.before), variantsOf(current, walk.after)];
  if (walk.direction === 'output') return outputBreaks(oldVariants, newVariants, name, walk);
  const breaks = oldVariants.flatMap((variant) => {
    const candidates = newVariants.filter((candidate) => includesType(candidate, variant));
    return closestMatch(variant, candidates, name, walk) ?? [`${name} no longer accepts ${typeName(variant)}`];
  });
  return old.default === undefined
    ? breaks
    : [...breaks, ...lostValues(old.default, current.default, `${name}: default`)];
}

function outputBreaks(before: Schema[], after: Schema[], name: string, walk: Walk): string[] {
  const unexpected = after.filter((variant) => !before.some((old) => includesType(old, variant)));
  if (unexpected.length > 0) return [`${name} may now be ${unexpected.map(typeName).join(' or ')}`];
  return before
    .filter(({ type }) => type !== 'null')
    .flatMap((variant) => {
      const candidates = after.filter((candidate) => includesType(variant, candidate));
      return closestMatch(variant, candidates, name, walk) ?? [`${name} is no longer ${typeName(variant)}`];
    });
}

/** The alternatives of a union, each with one type at most. */
function variantsOf(schema: Schema, document: object): Schema[] {
  const { anyOf, oneOf, ...common } = resolve(schema, document);
  const union = anyOf ?? oneOf;
  if (union) return union.flatMap((member) => variantsOf({ ...common, ...resolve(member, document) }, document));
  return Array.isArray(common.type) ? common.type.map((type) => ({ ...common, type })) : [common];
}

function includesType(wide: Schema, narrow: Schema): boolean {
  return wide.type === undefined || wide.type === narrow.type || (wide.type === 'number' && narrow.type === 'integer');
}

const typeName = ({ type }: Schema): string => String(type ?? 'any value');

/** The breaks against the candidate that has the fewest; undefined without candidates. */
function closestMatch(before: Schema, candidates: Schema[], name: string, walk: Walk): string[] | undefined {
  return candidates
    .map((after) => [
      ...enumBreaks(before, after, name, walk),
      ...memberBreaks(before, after, name, walk),
      ...(walk.direction === 'input' ? narrowings(before, after, name, walk) : weakenings(before, after, name)),
    ])
    .sort((a, b) => a.length - b.length)[0];
}

function enumBreaks(before: Schema, after: Schema, name: string, { direction }: Walk): string[] {
  const [old, current] = [before, after].map((it) => it.enum ?? (it.const === undefined ? undefined : [it.const]));
  if (old && current) return removed(old, current, (value) => `${name}: value ${JSON.stringify(value)}`);
  return current && direction === 'input' ? [`${name} now accepts only ${current.join(', ')}`] : [];
}

function memberBreaks(before: Schema, after: Schema, name: string, walk: Walk): string[] {
  const nested = (old: Schema | boolean | undefined, current: Schema | boolean | undefined, path: string) =>
    typeof old === 'object' && typeof current === 'object' ? compare(old, current, path, walk) : [];
  return [
    ...compareEntries(before.properties, after.properties, (key) => `${name}.${key}`, nested),
    ...(before.items || after.items ? nested(before.items ?? {}, after.items ?? {}, `${name}[]`) : []),
    ...nested(before.additionalProperties, after.additionalProperties, `${name}.*`),
  ];
}

/** What an input no longer accepts. */
function narrowings(before: Schema, after: Schema, name: string, walk: Walk): string[] {
  const tightened = [
    ...LOWER_BOUNDS.filter((key) => (after[key] ?? -Infinity) > (before[key] ?? -Infinity)),
    ...UPPER_BOUNDS.filter((key) => (after[key] ?? Infinity) < (before[key] ?? Infinity)),
    ...OPAQUE.filter((key) => after[key] !== undefined && !isDeepStrictEqual(before[key], after[key])),
  ];
  const breaks = [
    ...tightened.map((key) => `${name}: ${key} was tightened to ${JSON.stringify(after[key])}`),
    ...(after.required ?? [])
      .filter((key) => !before.required?.includes(key))
      .map((key) => `${name}.${key} is now required`),
  ];
  if (after.additionalProperties === false && before.additionalProperties !== false)
    breaks.push(`${name} no longer accepts other keys`);
  if (after.propertyNames)
    breaks.push(...compare(before.propertyNames ?? { type: 'string' }, after.propertyNames, `${name} keys`, walk));
  const rejected = rejectedText(before, after);
  return rejected === undefined ? breaks : [...breaks, `${name} no longer accepts ${JSON.stringify(rejected)}`];
}

function rejectedText(before: Schema, { pattern }: Schema): unknown {
  if (pattern === undefined) return undefined;
  if (before.enum) return before.enum.find((value) => !new RegExp(pattern).test(String(value)));
  return patternCounterexample(before.pattern ?? `^.{${before.minLength ?? 0},}$`, pattern, before.maxLength);
}

/** What an output no longer promises. */
function weakenings(before: Schema, after: Schema, name: string): string[] {
  const optional = (before.required ?? []).filter((key) => after.properties?.[key] && !after.required?.includes(key));
  return [
    ...optional.map((key) => `${name}.${key} may now be absent`),
    ...(before.format === undefined ? [] : lostValues(before.format, after.format, `${name}: format`)),
  ];
}
