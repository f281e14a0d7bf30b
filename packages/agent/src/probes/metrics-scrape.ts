import type { IncomingMessage } from 'node:http';
import { DEFAULT_PROBE_TIMEOUT_MS, MAX_SERIES } from '@hoodcloud/domain/health/probe-value';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import { causeOf, ProbeFailure, send } from './http-exchange.ts';
import { type MetricSample, parseSample } from './prometheus-text.ts';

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
