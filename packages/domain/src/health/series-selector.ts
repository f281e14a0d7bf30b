/** One series of a metric: its labels and its current value. */
export interface Series {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export interface LabelMatcher {
  readonly label: string;
  readonly operator: '=' | '!=';
  readonly value: string;
}

/** A Prometheus series selector, such as `block_height{status="best"}`. */
export interface SeriesSelector {
  readonly name: string;
  readonly matchers: readonly LabelMatcher[];
}

export const SELECTOR_SYNTAX = 'a metric name, optionally with labels, such as block_height{status="best"}';

/** Wider than the Prometheus grammar, because real nodes export names with hyphens, dots and slashes. */
const SELECTOR = /^([\w:][\w:./-]*)\s*(?:\{(.*)\})?$/s;
const MATCHER = /\s*([\w.-]+)\s*(!?=)\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)')\s*(?:,\s*|$)/gsy;

/** Null when the text is not a selector, and so could never match a series. */
export function parseSeriesSelector(text: string): SeriesSelector | null {
  const [, name, labels = ''] = SELECTOR.exec(text.trim()) ?? [];
  if (name === undefined) return null;
  const found = [...labels.matchAll(MATCHER)];
  if (labels.slice(found.reduce((length, [whole]) => length + whole.length, 0)).trim() !== '') return null;
  const matchers = found.map(
    ([, label = '', operator, double, single]): LabelMatcher => ({
      label,
      operator: operator === '!=' ? '!=' : '=',
      value: unescapeLabel(double ?? single ?? ''),
    }),
  );
  return { name, matchers };
}

function unescapeLabel(value: string): string {
  return value.replace(/\\(.)/gs, (_, escaped: string) => (escaped === 'n' ? '\n' : escaped));
}

/** The series of the selector's metric that match its labels. As in Prometheus, a missing label is an empty one. */
export function matchingSeries<One extends Series>({ matchers }: SeriesSelector, series: readonly One[]): One[] {
  return series.filter(({ labels }) =>
    matchers.every(({ label, operator, value }) => {
      const actual = Object.hasOwn(labels, label) ? labels[label] : '';
      return (actual === value) === (operator === '=');
    }),
  );
}

/** The values that are usable as a height or a voting power, rounded down. */
export function wholeValues(series: readonly Series[]): number[] {
  return series.map(({ value }) => Math.floor(value)).filter((value) => Number.isSafeInteger(value) && value >= 0);
}

/** The height that these series agree on. Null when they differ: the greatest one is often the peers' height. */
export function heightOf(series: readonly Series[]): number | null {
  const [first = null, ...others] = new Set(wholeValues(series));
  return others.length === 0 ? first : null;
}
