import type { RolloutMetrics } from '@hoodcloud/contracts/http/rollout-history';
import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { Text } from '@mantine/core';
import type { ReactNode } from 'react';
import { LineChart } from '../../components/line-chart.tsx';
import { Loaded } from '../../components/loaded.tsx';
import { Panel } from '../../components/panel.tsx';
import { useRolloutMetrics } from '../../live/queries.ts';

type Series = RolloutMetrics['series'][number];

const CHARTS = [
  { title: 'Height', values: 'height', summary: 'blocks_per_minute', unit: 'Blocks per minute' },
  { title: 'Peers', values: 'peers', summary: 'median_peers', unit: 'Median peers' },
] as const;

/** Charts of height and peers with the canary beside the rest, each with its figures as a table. */
export function BeforeAndAfter({ rollout }: { readonly rollout: RolloutView }) {
  const query = useRolloutMetrics(rollout.id);
  return (
    <Panel title="Before and after">
      <Loaded query={query} what="the charts">
        {(metrics) =>
          metrics.series.some(({ height, peers }) => hasValues(height) || hasValues(peers)) ? (
            <div className="charts">
              {CHARTS.map((chart) => (
                <Chart key={chart.title} chart={chart} metrics={metrics} strategy={rollout.strategy} />
              ))}
            </div>
          ) : (
            <Text c="dimmed">
              No heights or peers are stored for this time. Heartbeats are kept for a day by default.
            </Text>
          )
        }
      </Loaded>
      <Memory rows={query.data?.memory ?? []} />
    </Panel>
  );
}

function Chart({
  chart: { title, values, summary, unit },
  metrics: { times, series },
  strategy,
}: {
  readonly chart: (typeof CHARTS)[number];
  readonly metrics: RolloutMetrics;
  readonly strategy: RolloutView['strategy'];
}) {
  const nameOf = ({ group }: Series) => {
    if (series.length === 1) return 'All nodes';
    if (group === 'rest') return 'The rest';
    return strategy === 'canary' ? 'Canary' : 'First batch';
  };
  const lines = series.map((one) => ({
    name: nameOf(one),
    leads: one.group === 'first_batch',
    values: one[values],
    markAt: one.started_at,
  }));
  return (
    <div>
      <h3 className="rollout-subtitle">{title}</h3>
      {lines.some((line) => hasValues(line.values)) ? (
        <>
          <LineChart
            label={`${title} over time. The table below has the figures.`}
            data={{ times, lines, fromZero: values === 'peers' }}
          />
          <table className="chart-figures">
            <thead>
              <tr>
                <th scope="col">{unit}</th>
                <th scope="col">Before</th>
                <th scope="col">After</th>
              </tr>
            </thead>
            <tbody>
              {series.map((one) => (
                <tr key={one.group}>
                  <th scope="row">
                    <i data-group={one.group} />
                    {nameOf(one)} <span className="batch-text">{sampleText(one)}</span>
                  </th>
                  <td>{figure(one[summary].before)}</td>
                  <td>{figure(one[summary].after)}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </>
      ) : (
        <Text c="dimmed" size="sm">
          Unknown: the chain's health rules read no such metric.
        </Text>
      )}
    </div>
  );
}

/** It has no colours of alarm: a restart empties caches, so a difference alone is no fault. */
function Memory({ rows }: { readonly rows: NonNullable<RolloutMetrics['memory']> }): ReactNode {
  if (rows.length === 0) return null;
  const most = Math.max(1, ...rows.map(({ now_bytes }) => now_bytes));
  return (
    <>
      <h3 className="rollout-subtitle">Memory</h3>
      <table className="chart-figures" aria-label="Memory">
        <thead>
          <tr>
            <th scope="col">Median resident memory</th>
            <th scope="col">Before</th>
            <th scope="col">Now</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((one) => (
            <tr key={`${one.node_type} ${one.group}`}>
              <th scope="row">
                <div className="memory-row">
                  <span>
                    {one.node_type}, {one.group} <span className="batch-text">{sampleText(one)}</span>
                  </span>
                  <span
                    className="memory-bar"
                    data-group={one.group}
                    style={{ width: `${(100 * one.now_bytes) / most}%` }}
                  />
                </div>
              </th>
              <td>{one.before_bytes === null ? '–' : bytesText(one.before_bytes)}</td>
              <td>{bytesText(one.now_bytes)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <div className="batch-text">Memory never pauses a rollout. A node that has just restarted has empty caches.</div>
    </>
  );
}

const hasValues = (values: readonly (number | null)[]): boolean => values.some((value) => value !== null);

const figure = (value: number | null): string => value?.toLocaleString('en', { maximumFractionDigits: 1 }) ?? '–';

function sampleText({ nodes, sampled_nodes: sampled }: Pick<Series, 'nodes' | 'sampled_nodes'>): string {
  if (sampled < nodes) return `sample of ${sampled} in ${nodes.toLocaleString('en')}`;
  return nodes === 1 ? '1 node' : `${nodes} nodes`;
}
