/**
 * Building blocks of agent.yaml's schema. The agent uses `zod/mini` only: the full API cannot be tree-shaken, and adds
 * 7 MB to the memory of every agent.
 */
import * as z from 'zod/mini';

/** Attaches the text that the reference page shows. */
export function described<Schema extends z.ZodMiniType>(schema: Schema, description: string): Schema {
  return schema.check(z.describe(description));
}

/** A field that may be absent, and then has this value. An explicit `null` in the file is still an error. */
export function orDefault<Value>(schema: z.ZodMiniType<Value>, value: null): z.ZodMiniType<Value | null>;
export function orDefault<Value>(schema: z.ZodMiniType<Value>, value: NoInfer<Value>): z.ZodMiniType<Value>;
export function orDefault(schema: z.ZodMiniType, value: unknown): z.ZodMiniType {
  return z._default(schema, value);
}

export const text = z.string().check(z.minLength(1, { error: 'expected a string', abort: true }));

/** A string that matches `pattern`; `what` describes it in the error message. */
export function matching(pattern: RegExp, what: string): z.ZodMiniString<string> {
  return text.check(z.regex(pattern, { error: ({ input }) => `expected ${what}, not "${input}"` }));
}

export const absolutePath = matching(/^\/(?!.*\/\.\.?(\/|$)).*[^/]\/*$/, 'an absolute path without "." and ".."').check(
  z.overwrite((path) => path.replace(/\/+$/, '')),
  z.meta({ format: 'path' }),
);

/** An integer from `least` to `most`. */
export function integer(least: number, most: number): z.ZodMiniNumberFormat {
  const error = `expected an integer from ${least} to ${most}`;
  return z.int({ error }).check(z.gte(least, { error }), z.lte(most, { error }));
}

/** What a rule found wrong. `path` leads from the checked value to the field. */
export type Problem =
  { readonly path?: readonly PropertyKey[]; readonly message: string } | { readonly missing: string };

/** A check that needs code. It runs only on a value that has no other problem. */
export function rule<Value>(problemOf: (value: Value) => Problem | null): z.core.$ZodCheck<Value> {
  return z.check<Value>(({ value, issues }) => {
    const problem = issues.length === 0 ? problemOf(value) : null;
    if (problem === null) return;
    if ('missing' in problem) {
      issues.push({ code: 'invalid_type', expected: 'nonoptional', input: undefined, path: [problem.missing] });
    } else issues.push({ code: 'custom', input: value, message: problem.message, path: [...(problem.path ?? [])] });
  });
}
