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
export function orDefault<Schema extends z.ZodMiniType, const Value extends z.output<Schema> | null>(
  schema: Schema,
  value: Value,
): z.ZodMiniType<z.output<Schema> | (Value extends null ? null : never)> {
  return z._default(schema, value as never) as never;
}

export const text = z.string().check(z.minLength(1, { error: 'expected a string', abort: true }));

/** A string that matches `pattern`; `what` describes it in the error message. */
export function matching(pattern: RegExp, what: string): z.ZodMiniString<string> {
  return text.check(z.regex(pattern, { error: ({ input }) => `expected ${what}, not "${input}"` }));
}

export const absolutePath = matching(/^\/(?!.*\/\.\.?(\/|$)).*[^/]$/, 'an absolute path without "." and ".."').check(
  z.meta({ format: 'path' }),
);

/** An integer from `least` to `most`. */
export function integer(least: number, most: number): z.ZodMiniNumberFormat {
  const error = `expected an integer from ${least} to ${most}`;
  return z.int({ error }).check(z.gte(least, { error }), z.lte(most, { error }));
}
