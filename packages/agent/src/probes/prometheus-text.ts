import { parseSeriesSelector, type Series } from '@hoodcloud/domain/health/series-selector';

export interface MetricSample extends Series {
  readonly name: string;
}

const NAME = /^\s*([^\s{#]+)/;
/** The series and its value. A timestamp or an exemplar may follow. */
const SAMPLE = /^\s*([^\s{]+\s*\{(?:[^"}]|"(?:[^"\\]|\\.)*")*\}|[^\s{]+)\s*(\S+)/;

/**
 * One line of the Prometheus text format, if it is a sample of a wanted metric. Lines are parsed one by one, so a
 * malformed line loses only its own value. NaN is skipped, because a condition on an absent metric is never true.
 */
export function parseSample(line: string, wanted: ReadonlySet<string>): MetricSample | null {
  if (!wanted.has(NAME.exec(line)?.[1] ?? '')) return null;
  // The line is a slice of a large chunk, which the labels of a kept sample would hold in memory, so it is copied.
  const [, series = '', text = ''] = SAMPLE.exec(Buffer.from(line).toString()) ?? [];
  const parsed = parseSeriesSelector(series);
  const value = Number(text.replace(/^([+-]?)inf(inity)?$/i, '$1Infinity'));
  if (parsed === null || !wanted.has(parsed.name) || Number.isNaN(value)) return null;
  const labels = Object.fromEntries(parsed.matchers.map((matcher) => [matcher.label, matcher.value]));
  return { name: parsed.name, labels, value };
}
