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

/** The YAML reader gives such an `unknown` schema `TypedScalar`s at any depth, and such a string in a union their text. */
export function keepingSpelling<Schema extends $ZodType>(schema: Schema): Schema {
  keepers.add(schema._zod.def);
  return schema;
}

export function keepsSpelling(definition: object): boolean {
  return keepers.has(definition);
}
