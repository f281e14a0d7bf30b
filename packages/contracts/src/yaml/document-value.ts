import { type Alias, isAlias, isMap, isScalar, isSeq, type ParsedNode, type YAMLMap } from 'yaml';
import { type Expected, expectedAt, expectedOfItems, expectsMap, narrowed } from './expected-kinds.ts';
import { scalarValue } from './scalar-value.ts';
import { NO_BREAK_SPACE, YAML_LIMITS, YamlProblem } from './yaml-problem.ts';

/** What a decoder leaves in place of bytes that are not UTF-8. */
const UNDECODABLE = '\uFFFD';

/**
 * Turns a parsed document into plain values, guided by what its schema expects.
 * @throws YamlProblem
 */
export function documentValue(root: ParsedNode | null, expected: Expected): unknown {
  return new Conversion(root).value(root, expected, { field: '', depth: 0 });
}

interface Position {
  /** The key of the value, for fields whose name gives their unit. */
  readonly field: string;
  readonly depth: number;
}

class Conversion {
  readonly #targets = new Map<Alias, ParsedNode>();
  #aliasedValues = 0;
  /** The outermost alias that is being expanded. */
  #expanding: ParsedNode | null = null;

  constructor(root: ParsedNode | null) {
    this.#resolveAliases(root, new Map());
  }

  value(node: ParsedNode | null, expected: Expected, { field, depth }: Position): unknown {
    if (node === null) return null;
    this.#checkLimits(node, depth);
    if (isAlias(node)) return this.#expand(node, expected, { field, depth });
    if (isMap(node)) return Object.fromEntries(this.#entries(node, expected, depth + 1));
    if (isSeq(node)) {
      const ofItems = expectedOfItems(expected);
      return node.items.map((item) => this.value(item, ofItems, { field, depth: depth + 1 }));
    }
    if (typeof node.value === 'string' && node.value.includes(UNDECODABLE)) {
      throw new YamlProblem(node, 'this text is not UTF-8: save the file as UTF-8');
    }
    // Without a plain space after its colon, an entry is one word of text.
    if (node.type === 'PLAIN' && expectsMap(expected) && /^[\w.-]+:\u00a0/.test(node.source)) {
      throw new YamlProblem(node, NO_BREAK_SPACE);
    }
    return scalarValue(node, expected, field);
  }

  /** One pass in document order; the library searches the whole document for each alias. */
  #resolveAliases(node: ParsedNode | null, anchors: Map<string, ParsedNode>): void {
    if (node === null) return;
    if (isAlias(node)) {
      const target = anchors.get(node.source);
      if (target === undefined) {
        throw new YamlProblem(node, `*${node.source} has no anchor &${node.source} before it; if it is text, quote it`);
      }
      this.#targets.set(node, target);
      return;
    }
    if (node.anchor !== undefined) anchors.set(node.anchor, node);
    const children = isMap(node) ? node.items.flatMap(({ key, value }) => [key, value]) : isSeq(node) ? node.items : [];
    for (const child of children) this.#resolveAliases(child, anchors);
  }

  #checkLimits(node: ParsedNode, depth: number): void {
    if (depth > YAML_LIMITS.depth) {
      throw new YamlProblem(this.#expanding ?? node, `is nested more than ${YAML_LIMITS.depth} levels deep`);
    }
    if (this.#expanding !== null && ++this.#aliasedValues > YAML_LIMITS.aliasedValues) {
      throw new YamlProblem(this.#expanding, `aliases expand to more than ${YAML_LIMITS.aliasedValues} values`);
    }
  }

  #expand(alias: Alias.Parsed, expected: Expected, position: Position): unknown {
    const outer = this.#expanding;
    this.#expanding ??= alias;
    const value = this.value(this.#targets.get(alias) ?? null, expected, position);
    this.#expanding = outer;
    return value;
  }

  /** A map's own fields take precedence over those merged in with `<<`. */
  #entries(map: YAMLMap.Parsed, alternatives: Expected, depth: number): Map<string, unknown> {
    const expected = narrowed(alternatives, (key) => map.get(key));
    const own = new Map<string, unknown>();
    const merged: [string, unknown][] = [];
    for (const { key, value } of map.items) {
      const field = this.#keyText(key);
      // Indented with no-break spaces, an entry would silently land in the outer map.
      if (field.startsWith('\u00a0') && isScalar(key) && key.type === 'PLAIN')
        throw new YamlProblem(key, NO_BREAK_SPACE);
      if (field === '<<' && isScalar(key) && key.type === 'PLAIN') {
        merged.push(...this.#mergedEntries(key, value, expected, depth));
      } else if (own.has(field)) throw new YamlProblem(key, `Map keys must be unique: "${field}" is set twice`);
      else own.set(field, this.value(value, expectedAt(expected, field), { field, depth }));
    }
    for (const [field, value] of merged) if (!own.has(field)) own.set(field, value);
    return own;
  }

  #mergedEntries(key: ParsedNode, value: ParsedNode | null, expected: Expected, depth: number): [string, unknown][] {
    return (isSeq<ParsedNode>(value) ? value.items : [value]).flatMap((source) => {
      const map = this.value(source, expected, { field: '', depth });
      if (typeof map === 'object' && map !== null && !Array.isArray(map)) return Object.entries(map);
      throw new YamlProblem(key, '"<<" merges a map, or a list of maps');
    });
  }

  #keyText(key: ParsedNode): string {
    const node = isAlias(key) ? this.#targets.get(key) : key;
    if (isScalar(node)) return typeof node.value === 'string' ? node.value : (node.source ?? '');
    throw new YamlProblem(key, 'a field name must be text; if the braces are part of a value, quote it');
  }
}
