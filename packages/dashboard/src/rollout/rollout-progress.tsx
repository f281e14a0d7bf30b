import type { RolloutBatchesView } from '@hoodcloud/contracts/http/rollout-node-views';
import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { advisedControls, countedStatusText, progressOf, thresholdText } from '@hoodcloud/contracts/http/view-text';
import type { NodeUpgradeStatus } from '@hoodcloud/domain/state/node-upgrade-status';
import { Text } from '@mantine/core';
import { Ago } from '../components/ago.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Panel } from '../components/panel.tsx';
import { BarLegend, type BarPart, StackedBar } from '../components/stacked-bar.tsx';
import { Why } from '../components/why.tsx';
import { useRolloutBatches } from '../live/queries.ts';
import { BatchPicture } from './batch-picture.tsx';
import { RolloutStatus } from './rollout-status.tsx';

/** In the order of the bar, which fills from the left. */
const COLORS: Readonly<Record<NodeUpgradeStatus, string>> = {
  succeeded: 'var(--good)',
  rolled_back: 'var(--warn)',
  failed: 'var(--bad)',
  validating: 'var(--health-check)',
  in_progress: 'var(--busy)',
  pending: 'var(--track)',
  skipped: 'var(--quiet)',
};

/** How far a rollout has got, what it is doing now, and its batches. */
export function RolloutProgress({ rollout }: { readonly rollout: RolloutDetail }) {
  const batches = useRolloutBatches(rollout.id);
  const parts = partsOf(rollout, batches.data);
  return (
    <div className="rollout-top">
      <Panel title="Progress">
        <div className="rollout-headline">
          <strong>{progressOf(rollout)}</strong>
          <span>
            <RolloutStatus rollout={rollout} />{' '}
            <span className="batch-text">
              (status changed <Ago at={rollout.status_changed_at} />)
            </span>
          </span>
        </div>
        <div className="rollout-bar">
          <StackedBar parts={parts} />
          <BarLegend parts={parts} />
        </div>
        <Why
          title={rollout.status === 'running' ? 'Now' : 'Reason'}
          reasons={rollout.why}
          controls={advisedControls(rollout)}
        />
      </Panel>
      <Panel title="Batches">
        <Loaded query={batches} what="the batches">
          {(of) => <BatchPicture rollout={rollout} batches={of} />}
        </Loaded>
        <h3 className="rollout-subtitle">Failure threshold</h3>
        <ThresholdGauge rollout={rollout} />
      </Panel>
    </div>
  );
}

function partsOf(rollout: RolloutDetail, batches: RolloutBatchesView | undefined): BarPart[] {
  const counts = batches?.items.flatMap((range) => range.counts) ?? [];
  return Object.entries(COLORS).map(([status, color]) => ({
    name: countedStatusText(rollout, status),
    count: counts.reduce((sum, one) => sum + (one.status === status ? one.nodes : 0), 0),
    color,
  }));
}

/** The failure ratio (the bar) against the threshold that pauses the rollout (the line). */
function ThresholdGauge({ rollout }: { readonly rollout: RolloutDetail }) {
  const { attempted_nodes: attempted, counted_failures: failed, failure_threshold: limit } = rollout;
  const ratio = attempted === 0 ? 0 : failed / attempted;
  const scale = Math.max(limit, ratio, 0.01) * 1.25;
  return (
    <div>
      <div className="gauge" data-over={ratio > limit} aria-hidden>
        <div className="gauge-fill" style={{ width: `${Math.min(100, (ratio / scale) * 100)}%` }} />
        <div className="gauge-limit" style={{ left: `${(limit / scale) * 100}%` }} />
      </div>
      <Text size="sm" mt="xs">
        {thresholdText(rollout)}
      </Text>
    </div>
  );
}
