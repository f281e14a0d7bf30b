import type { RolloutDetail } from '@hoodcloud/contracts/http/rollout-views';
import { thresholdText } from '@hoodcloud/contracts/http/view-text';
import { Text } from '@mantine/core';

/** The failure ratio (the bar) against the threshold that pauses the rollout (the line). */
export function ThresholdGauge({ rollout }: { readonly rollout: RolloutDetail }) {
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
