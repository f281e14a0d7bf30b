import type { $ZodType } from 'zod/v4/core';

/** A number or a boolean that JavaScript would spell differently than its author, such as `1.10`, `0x1f` or `True`. */
export class TypedScalar {
  readonly value: number | boolean;
  readonly source: string;

  constructor(value: number | boolean, source: string) {
    this.value = value;
    this.source = source;
  }
}

const keepers = new WeakSet<object>();

/** Makes the YAML reader give `TypedScalar`s to an `unknown` schema, at any depth. */
export function keepingSpelling<Schema extends $ZodType>(schema: Schema): Schema {
  keepers.add(schema._zod.def);
  return schema;
}

export function keepsSpelling(definition: object): boolean {
  return keepers.has(definition);
}
