import { isUtf8 } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import { type ConfigFormat, isKeyWithin, type KeyPath, keyText } from '@hoodcloud/domain/config/config-key';
import { AgentError } from '../../errors/agent-error.ts';
import {
  type ConfigSyntax,
  ConfigSyntaxError,
  type ConfigValue,
  isList,
  isMap,
  type KeyEdit,
  Verbatim,
  valueAt,
} from './config-syntax.ts';

const BOM = '\ufeff';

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
      if (text.includes('\0')) throw new ConfigSyntaxError('it is binary or UTF-16; save it as UTF-8');
      if (/\r(?!\n)/.test(text)) throw new ConfigSyntaxError('a line ends with CR alone; save it with LF or CRLF');
      return new ConfigDocument({ file, syntax, encoding, bom }, text.slice(bom.length));
    });
  }

  get content(): Buffer {
    return Buffer.from(this.#source.bom + this.text, this.#source.encoding);
  }

  /** Undefined if the file does not have the key. */
  get(path: KeyPath): ConfigValue | undefined {
    return valueAt(this.data, this.#source.syntax.normalize?.({ path, value: undefined }).path ?? path);
  }

  /** Idempotent. @throws AgentError `config_edit_refused` with the file and key */
  edit(edits: readonly KeyEdit[]): ConfigDocument {
    return edits.reduce<ConfigDocument>((document, edit) => {
      const verb = edit.value === undefined ? 'removed from' : 'set in';
      return refusing(`${keyText(edit.path)} cannot be ${verb} ${this.#source.file}`, () => {
        document.#refuseOtherCase(edit, edits);
        return document.#apply(edit);
      });
    }, this);
  }

  /** Many clients ignore the case of keys, and would find the key twice, or still find a removed one. */
  #refuseOtherCase(edit: KeyEdit, all: readonly KeyEdit[]): void {
    const { syntax } = this.#source;
    if (syntax.isCaseSensitive) return;
    const pathOf = ({ path }: KeyEdit) => syntax.normalize?.({ path, value: undefined }).path ?? path;
    const twin = otherCaseOf(this.data, pathOf(edit));
    if (twin === null || all.some((other) => isKeyWithin(pathOf(other), twin))) return;
    throw new ConfigSyntaxError(`the file spells it ${twin.join('.')}`);
  }

  #apply(edit: KeyEdit): ConfigDocument {
    const { syntax, encoding } = this.#source;
    const { path, value: given } = syntax.normalize?.(edit) ?? edit;
    const old = valueAt(this.data, path);
    const value = keepingFloat(old, given);
    if (isDeepStrictEqual(old, value)) return this;
    const expected = withValue(this.data, path, value, 0);
    const text = value === undefined ? syntax.remove(this.text, path) : syntax.set(this.text, path, value);
    if (encoding === 'latin1' && /[^\p{ASCII}]/u.test(JSON.stringify([path, value]))) {
      throw new ConfigSyntaxError('the file is not UTF-8, so only ASCII can be written to it');
    }
    const edited = this.#reparse(text);
    const comparable = (data: ConfigValue | undefined) =>
      value === undefined ? withoutEmptyParents(data, path) : data;
    if (isDeepStrictEqual(comparable(edited.data), comparable(expected))) return edited;
    throw new ConfigSyntaxError(
      isDeepStrictEqual(edited.get(path), value)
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
    if (!(error instanceof ConfigSyntaxError)) throw error;
    throw new AgentError('config_edit_refused', `${what}: ${error.message}`, { cause: error });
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

/** A manifest's `2.0` arrives as `2`, which a strict client would refuse where it expects a float. */
function keepingFloat(old: ConfigValue | undefined, value: ConfigValue | undefined): ConfigValue | undefined {
  const source = old instanceof Verbatim ? old.source : typeof old === 'number' ? String(old) : '';
  if (!/^[+-]?\d+\.\d+$/.test(source) || typeof value !== 'number') return value;
  if (Number(source) === value) return old;
  return Number.isSafeInteger(value) ? new Verbatim(`${value}.0`) : value;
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
  if (!isMap(map)) throw new ConfigSyntaxError(`${parent} is ${isList(map) ? 'a list' : 'a value'}, which has no keys`);
  return withEntry(map, part, inner());
}

function withEntry(map: ConfigValue & object, name: string, value: ConfigValue | undefined): ConfigValue {
  const others = Object.entries(map).filter(([other]) => other !== name);
  return Object.fromEntries(value === undefined ? others : [...others, [name, value]]);
}

/** A TOML table that only a dotted key defined disappears with that key. */
function withoutEmptyParents(data: ConfigValue | undefined, [part, ...rest]: KeyPath): ConfigValue | undefined {
  if (part === undefined || valueAt(data, [part]) === undefined) return data;
  const inner = withoutEmptyParents(valueAt(data, [part]), rest);
  if (isList(data)) return data.with(Number(part), inner ?? null);
  const isEmpty = rest.length > 0 && isMap(inner) && Object.keys(inner).length === 0;
  return isMap(data) ? withEntry(data, String(part), isEmpty ? undefined : inner) : data;
}
