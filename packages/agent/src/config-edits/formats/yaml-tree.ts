import { pasteProblem, YAML_LIMITS, YamlProblem } from '@hoodcloud/contracts/yaml/yaml-problem';
import { limitedTokens } from '@hoodcloud/contracts/yaml/yaml-source';
import { type Alias, Composer, isAlias, isScalar, isSeq, type ParsedNode, type YAMLMap } from 'yaml';
import { MAX_YAML_TOKENS, requireShallow } from './config-limits.ts';
import {
  ConfigSyntaxError,
  type ConfigValue,
  isList,
  isMap,
  numberFrom,
  sharedParse,
  Verbatim,
} from './config-syntax.ts';
import { lineNumber } from './text-ranges.ts';

interface YamlTree {
  readonly root: ParsedNode | null;
  readonly data: ConfigValue;
}

/** Parses a YAML file of another program. @throws ConfigSyntaxError */
export const yamlTree = sharedParse((text): YamlTree => {
  try {
    const composer = new Composer({ uniqueKeys: false, logLevel: 'error', keepSourceTokens: true });
    const [document, second] = composer.compose(limitedTokens(text, MAX_YAML_TOKENS), true, text.length);
    const error = document?.errors[0];
    const pasted = error && pasteProblem(text, error.pos[0]);
    if (pasted) throw invalid(pasted.offset, pasted.message);
    if (error !== undefined) throw invalid(error.pos[0], error.code.toLowerCase().replaceAll('_', ' '));
    if (second !== undefined) throw new ConfigSyntaxError('it has more than one YAML document');
    const root = document?.contents ?? null;
    return { root, data: new Conversion().value(root, 0) ?? {} };
  } catch (error) {
    if (!(error instanceof YamlProblem)) throw error;
    const line = error.message.startsWith('the file') ? '' : `line ${lineNumber(text, error.offset)} `;
    throw new ConfigSyntaxError(line + error.message, { cause: error });
  }
});

/** A key is its text, also if it looks like a number, as a validator's public key does. */
export function keyName(key: ParsedNode): string {
  return isScalar(key) ? key.source : String(key);
}

function invalid(at: number | ParsedNode, kind: string): YamlProblem {
  return new YamlProblem(at, `is not valid YAML (${kind})`);
}

/** One pass. The library compares every pair of keys, and refuses the aliases of an ordinary Compose file as too many. */
class Conversion {
  readonly #anchors = new Map<string, { readonly value: ConfigValue; readonly size: number }>();
  #written = 0;
  #aliased = 0;

  value(node: ParsedNode | null, depth: number): ConfigValue {
    if (node === null) return null;
    requireShallow(depth);
    if (isAlias(node)) return this.#alias(node);
    const before = this.#written++ + this.#aliased;
    const value = this.#content(node, depth + 1);
    if (node.anchor) this.#anchors.set(node.anchor, { value, size: this.#written + this.#aliased - before });
    return value;
  }

  #content(node: Exclude<ParsedNode, Alias.Parsed>, depth: number): ConfigValue {
    if (isSeq<ParsedNode>(node)) return node.items.map((item) => this.value(item, depth));
    if (!isScalar(node)) return this.#map(node, depth);
    const { value, source } = node;
    if (value === null || typeof value === 'string' || typeof value === 'boolean') return value;
    return typeof value === 'number' ? numberFrom(source) : new Verbatim(source);
  }

  #alias(node: Alias.Parsed): ConfigValue {
    const target = this.#anchors.get(node.source);
    if (target === undefined) throw invalid(node, 'alias without an anchor');
    this.#aliased += target.size;
    if (this.#aliased <= YAML_LIMITS.aliasedValues) return target.value;
    throw new YamlProblem(node, `makes the aliases expand to more than ${YAML_LIMITS.aliasedValues} values`);
  }

  #map({ items = [] }: YAMLMap.Parsed, depth: number): ConfigValue {
    const own = new Map<string, ConfigValue>();
    const merged: ConfigValue[] = [];
    for (const { key, value: node } of items) {
      const [keyValue, value] = [this.value(key, depth), this.value(node, depth)];
      const name = typeof keyValue === 'string' ? keyValue : keyName(key);
      if (name === '<<' && isScalar(key) && key.type === 'PLAIN') merged.push(...(isList(value) ? value : [value]));
      else if (own.has(name)) throw invalid(key, 'duplicate key');
      else own.set(name, value);
    }
    if (!merged.every(isMap)) throw new ConfigSyntaxError('it has a merge key (<<) whose value is not a map');
    return Object.fromEntries([...merged.toReversed().flatMap((map) => Object.entries(map)), ...own]);
  }
}
