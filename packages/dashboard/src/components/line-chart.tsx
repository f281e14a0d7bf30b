import { Text, useComputedColorScheme } from '@mantine/core';
import { useEffect, useRef, useState } from 'react';
import type { ChartData } from './draw-chart.ts';

/** A chart over time. Its library is downloaded when the first one is shown. */
export function LineChart({ label, data }: { readonly label: string; readonly data: ChartData }) {
  const box = useRef<HTMLDivElement>(null);
  const [failed, setFailed] = useState(false);
  const scheme = useComputedColorScheme();
  // The parent is drawn with every event of the rollout, which must not reset the cursor or the zoom.
  const content = JSON.stringify(data);
  // biome-ignore lint/correctness/useExhaustiveDependencies: a canvas keeps its colours when the scheme changes
  useEffect(() => {
    const removed = new AbortController();
    import('./draw-chart.ts').then(
      ({ drawChart }) => {
        if (box.current && !removed.signal.aborted) drawChart(box.current, data, removed.signal);
      },
      // An upgrade of the control plane removes the files of the page that is still open.
      () => setFailed(true),
    );
    return () => removed.abort();
  }, [content, scheme]);
  if (failed) return <Text c="dimmed">Could not load the chart. Reload the page.</Text>;
  return <div ref={box} className="line-chart" role="img" aria-label={label} />;
}
