/** The keys and array indices that lead to a value in a JSON document. */
export type JsonPath = readonly (string | number)[];

export const JSON_PATH_SYNTAX =
  'a path such as result.blocks, data[0].slot or result["a.b"], or "." for the whole response';

const STEP = /(?:^|\.)([\w$@:/-]+)|\.?\[(\d{1,9})\]|\.?\["([^"]*)"\]|\.?\['([^']*)'\]/gy;

/** How far a path leads into a document. */
export interface Selection {
  /** The number of steps that exist. The value was found if that is all of them. */
  readonly depth: number;
  /** The value after those steps. */
  readonly value: unknown;
}

export const PROBE_VALUE_TYPES = ['number', 'flag', 'count', 'status'] as const;

/** How to take one number from a probe's response. */
export interface ProbeValueRule {
  readonly path: string;
  /** One of `PROBE_VALUE_TYPES`, unless it comes from a newer control plane. */
  readonly type: string;
  /** The value when the response has nothing at the path. */
  readonly fallback?: number | undefined;
  /** Makes the value 1 if the response has this text at the path, and 0 otherwise. */
  readonly equals?: string | undefined;
}

export interface ProbeResponse {
  readonly status: number;
  /** The parsed JSON, or the text of a body that is not JSON. */
  readonly body: unknown;
}

/** The number, or why the response has none. */
export type ProbeValueResult = { readonly value: number } | { readonly problem: string };

const NUMERIC = /^(0x[0-9a-f]+|[+-]?\d+(\.\d+)?(e[+-]?\d+)?)$/i;
const SHOWN_KEYS = 12;
const SHOWN_CHARACTERS = 40;

export function probeValueOf(rule: ProbeValueRule, { status, body }: ProbeResponse): ProbeValueResult {
  if (rule.type === 'status') return { value: status };
  const path = parseJsonPath(rule.path);
  if (path === null) return { problem: `"${rule.path}" must be ${JSON_PATH_SYNTAX}` };
  const { depth, value } = selectJson(body, path);
  if (depth < path.length) {
    if (rule.fallback !== undefined) return { value: rule.fallback };
    return { problem: `there is no ${rule.path}: ${nameOf(path.slice(0, depth))} is ${describe(value)}` };
  }
  const converted = convert(rule, value);
  return typeof converted === 'number'
    ? { value: converted }
    : { problem: `${nameOf(path)} is ${describe(value)}, ${converted}` };
}

/** The number, or what is wrong with the value. */
function convert({ type, equals }: ProbeValueRule, value: unknown): number | string {
  const isContainer = typeof value === 'object' && value !== null;
  if (equals !== undefined) return Number(!isContainer && String(value) === equals);
  if (type === 'count') return isContainer ? Object.keys(value).length : 'not a list';
  if (type !== 'flag' && type !== 'number') return `and this agent does not know the type ${type}`;
  if (isContainer) return type === 'flag' ? 1 : 'not a number (use `type: flag` for a false-or-object answer)';
  const number = numberOf(value);
  if (number === null) return `not a ${type}`;
  return type === 'flag' ? Number(number !== 0) : number;
}

/** A JSON number, a decimal or hexadecimal string, or a boolean as 1 or 0. Null for anything else. */
export function numberOf(value: unknown): number | null {
  if (value === true || value === 'true') return 1;
  if (value === false || value === 'false') return 0;
  const number = typeof value === 'string' && NUMERIC.test(value) ? Number(value) : value;
  return typeof number === 'number' && Number.isFinite(number) ? number : null;
}

function nameOf(path: JsonPath): string {
  return path.length === 0 ? 'the response' : path.join('.');
}

/** Lists an object's keys, so that a misspelled one is easy to spot. */
function describe(value: unknown): string {
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (typeof value === 'string') return JSON.stringify(shortened(value));
  if (typeof value !== 'object' || value === null) return String(value);
  const keys = Object.keys(value);
  if (keys.length === 0) return 'an empty object';
  return `an object with ${keys.slice(0, SHOWN_KEYS).map(shortened).join(', ')}${keys.length > SHOWN_KEYS ? ', …' : ''}`;
}

function shortened(text: string): string {
  return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text;
}

/** Null when the text is not a path. As in jq, it may begin with a dot. */
export function parseJsonPath(text: string): JsonPath | null {
  if (text === '.') return [];
  const steps = [...text.matchAll(STEP)];
  if (steps.length === 0 || steps.map(([whole]) => whole).join('') !== text) return null;
  return steps.map(([, key, index, double, single]) => key ?? double ?? single ?? Number(index));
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

/** The same as Prometheus' default scrape timeout. */
export const DEFAULT_PROBE_TIMEOUT_MS = 10_000;

/** A heartbeat waits for its probe, and must still arrive before the node counts as offline. */
export const MAX_PROBE_TIMEOUT_MS = 20_000;

/** The most series that one component may report in a heartbeat. */
export const MAX_SERIES = 5_000;

/** What every agent reports as the probe error of a component that has no probe. */
export const NO_PROBE = "the agent's configuration gives no metrics_url for this component";

/** How every agent begins the probe error of a component that it reports as not running, although it cannot tell. */
export const UNREADABLE = "the component's status can't be read: ";
