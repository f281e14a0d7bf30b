import type { NodeTimeline } from '@hoodcloud/contracts/http/rollout-history';
import type { RolloutView } from '@hoodcloud/contracts/http/rollout-views';
import {
  type AttemptSpans,
  attemptSpans,
  downtimeText,
  PHASE_NAMES,
  phasesText,
  type Span,
} from '@hoodcloud/contracts/http/timeline-text';
import { batchName } from '@hoodcloud/contracts/http/view-text';
import { renderDuration } from '@hoodcloud/domain/time/duration-text';
import { localClock, localTime } from '../../api/local-time.ts';
import { linkTo } from '../../components/page-link.tsx';
import { StatusMark } from '../../components/status-mark.tsx';
import { useNow } from '../../components/use-now.ts';

const DAY_MS = 86_400_000;

/** One bar per node, split by phase, with the downtime underneath. */
export function PhaseChart({
  rollout,
  nodes,
  aligned,
}: {
  readonly rollout: Pick<RolloutView, 'strategy'>;
  readonly nodes: readonly NodeTimeline[];
  /** Starts every bar at the left, so that durations can be compared. */
  readonly aligned: boolean;
}) {
  const now = useNow().getTime();
  const rows = nodes.map((node) => ({ node, spans: attemptSpans(node, now) }));
  const first = Math.min(...rows.map(({ spans }) => spans.from));
  const originOf = (spans: Span) => (aligned ? spans.from : first);
  const length = Math.max(1000, ...rows.map(({ spans }) => spans.to - originOf(spans)));
  const clock = (ms: number) => (length > DAY_MS ? localTime(new Date(ms).toISOString()).slice(5, 16) : localClock(ms));
  return (
    <div className="phase-chart">
      <div className="phase-row phase-axis" aria-hidden>
        <div className="phase-track">
          {[0, 0.5, 1].map((share) => (
            <span key={share}>{aligned ? renderDuration(share * length) : clock(first + share * length)}</span>
          ))}
        </div>
      </div>
      <ul aria-label="Phases of each node">
        {rows.map(({ node, spans }) => (
          <li key={node.node_id} className="phase-row">
            <span>
              {linkTo('node', node.node_id, node.node_name)}
              {batchName(rollout, node.batch_index) === 'canary' && <span className="batch-text"> canary</span>}
            </span>
            <Track spans={spans} origin={originOf(spans)} length={length} />
            <span className="phase-result">
              {node.status === 'succeeded' && node.downtime_ms !== null ? null : <StatusMark status={node.status} />}
              {node.downtime_ms !== null && ` (${downtimeText(node.downtime_ms)} from stop to start)`}
            </span>
          </li>
        ))}
      </ul>
    </div>
  );
}

function Track({
  spans,
  origin,
  length,
}: {
  readonly spans: AttemptSpans;
  readonly origin: number;
  readonly length: number;
}) {
  const place = ({ from, to }: Span) => ({
    left: `${((from - origin) / length) * 100}%`,
    width: `${((to - from) / length) * 100}%`,
  });
  const whole = `Started at ${localClock(spans.from)}: ${phasesText(spans)}`;
  return (
    <div className="phase-track" role="img" aria-label={whole} title={whole}>
      <i style={place(spans)} />
      {spans.phases.map((span) => (
        <i key={`${span.phase} ${span.from}`} data-phase={span.phase} style={place(span)} />
      ))}
      {spans.down && <i data-phase="down" style={place(spans.down)} />}
    </div>
  );
}

export function PhaseLegend() {
  return (
    <ul className="bar-legend phase-legend" aria-hidden>
      {[...Object.entries(PHASE_NAMES), ['down', 'stop to start']].map(([phase, name]) => (
        <li key={phase}>
          <i data-phase={phase} />
          {name}
        </li>
      ))}
    </ul>
  );
}
