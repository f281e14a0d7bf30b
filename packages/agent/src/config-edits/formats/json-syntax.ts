import type { KeyPath } from '@hoodcloud/domain/config/config-key';
import { type MemberNode, type ObjectNode, parse, type ValueNode } from '@humanwhocodes/momoa';
import { addItem, type Bracketed, removeItem } from './bracketed-items.ts';
import { requireShallow } from './config-limits.ts';
import {
  type ConfigSyntax,
  ConfigSyntaxError,
  type ConfigValue,
  flowText,
  nested,
  numberFrom,
  quoted,
  sharedParse,
} from './config-syntax.ts';
import { type Range, replaceRange } from './text-ranges.ts';

/** JSON, with the comments and trailing commas that some clients allow. Of repeated keys, the last one counts. */
export const jsonSyntax: ConfigSyntax = {
  read: (text) => dataOf(text, rootOf(text)),

  set(text, path, value) {
    const { node, rest } = descend(rootOf(text), path);
    const [name, ...below] = rest;
    if (name === undefined || node.type !== 'Object') return replaceRange(text, rangeOf(node), flowText(value));
    return addItem(text, membersOf(node), `${quoted(String(name))}: ${flowText(nested(below, value))}`);
  },

  remove(text, path) {
    const { node } = descend(rootOf(text), path.slice(0, -1));
    if (node.type !== 'Object') return text;
    const index = node.members.findLastIndex((member) => nameOf(member) === path.at(-1));
    return index === -1 ? text : jsonSyntax.remove(removeItem(text, membersOf(node), index), path);
  },
};

const rootOf = sharedParse((text): ValueNode => {
  try {
    return parse(text, { mode: 'jsonc', allowTrailingCommas: true }).body;
  } catch (error) {
    if (error instanceof RangeError) throw error;
    const { line = 1 } = error as { line?: number };
    throw new ConfigSyntaxError(`line ${line} is not valid JSON`, { cause: error });
  }
});

/** The deepest node on the path, and the part of the path that does not exist. */
function descend(node: ValueNode, path: KeyPath): { node: ValueNode; rest: KeyPath } {
  const [first, ...rest] = path;
  const member = node.type === 'Object' ? node.members.findLast((one) => nameOf(one) === first) : undefined;
  const element = node.type === 'Array' && typeof first === 'number' ? node.elements[first] : undefined;
  const child = (member ?? element)?.value;
  return child === undefined ? { node, rest: path } : descend(child, rest);
}

function dataOf(text: string, node: ValueNode, depth = 0): ConfigValue {
  requireShallow(depth);
  if (node.type === 'Object')
    return Object.fromEntries(node.members.map((one) => [nameOf(one), dataOf(text, one.value, depth + 1)]));
  if (node.type === 'Array') return node.elements.map(({ value }) => dataOf(text, value, depth + 1));
  if (node.type === 'String' || node.type === 'Boolean') return node.value;
  return node.type === 'Null' ? null : numberFrom(text.slice(...rangeOf(node)));
}

function nameOf({ name }: MemberNode): string {
  return name.type === 'String' ? name.value : name.name;
}

function membersOf(node: ObjectNode): Bracketed {
  return { start: node.loc.start.offset, items: node.members.map(rangeOf) };
}

function rangeOf({ loc }: ValueNode | MemberNode): Range {
  return [loc.start.offset, loc.end.offset];
}
