import { NO_BREAK_SPACE } from '@hoodcloud/contracts/yaml/yaml-problem';
import { isKeyWithin, type KeyPath } from '@hoodcloud/domain/config/config-key';
import { type AST, ParseError, parseTOML } from 'toml-eslint-parser';
import { addItem, type Bracketed, removeItem } from './bracketed-items.ts';
import { requireShallow } from './config-limits.ts';
import {
  type ConfigSyntax,
  ConfigSyntaxError,
  type ConfigValue,
  flowText,
  isList,
  isMap,
  numberFrom,
  quoted,
  sharedParse,
} from './config-syntax.ts';
import {
  addLinesAfter,
  appendLines,
  indentAt,
  lineNumber,
  prependLines,
  type Range,
  removeLines,
  replaceRange,
} from './text-ranges.ts';

type Table = AST.TOMLTopLevelTable | AST.TOMLTable | AST.TOMLInlineTable;

/** A table or a value, with its full path. */
interface Located {
  readonly path: KeyPath;
  readonly node: Table | AST.TOMLContentNode;
}

export const tomlSyntax: ConfigSyntax = {
  read(text) {
    const data = {};
    for (const { path, node } of nodesOf(text).slice(1)) put(data, path, shallowValue(text, node));
    return data;
  },

  set(text, path, value) {
    const nodes = nodesOf(text);
    const [first] = nodes.filter((one) => isKeyWithin(one.path, path));
    if (first === undefined) return addKey(text, nodes, path, value);
    if (first.path.length > path.length || first.node.type === 'TOMLTable') {
      throw new ConfigSyntaxError('it is a table: set the keys inside it');
    }
    const wasLiteral = text[first.node.range[0]] === "'";
    const literal = wasLiteral && typeof value === 'string' && !/['\p{Cc}]/u.test(value);
    return replaceRange(text, first.node.range, literal ? `'${value}'` : valueText(value));
  },

  remove(text, path) {
    const found = nodesOf(text).flatMap((one) => (isKeyWithin(one.path, path) ? [one.node] : []));
    const pair = found[0]?.parent;
    if (pair?.type !== 'TOMLKeyValue' || pair.parent.type !== 'TOMLInlineTable')
      return removeLines(text, found.flatMap(ownLines));
    return tomlSyntax.remove(removeItem(text, itemsOf(pair.parent), pair.parent.body.indexOf(pair)), path);
  },
};

const nodesOf = sharedParse((text): readonly Located[] => {
  try {
    return flatten(parseTOML(text, { tomlVersion: '1.1' }).body[0], []);
  } catch (error) {
    if (!(error instanceof ParseError)) throw error;
    // A value that is missing from the last line is reported at the end of the file.
    const line = Math.min(error.lineNumber, lineNumber(text, text.trimEnd().length));
    const why = text[error.index] === '\u00a0' ? NO_BREAK_SPACE : error.message;
    throw new ConfigSyntaxError(`line ${line} is not valid TOML (${why})`, { cause: error });
  }
});

/** In the order of the text, so a parent precedes its children. */
function flatten(node: Located['node'], path: KeyPath): Located[] {
  requireShallow(path.length);
  const self = { path, node };
  if (node.type === 'TOMLValue') return [self];
  if (node.type === 'TOMLArray')
    return [self, ...node.elements.flatMap((one, index) => flatten(one, [...path, index]))];
  const children = node.body.flatMap((one) =>
    one.type === 'TOMLTable' ? flatten(one, one.resolvedKey) : flatten(one.value, [...path, ...namesOf(one)]),
  );
  return [self, ...children];
}

function shallowValue(text: string, node: Located['node']): ConfigValue {
  if (node.type !== 'TOMLValue') return node.type === 'TOMLArray' ? [] : {};
  return node.kind === 'string' || node.kind === 'boolean' ? node.value : numberFrom(text.slice(...node.range));
}

/** Creates the parents that TOML leaves implicit. A table keeps the children that were defined before its header. */
function put(parent: object, [name, ...rest]: KeyPath, value: ConfigValue): void {
  if (name === undefined) return;
  if (!Object.hasOwn(parent, name)) {
    const created = rest.length === 0 ? value : typeof rest[0] === 'number' ? [] : {};
    Object.defineProperty(parent, name, { value: created, enumerable: true, writable: true, configurable: true });
  }
  put(Reflect.get(parent, name), rest, value);
}

function addKey(text: string, nodes: readonly Located[], path: KeyPath, value: ConfigValue): string {
  const parents = nodes.filter((one) => isKeyWithin(path, one.path));
  const parent = parents.reduce((deepest, one) => (one.path.length > deepest.path.length ? one : deepest));
  const table = parent.node as Table;
  const rest = path.slice(parent.path.length);
  const pairs = table.body.flatMap((one) => (one.type === 'TOMLKeyValue' ? [one] : []));
  const pair = (key: KeyPath) => `${keyText(key)} = ${valueText(value)}`;
  if (table.type === 'TOMLInlineTable') return addItem(text, itemsOf(table), pair(rest));
  // A header can neither name an item of a list nor reopen a table that dotted keys have defined.
  const isDotted = path.some((part) => typeof part === 'number') || pairs.some((one) => namesOf(one)[0] === rest[0]);
  if (rest.length > 1 && !isDotted)
    return appendLines(text, ['', `[${keyText(path.slice(0, -1))}]`, pair(path.slice(-1))]);
  const above = pairs.at(-1) ?? (table.type === 'TOMLTable' ? table : undefined);
  if (above === undefined) return prependLines(text, [pair(rest)]);
  return addLinesAfter(text, above.range[1], [`${indentAt(text, above.range[0]) ?? ''}${pair(rest)}`]);
}

/** Comments on lines of their own stay, because they may describe what follows. */
function ownLines(node: Located['node']): Range[] {
  if (node.type === 'TOMLTable') return [node.key.range];
  const pair = node.parent;
  return pair.type === 'TOMLKeyValue' && pair.parent.type !== 'TOMLInlineTable' ? [pair.range] : [];
}

function itemsOf(table: AST.TOMLInlineTable): Bracketed {
  return { start: table.range[0], items: table.body.map(({ range }) => range) };
}

function namesOf({ key }: AST.TOMLKeyValue): string[] {
  return key.keys.map((part) => (part.type === 'TOMLBare' ? part.name : part.value));
}

function keyText(path: KeyPath): string {
  return path.map((name) => (/^[\w-]+$/.test(String(name)) ? name : quoted(String(name)))).join('.');
}

function valueText(value: ConfigValue): string {
  if (value === null) throw new ConfigSyntaxError('TOML has no null: list the key under "remove" instead');
  if (isList(value)) return `[${value.map(valueText).join(', ')}]`;
  if (!isMap(value)) return flowText(value);
  const pairs = Object.entries(value).map(([name, inner]) => `${keyText([name])} = ${valueText(inner)}`);
  return pairs.length === 0 ? '{}' : `{ ${pairs.join(', ')} }`;
}
