import { numberOf } from '@hoodcloud/domain/health/probe-value';
import { parseSample } from '../../probes/metrics-scrape.ts';
import type { HealthSource } from './findings.ts';

/** A metric or a JSON path, with its number. */
type Value = readonly [name: string, value: number];

const HEIGHT = /(^|_)(height|block_num(ber)?|(head|best|latest|current)_(block|slot))$|^(result_)?blocks$/;
const PEERS = /(^|_)(peers|peers?_count|peers_connected)$/;
const SYNCING = /(^|_)(syncing|catching_up)$/;
const SYNCED = /(^|_)(synced|synchronized)$/;
/** These describe other nodes or a limit, and so may look fine while the node is stuck. */
const NOT_ITS_OWN =
  /(^|_)(target|highest|known|remote|seen|max|min|earliest|start(ing)?|snapshot|pruned|headers?|l1|banned|disconnected|not)_/;
const NOT_ITS_HEIGHT = /(^|_)(peers?|network|sync|estimated|expected|clock)_(?!info_)/;
const MAX_DEPTH = 4;

/** The values of a Prometheus page that may show a node's health; null if it is no such page. */
export function metricValues(page: unknown): Value[] | null {
  const lines = typeof page === 'string' ? page.split('\n').filter((line) => /^[^#\s]/.test(line)) : [];
  if (lines.length === 0 || !lines.every((line) => /^[A-Za-z_][\w:]*(\{.*\})? +[-+\dNI]\S*( \d+)?\s*$/.test(line)))
    return null;
  const names = new Set(lines.flatMap((line) => /^[A-Za-z]\w{0,99}(?=[ {])/.exec(line) ?? []));
  const samples = lines.flatMap((line) => parseSample(line, names) ?? []);
  // Substrate reports its own height, the finalized one and that of its peers as one metric.
  return samples.flatMap(({ name, labels, value }): Value[] => {
    if (labels.status === 'best' && HEIGHT.test(name)) return [[`${name}{status="best"}`, value]];
    return labels.status === undefined ? [[name, value]] : [];
  });
}

/** The numbers and booleans of a JSON page, by their paths. */
export function jsonValues(page: unknown, path: readonly string[] = []): Value[] {
  const number = numberOf(page);
  if (number !== null) return [[path.join('.'), number]];
  if (typeof page !== 'object' || page === null || path.length === MAX_DEPTH) return [];
  return Object.entries(page).flatMap(([key, inner]) =>
    /^[A-Za-z]\w{0,29}$/.test(key) ? jsonValues(inner, [...path, key]) : [],
  );
}

/** Null unless exactly one value can be the node's height, and exactly one says whether it is synced. */
export function healthAmong(values: readonly Value[]): HealthSource | null {
  const named = (pattern: RegExp, unless = NOT_ITS_OWN): Value[] =>
    values.filter(([name]) => {
      const words = name
        .replace(/\{.*/, '')
        .replace(/\.|(?<=[a-z\d])(?=[A-Z])/g, '_')
        .toLowerCase();
      return pattern.test(words) && !NOT_ITS_OWN.test(words) && !unless.test(words);
    });
  const only = (found: readonly Value[]): string | undefined => (found.length === 1 ? found[0]?.[0] : undefined);
  const flags = (pattern: RegExp): Value[] =>
    named(pattern, /(^|_)(peers?|blocks|state)_/).filter(([, value]) => value === 0 || value === 1);
  const height = only(named(HEIGHT, NOT_ITS_HEIGHT));
  const flag = only([...flags(SYNCING), ...flags(SYNCED)]);
  const peers = only(named(PEERS));
  if (height === undefined || flag === undefined) return null;
  return { height, [flags(SYNCING).length > 0 ? 'syncing' : 'synced']: flag, ...(peers && { peers }) };
}
