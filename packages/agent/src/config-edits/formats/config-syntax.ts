import type { ConfigFormat, KeyPath } from '@hoodcloud/domain/config/config-key';

/** A value that JavaScript cannot hold exactly, such as `0xff`, `1.0` or a date. It is written back as it was read. */
export class Verbatim {
  readonly source: string;

  constructor(source: string) {
    this.source = source;
  }
}

export type ConfigValue = string | number | boolean | null | Verbatim | readonly ConfigValue[] | ConfigMap;
export interface ConfigMap {
  readonly [name: string]: ConfigValue;
}

export interface KeyEdit {
  readonly path: KeyPath;
  /** Undefined removes the key. */
  readonly value: ConfigValue | undefined;
  /** The value with a string in place of each scalar that the manifest spells in its own way, such as `1.10`. */
  readonly typed?: ConfigValue;
  /** The value was read from this file, so it is not adapted to the one that it replaces. */
  readonly isExact?: boolean;
}

/** The keys to change in one file. */
export interface FileEdit {
  readonly format: ConfigFormat;
  readonly keys: readonly KeyEdit[];
  /** The halt height that staging sets, and that `keys` clear again. */
  readonly haltHeight?: readonly KeyEdit[];
}

/** The text cannot be read, or cannot be edited as asked. The message names no file and quotes no value. */
export class ConfigSyntaxError extends Error {}

/**
 * Reads one file format, and edits it by replacing ranges of its text. The text has no byte order mark. The caller has
 * checked that an edit fits the data and changes it, and verifies the result.
 */
export interface ConfigSyntax {
  /** Every program that reads the format tells `a` from `A`. */
  readonly isCaseSensitive?: boolean;
  read(text: string): ConfigValue;
  set(text: string, path: KeyPath, value: ConfigValue): string;
  remove(text: string, path: KeyPath): string;
  /** The edit in the terms of `read`, for formats that have only flat names and strings. */
  normalize?(edit: KeyEdit, text: string): KeyEdit;
  /** Refuses a key whose value `read` may have got wrong. */
  requireEditable?(text: string, path: KeyPath): void;
}

/** Reading, editing and verifying share one parse of a text. Its tree is large, so it is dropped when the work ends. */
export function sharedParse<Tree>(parse: (text: string) => Tree): (text: string) => Tree {
  let last: { readonly text: string; readonly tree: Tree } | null = null;
  const forget = (): void => {
    last = null;
  };
  return (text) => {
    if (last?.text === text) return last.tree;
    forget();
    last = { text, tree: parse(text) };
    setImmediate(forget);
    return last.tree;
  };
}

export function isMap(value: ConfigValue | undefined): value is ConfigMap {
  return typeof value === 'object' && value !== null && !isList(value) && !(value instanceof Verbatim);
}

export function isList(value: ConfigValue | undefined): value is readonly ConfigValue[] {
  return Array.isArray(value);
}

/** The value at a path; undefined if there is none. */
export function valueAt(data: ConfigValue | undefined, [first, ...rest]: KeyPath): ConfigValue | undefined {
  if (first === undefined) return data;
  if (typeof first === 'number') return isList(data) ? valueAt(data[first], rest) : undefined;
  return isMap(data) && Object.hasOwn(data, first) ? valueAt(data[first], rest) : undefined;
}

/** The maps that hold `value` at `path`. */
export function nested(path: KeyPath, value: ConfigValue): ConfigValue {
  return path.reduceRight<ConfigValue>((inner, name) => ({ [name]: inner }), value);
}

export function numberFrom(source: string): number | Verbatim {
  const value = Number(source);
  return Number.isFinite(value) && String(value) === source ? value : new Verbatim(source);
}

/** A double-quoted string that JSON, TOML and YAML all read alike. */
export function quoted(text: string): string {
  const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return JSON.stringify(text).replaceAll(/[\u007f-\u009f\u2028\u2029\ufeff]/g, escaped);
}

/** A value on one line, as JSON and as YAML's flow style. */
export function flowText(value: ConfigValue): string {
  if (value instanceof Verbatim) return value.source;
  if (isList(value)) return `[${value.map(flowText).join(', ')}]`;
  if (!isMap(value)) return typeof value === 'string' ? quoted(value) : String(value);
  const members = Object.entries(value).map(([name, inner]) => `${quoted(name)}: ${flowText(inner)}`);
  return `{${members.join(', ')}}`;
}
