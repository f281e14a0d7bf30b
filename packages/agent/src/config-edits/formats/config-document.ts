import { isUtf8 } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import { type ConfigFormat, isKeyWithin, type KeyPath, keyText } from '@hoodcloud/domain/config/config-key';
import { AgentError } from '../../errors/agent-error.ts';
import { MAX_EDITED_BYTES, requireFewItems, TOO_LARGE } from './config-limits.ts';
import {
  type ConfigSyntax,
  ConfigSyntaxError,
  type ConfigValue,
  isList,
  isMap,
  type KeyEdit,
  valueAt,
} from './config-syntax.ts';
import { fittedValue } from './fitted-value.ts';
import { differenceOf, replaceRanges } from './text-ranges.ts';

const BOM = '\ufeff';
const FEWEST_AT_ONCE = 5;

/** Loaded on first use, so that an agent that edits nothing does not hold the parsers in memory. */
const SYNTAXES: Readonly<Record<ConfigFormat, () => Promise<ConfigSyntax>>> = {
  toml: async () => (await import('./toml-syntax.ts')).tomlSyntax,
  yaml: async () => (await import('./yaml-syntax.ts')).yamlSyntax,
  json: async () => (await import('./json-syntax.ts')).jsonSyntax,
  env: async () => (await import('./env-syntax.ts')).envSyntax,
  ini: async () => (await import('./ini-syntax.ts')).iniSyntax,
};

interface Source {
  /** The file's path, for messages. */
  readonly file: string;
  readonly format: ConfigFormat;
  readonly syntax: ConfigSyntax;
  readonly encoding: 'utf8' | 'latin1';
  readonly bom: string;
}

/** The content of a config file. An edit returns a new document in which only the named keys differ. */
export class ConfigDocument {
  readonly text: string;
  readonly data: ConfigValue;
  readonly #source: Source;

  private constructor(source: Source, text: string) {
    this.#source = source;
    this.text = text;
    this.data = source.syntax.read(text);
  }

  /** @throws AgentError `config_edit_refused` with the file and line */
  static async parse(file: string, format: ConfigFormat, content: Uint8Array): Promise<ConfigDocument> {
    const syntax = await SYNTAXES[format]();
    // Latin-1 maps every byte to itself, so a comment in an older encoding is preserved.
    const encoding = isUtf8(content) ? 'utf8' : 'latin1';
    const text = Buffer.from(content).toString(encoding);
    const bom = text.startsWith(BOM) ? BOM : '';
    return refusing(`${file} cannot be edited`, () => {
      if (content.length > MAX_EDITED_BYTES) throw new ConfigSyntaxError(TOO_LARGE);
      requireFewItems(text, format);
      if (text.includes('\0')) throw new ConfigSyntaxError('it is binary or UTF-16; save it as UTF-8');
      if (/\r(?!\n)/.test(text)) throw new ConfigSyntaxError('a line ends with CR alone; save it with LF or CRLF');
      return new ConfigDocument({ file, format, syntax, encoding, bom }, text.slice(bom.length));
    });
  }

  get content(): Buffer {
    return Buffer.from(this.#source.bom + this.text, this.#source.encoding);
  }

  /** Undefined if the file does not have the key. */
  get(path: KeyPath): ConfigValue | undefined {
    return valueAt(this.data, this.#pathOf(path));
  }

  /** Idempotent. @throws AgentError `config_edit_refused` with the file and key */
  edit(edits: readonly KeyEdit[]): ConfigDocument {
    return edits.reduce<ConfigDocument>((document, edit) => {
      const verb = edit.value === undefined ? 'removed from' : 'set in';
      return refusing(`${keyText(edit.path)} cannot be ${verb} ${this.#source.file}`, () => {
        document.#refuseOtherCase(edit, edits);
        return document.#apply(edit);
      });
    }, this.#editedAtOnce(edits));
  }

  /**
   * Sets keys with one parse instead of one for each, which takes minutes for the validators of a large file. If the edits
   * get in each other's way, or one is refused, nothing is changed and they are made one by one.
   */
  #editedAtOnce(edits: readonly KeyEdit[]): ConfigDocument {
    if (edits.length < FEWEST_AT_ONCE) return this;
    try {
      for (const edit of edits) this.#refuseOtherCase(edit, edits);
      const changes = edits.flatMap((edit) => this.#changeOf(edit) ?? []);
      let expected: ConfigValue | undefined = this.data;
      for (const { path, value } of changes) expected = withValue(expected, path, value, 0);
      const parts = changes.map((change) => differenceOf(this.text, this.#textWith(change)));
      parts.sort(([one], [other]) => one[0] - other[0]);
      if (parts.some(([[start]], index) => start <= (parts[index - 1]?.[0][1] ?? -1))) return this;
      const edited = parts.length === 0 ? this : this.#reparse(replaceRanges(this.text, parts));
      return isDeepStrictEqual(edited.data, expected) ? edited : this;
    } catch (error) {
      if (error instanceof ConfigSyntaxError || error instanceof RangeError) return this;
      throw error;
    }
  }

  #pathOf(path: KeyPath): KeyPath {
    return this.#source.syntax.normalize?.({ path, value: undefined }, this.text).path ?? path;
  }

  /** Many clients ignore the case of keys, and would find the key twice, or still find a removed one. */
  #refuseOtherCase(edit: KeyEdit, all: readonly KeyEdit[]): void {
    const { syntax } = this.#source;
    if (syntax.isCaseSensitive) return;
    const twin = otherCaseOf(this.data, this.#pathOf(edit.path));
    if (twin === null || all.some((other) => isKeyWithin(this.#pathOf(other.path), twin))) return;
    throw new ConfigSyntaxError(`the file spells it ${twin.join('.')}`);
  }

  /** The edit in the file's own terms; null if the file already has it. */
  #changeOf({ path, value: given, typed, isExact }: KeyEdit): KeyEdit | null {
    const { syntax, format, file } = this.#source;
    syntax.requireEditable?.(this.text, this.#pathOf(path));
    const old = this.get(path);
    const value =
      given === undefined || isExact ? given : fittedValue({ format, file, data: this.data }, given, typed, old);
    const change = syntax.normalize?.({ path, value }, this.text) ?? { path, value };
    return isDeepStrictEqual(old, change.value) ? null : change;
  }

  #textWith({ path, value }: KeyEdit): string {
    const { syntax, encoding } = this.#source;
    if (encoding === 'latin1' && /[^\p{ASCII}]/u.test(JSON.stringify([path, value]))) {
      throw new ConfigSyntaxError('the file is not UTF-8, so only ASCII can be written to it');
    }
    return value === undefined ? syntax.remove(this.text, path) : syntax.set(this.text, path, value);
  }

  #apply(edit: KeyEdit): ConfigDocument {
    const change = this.#changeOf(edit);
    if (change === null) return this;
    const { path, value } = change;
    const expected = withValue(this.data, path, value, 0);
    const edited = this.#reparse(this.#textWith(change));
    const comparable = (data: ConfigValue | undefined) =>
      value === undefined ? withoutEmptyParents(data, path) : data;
    if (isDeepStrictEqual(comparable(edited.data), comparable(expected))) return edited;
    throw new ConfigSyntaxError(
      isDeepStrictEqual(valueAt(edited.data, path), value)
        ? 'other keys would change too, for example through a YAML anchor'
        : 'the file would not read back with that change',
    );
  }

  #reparse(text: string): ConfigDocument {
    try {
      return new ConfigDocument(this.#source, text);
    } catch (error) {
      if (!(error instanceof ConfigSyntaxError)) throw error;
      throw new ConfigSyntaxError(`after that change, ${error.message}`, { cause: error });
    }
  }
}

function refusing<T>(what: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof ConfigSyntaxError || error instanceof RangeError)) throw error;
    // A parser that runs out of stack throws a RangeError.
    const why = error instanceof RangeError ? 'a value is too long or nested too deeply' : error.message;
    throw new AgentError('config_edit_refused', `${what}: ${why}`, { cause: error });
  }
}

/** The key that differs only in case from the first part of the path that the data lacks; null if there is none. */
function otherCaseOf(data: ConfigValue, path: KeyPath): KeyPath | null {
  const depth = path.findIndex((_, index) => valueAt(data, path.slice(0, index + 1)) === undefined);
  const parent = depth === -1 ? undefined : valueAt(data, path.slice(0, depth));
  const wanted = String(path[depth]).toLowerCase();
  const twin = isMap(parent) ? Object.keys(parent).find((name) => name.toLowerCase() === wanted) : undefined;
  return twin === undefined ? null : [...path.slice(0, depth), twin];
}

/** What the data must be after the edit. Nothing is changed in place, because YAML aliases share objects. */
function withValue(
  data: ConfigValue | undefined,
  path: KeyPath,
  value: ConfigValue | undefined,
  depth: number,
): ConfigValue | undefined {
  const part = path[depth];
  if (part === undefined) return value;
  const parent = depth === 0 ? 'the file' : keyText(path.slice(0, depth));
  const inner = () => withValue(valueAt(data, [part]), path, value, depth + 1);
  if (typeof part === 'number') {
    if (!isList(data) || part >= data.length) throw new ConfigSyntaxError(`${parent} has no item [${part}]`);
    const item = inner();
    if (item === undefined) throw new ConfigSyntaxError('set the whole list instead');
    return data.with(part, item);
  }
  const map = data ?? {};
  if (isList(map)) {
    throw new ConfigSyntaxError(`${parent} is a list: name an item, as in ${keyText(path.toSpliced(depth, 0, 0))}`);
  }
  if (!isMap(map)) throw new ConfigSyntaxError(`${parent} is a value, which has no keys`);
  return withEntry(map, part, inner());
}

function withEntry(map: ConfigValue & object, name: string, value: ConfigValue | undefined): ConfigValue {
  if (value !== undefined) return { ...map, [name]: value } as ConfigValue;
  return Object.fromEntries(Object.entries(map).filter(([other]) => other !== name));
}

/** A TOML table that only a dotted key defined disappears with that key. */
function withoutEmptyParents(data: ConfigValue | undefined, [part, ...rest]: KeyPath): ConfigValue | undefined {
  if (part === undefined || valueAt(data, [part]) === undefined) return data;
  const inner = withoutEmptyParents(valueAt(data, [part]), rest);
  if (isList(data)) return data.with(Number(part), inner ?? null);
  const isEmpty = rest.length > 0 && isMap(inner) && Object.keys(inner).length === 0;
  return isMap(data) ? withEntry(data, String(part), isEmpty ? undefined : inner) : data;
}
