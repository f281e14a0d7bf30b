import { code, table } from './markdown.ts';

/** The part of JSON Schema that the file schemas use. */
export interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly format?: string;
  readonly minimum?: number;
  readonly exclusiveMinimum?: number;
  readonly maximum?: number;
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
}

/** One row for each field, nested ones included: `hooks[].name` is in a list item, `artifacts.*.url` in a map value. */
export function schemaTable(schema: Schema): string {
  return table(['Field', 'Type', 'Default', 'Description'], rowsOf(schema, ''));
}

const valuesOf = ({ additionalProperties: values }: Schema) => (typeof values === 'object' ? values : undefined);

function rowsOf(schema: Schema, path: string): string[][] {
  const values = valuesOf(schema);
  if (values) return rowsOf(values, `${path}.*`);
  if (schema.items) return rowsOf(schema.items, `${path}[]`);
  if (schema.anyOf) return schema.anyOf.flatMap((variant) => rowsOf(variant, path));
  return Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
    const full = path === '' ? name : `${path}.${name}`;
    const fallback = schema.required?.includes(name) ? 'required' : defaultOf(field);
    return [[code(full), typeOf(field), fallback, field.description ?? ''], ...rowsOf(field, full)];
  });
}

function defaultOf({ default: value }: Schema): string {
  if (value === undefined) return '';
  return code(typeof value === 'string' ? value : JSON.stringify(value));
}

function typeOf(schema: Schema): string {
  const values = valuesOf(schema);
  if (schema.const !== undefined) return code(schema.const);
  if (schema.enum) return schema.enum.map(code).join(', ');
  if (schema.anyOf) return schema.anyOf.map(typeOf).join(' or ');
  if (schema.items) return `list of ${schema.items.type ?? 'value'}s`;
  if (values) return `map of ${values.type ?? 'value'}s`;
  return [schema.format ?? schema.type, ...boundsOf(schema)].join(', ');
}

function boundsOf({ minimum, exclusiveMinimum, maximum }: Schema): string[] {
  return [
    ...(minimum === undefined ? [] : [`≥ ${minimum}`]),
    ...(exclusiveMinimum === undefined ? [] : [`> ${exclusiveMinimum}`]),
    // Zod gives every integer this maximum.
    ...(maximum === undefined || maximum === Number.MAX_SAFE_INTEGER ? [] : [`≤ ${maximum}`]),
  ];
}
