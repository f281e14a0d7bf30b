/** The keys and array indices that lead to a value in a JSON document. */
export type JsonPath = readonly (string | number)[];

export const JSON_PATH_SYNTAX =
  'a path such as result.blocks, data[0].slot or result["a.b"], or "." for the whole response';

const STEP = /(?:^|\.)([\w$@:/-]+)|\.?\[(\d{1,9})\]|\.?\["([^"]*)"\]|\.?\['([^']*)'\]/gy;

/** Null when the text is not a path. As in jq, it may begin with a dot. */
export function parseJsonPath(text: string): JsonPath | null {
  if (text === '.') return [];
  const steps = [...text.matchAll(STEP)];
  if (steps.length === 0 || steps.map(([whole]) => whole).join('') !== text) return null;
  return steps.map(([, key, index, double, single]) => key ?? double ?? single ?? Number(index));
}

/** How far a path leads into a document. */
export interface Selection {
  /** The number of steps that exist. The value was found if that is all of them. */
  readonly depth: number;
  /** The value after those steps. */
  readonly value: unknown;
}

/** A member that is `null` counts as absent, because many APIs write it for a value that they do not have yet. */
export function selectJson(document: unknown, path: JsonPath): Selection {
  let value = document;
  for (const [depth, step] of path.entries()) {
    const next = memberOf(value, step);
    if (next === undefined || next === null) return { depth, value };
    value = next;
  }
  return { depth: path.length, value };
}

function memberOf(parent: unknown, step: string | number): unknown {
  if (typeof parent !== 'object' || parent === null) return undefined;
  if (Array.isArray(parent)) return /^\d+$/.test(String(step)) ? parent[Number(step)] : undefined;
  return Object.hasOwn(parent, step) ? (parent as Record<string, unknown>)[step] : undefined;
}
