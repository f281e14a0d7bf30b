import type { $ZodType, $ZodTypes } from 'zod/v4/core';

/** The schemas that may apply to one position of a document: several where there is a union. */
export type Expected = readonly $ZodTypes['_zod']['def'][];

/** The schemas that read the input of `schema`, without wrappers such as `optional`. */
export function expectedBy(schema: $ZodType): Expected {
  const { def } = (schema as $ZodTypes)._zod;
  if ('innerType' in def) return expectedBy(def.innerType);
  if (def.type === 'union') return def.options.flatMap(expectedBy);
  if (def.type === 'pipe') return expectedBy(def.in._zod.def.type === 'transform' ? def.out : def.in);
  return [def];
}

/** What is expected of the field `key` of a map. */
export function expectedAt(parent: Expected, key: string): Expected {
  return parent.flatMap((def) => {
    if (def.type === 'unknown') return [def];
    if (def.type === 'record') return expectedBy(def.valueType);
    const field = def.type === 'object' && Object.hasOwn(def.shape, key) ? def.shape[key] : undefined;
    return field === undefined ? [] : expectedBy(field);
  });
}

/** The alternatives of a union that a map's own fields, such as its `kind`, do not rule out. */
export function narrowed(expected: Expected, fieldValue: (key: string) => unknown): Expected {
  if (expected.length < 2) return expected;
  const isRuledOut = ([key, field]: [string, $ZodType]): boolean => {
    const { def } = (field as $ZodTypes)._zod;
    if (def.type !== 'literal') return false;
    const given = fieldValue(key);
    return typeof given === 'string' && !def.values.includes(given);
  };
  return expected.filter((def) => def.type !== 'object' || !Object.entries(def.shape).some(isRuledOut));
}

/** What is expected of the items of a list. */
export function expectedOfItems(parent: Expected): Expected {
  return parent.flatMap((def) =>
    def.type === 'array' ? expectedBy(def.element) : def.type === 'unknown' ? [def] : [],
  );
}

export function expectsMap(expected: Expected): boolean {
  return expected.some(({ type }) => type === 'object' || type === 'record');
}

/** The alternatives that a scalar can match. */
export function expectedOfScalar(expected: Expected): Expected {
  return expected.filter(({ type }) => type !== 'array' && type !== 'object' && type !== 'record');
}

export function expectsOnly(expected: Expected, type: 'string' | 'number' | 'boolean'): boolean {
  return expected.length > 0 && expected.every((def) => def.type === type);
}
