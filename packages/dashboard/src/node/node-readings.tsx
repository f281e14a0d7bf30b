import './node.css';
import { lagText, noLagText, readingText } from '@hoodcloud/contracts/http/component-text';
import type { NodeMetrics } from '@hoodcloud/contracts/http/node-monitoring';
import type { NodeDetail } from '@hoodcloud/contracts/http/nodes';
import { bytesText } from '@hoodcloud/domain/release/bytes-text';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { NativeSelect } from '@mantine/core';
import { type ReactNode, useState } from 'react';
import { Figure } from '../components/figure.tsx';
import { LineChart } from '../components/line-chart.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Section } from '../components/section.tsx';
import { Untrusted } from '../components/untrusted.tsx';
import { useNow } from '../components/use-now.ts';
import { useNodeMetrics } from '../live/queries.ts';

/** In minutes. */
const PERIODS = [
  { value: '15', label: 'Last 15 minutes' },
  { value: '60', label: 'Last hour' },
  { value: '360', label: 'Last 6 hours' },
  { value: '1440', label: 'Last day' },
];

/** Lag, block age, peers and memory. Of several components it shows the fewest peers and the total memory. */
export function NodeFigures({
  node,
  isCurrent,
}: {
  readonly node: NodeDetail;
  readonly isCurrent: boolean;
}): ReactNode {
  const now = useNow().getTime();
  const { online, height, height_grew_at: grewAt, readings = [] } = node;
  const peers = readings.flatMap((one) => one.peers ?? []);
  const memory = readings.reduce((sum, one) => sum + (one.memory_bytes ?? 0), 0);
  const absent = online ? 'not reported' : 'the agent is offline';
  const note = (text: string): ReactNode => <Untrusted text={isCurrent ? text : 'when last seen'} />;
  const readingNote = (field: 'peers' | 'memory_bytes', ofOne: string): ReactNode => {
    const each = readingText(node, field);
    return note(each === null ? absent : readings.length > 1 ? each : ofOne);
  };
  return (
    <dl className="figures node-figures" data-current={isCurrent}>
      <Figure name="Lag" value={lagText(node) ?? '–'}>
        {note(node.lag_blocks == null ? noLagText(node) : 'behind its chain')}
      </Figure>
      <Figure name="Block age" value={online && grewAt ? renderDuration(now - Date.parse(grewAt)) : '–'}>
        {note(online && grewAt ? `since it reported ${height?.toLocaleString('en')}` : absent)}
      </Figure>
      <Figure name="Peers" value={peers.length > 0 ? Math.min(...peers) : '–'}>
        {readingNote('peers', 'connected')}
      </Figure>
      <Figure name="Memory" value={memory > 0 ? bytesText(memory) : '–'}>
        {readingNote('memory_bytes', 'resident')}
      </Figure>
    </dl>
  );
}

/** A chart of each reading that the node has reported. A gap is a time without heartbeats. */
export function NodeCharts({ nodeId }: { readonly nodeId: string }): ReactNode {
  const [minutes, setMinutes] = useState('60');
  const period = (
    <NativeSelect
      size="xs"
      aria-label="Period"
      data={PERIODS}
      value={minutes}
      onChange={(event) => setMinutes(event.currentTarget.value)}
    />
  );
  return (
    <Section title="Metrics" aside={period}>
      <Loaded query={useNodeMetrics(nodeId, minutes)} what="the charts">
        {(metrics) => <Charts metrics={metrics} />}
      </Loaded>
    </Section>
  );
}

function Charts({ metrics: { times, height, lag_blocks, components } }: { readonly metrics: NodeMetrics }): ReactNode {
  const charts = [
    { name: 'Height', values: height },
    { name: 'Lag in blocks', values: lag_blocks },
    ...components.flatMap(({ binary_name, peers, memory_bytes }) => {
      const of = components.length > 1 ? ` of ${binary_name}` : '';
      const megabytes = memory_bytes.map((bytes) => bytes && Math.round(bytes / 2 ** 20));
      return [
        { name: `Peers${of}`, values: peers },
        { name: `Memory${of} in MB`, values: megabytes },
      ];
    }),
  ]
    .map((chart) => ({ ...chart, known: chart.values.filter((value) => value !== null) }))
    .filter(({ known }) => known.length > 0);
  if (charts.length === 0) return <p className="section-note">No readings are stored for this time.</p>;
  return (
    <div className="node-charts">
      {charts.map(({ name, values, known }) => (
        <div key={name}>
          <h3>
            <Untrusted text={name} />
          </h3>
          <LineChart
            label={`${name}: between ${Math.min(...known)} and ${Math.max(...known)}, last ${known.at(-1)}`}
            data={{
              times,
              lines: [{ name, values, leads: true, markAt: null }],
              fromZero: values !== height,
              whole: true,
            }}
          />
        </div>
      ))}
    </div>
  );
}
