import { heightOf, matchingSeries, parseSeriesSelector } from '@hoodcloud/domain/health/series-selector';
import { scrapeMetrics } from './metrics-scrape.ts';
import type { MetricSample } from './prometheus-text.ts';

/** The node's height by a series selector; null when the page can't be read or gives no single height. */
export async function readHeight(url: string, selectorText: string, timeoutMs?: number): Promise<number | null> {
  const name = parseSeriesSelector(selectorText)?.name;
  return name === undefined ? null : heightIn((await scrapeMetrics(url, [name], timeoutMs)).samples, selectorText);
}

/** The height among samples that were read already. */
export function heightIn(samples: readonly MetricSample[], selectorText: string): number | null {
  const selector = parseSeriesSelector(selectorText);
  if (selector === null) return null;
  return heightOf(
    matchingSeries(
      selector,
      samples.filter(({ name }) => name === selector.name),
    ),
  );
}
