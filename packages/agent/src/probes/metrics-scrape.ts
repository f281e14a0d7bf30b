import type { IncomingMessage } from 'node:http';
import { DEFAULT_PROBE_TIMEOUT_MS, MAX_SERIES } from '@hoodcloud/domain/health/probe-value';
import { parseSeriesSelector, type Series } from '@hoodcloud/domain/health/series-selector';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import { causeOf, ProbeFailure, send } from './http-exchange.ts';

export interface MetricSample extends Series {
  readonly name: string;
}

const NAME = /^\s*([^\s{#]+)/;
/** The series and its value. A timestamp or an exemplar may follow. */
const SAMPLE = /^\s*([^\s{]+\s*\{(?:[^"}]|"(?:[^"\\]|\\.)*")*\}|[^\s{]+)\s*(\S+)/;

const MAX_PAGE_MIB = 128;
/** No real sample is this long; the limit keeps a page without line breaks out of memory. */
const MAX_LINE_BYTES = 64 * 1024;
const NEWLINE = 0x0a;

/** The samples, or the reason that the scrape failed. */
export interface Scrape {
  readonly samples: readonly MetricSample[];
  /** Empty on success. */
  readonly error: string;
}

/** Streams the node's Prometheus endpoint and keeps the metrics of these names. Never throws. */
export async function scrapeMetrics(
  url: string,
  names: readonly string[],
  timeoutMs: number = DEFAULT_PROBE_TIMEOUT_MS,
): Promise<Scrape> {
  if (names.length === 0) return { samples: [], error: '' };
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    return { samples: await readSamples(await send(new URL(url), signal), new Set(names)), error: '' };
  } catch (error) {
    return { samples: [], error: `${maskUrls(url)} ${causeOf(error, signal, timeoutMs)}` };
  }
}

async function readSamples(response: IncomingMessage, wanted: ReadonlySet<string>): Promise<MetricSample[]> {
  if (response.statusCode !== 200) {
    response.destroy();
    throw new ProbeFailure(`answered ${response.statusCode}`);
  }
  const samples: MetricSample[] = [];
  for await (const lines of linesOf(response)) {
    for (const line of lines) {
      const sample = parseSample(line, wanted);
      if (sample) samples.push(sample);
    }
    if (samples.length > MAX_SERIES)
      throw new ProbeFailure(`answered more than ${MAX_SERIES} series of the profile's metrics`);
  }
  return samples;
}

/** The complete lines of each chunk. */
async function* linesOf(body: AsyncIterable<Buffer>): AsyncGenerator<string[]> {
  let bytes = 0;
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > MAX_PAGE_MIB * 1024 * 1024) throw new ProbeFailure(`answered more than ${MAX_PAGE_MIB} MiB`);
    const data = Buffer.concat([rest, chunk]);
    const end = data.lastIndexOf(NEWLINE) + 1;
    rest = data.subarray(end, end + MAX_LINE_BYTES);
    yield data.toString('utf8', 0, end).split('\n');
  }
  yield [rest.toString('utf8')];
}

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
