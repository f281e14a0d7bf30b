import type { ComponentHealthRules } from '@hoodcloud/contracts/files/chain-profile';
import { DEFAULT_MAX_LAG_BLOCKS } from '@hoodcloud/domain/health/height-progress';
import { heightOf } from '@hoodcloud/domain/health/series-selector';
import type { ApplicationHealth, SyncStatus } from '@hoodcloud/domain/state/node-state';
import {
  compileHealthExpression,
  type HealthExpression,
  type MetricValues,
  metricNameOf,
  selectSeries,
} from '../manifests/health-expression.ts';
import { probeValueNames } from '../manifests/wire-probes.ts';

/** Causes come from the host and are stored with every heartbeat. */
export const MAX_CAUSE_LENGTH = 500;

/** The result of evaluating one set of metrics with one set of rules. */
export interface ComponentEvaluation {
  readonly application_health: ApplicationHealth;
  readonly sync_status: SyncStatus;
  readonly height: number | null;
  /** Null when there is no `ready_expression`, or its metrics are missing. */
  readonly ready: boolean | null;
  /** How many blocks its reference endpoint is ahead; absent if it has none, or is not behind. */
  readonly behind?: number;
  /** It calls itself synced, but is too far behind its reference or the other nodes. */
  readonly lagging?: true;
  /** Each `healthy_expression` that is false, with the values that it read; absent if there is none. */
  readonly unmet?: readonly string[];
  /** Why part of the result is unknown; absent when everything is known. */
  readonly error?: string;
  /** Why the component cannot be checked. If it is set, the other fields are those of its node. */
  readonly unprobed?: string;
}

/** What an agent reports about a component's probes, besides their values. */
export interface ProbeFacts {
  /** Per missing probe value: the reason. */
  readonly valueErrors?: Readonly<Record<string, string>>;
  readonly referenceHeight?: bigint | undefined;
  readonly referenceError?: string;
}

export interface ComponentEvaluator {
  readonly metricNames: readonly string[];
  readonly evaluate: (metrics: MetricValues, facts: ProbeFacts) => ComponentEvaluation;
}

/** @throws HealthExpressionError, though never for a profile that loaded successfully */
export function compileComponentEvaluator(rules: ComponentHealthRules): ComponentEvaluator {
  const healthy = compileHealthExpression(rules.healthy_expression);
  const synced = compileHealthExpression(rules.synced_expression);
  const ready = rules.ready_expression ? compileHealthExpression(rules.ready_expression) : null;
  const { height_metric: heightMetric } = rules;
  const names = [healthy, synced, ready].flatMap((expression) => expression?.metricNames ?? []);
  const probeValues = probeValueNames(rules);
  const maxLag = rules.reference?.max_lag_blocks ?? DEFAULT_MAX_LAG_BLOCKS;
  return {
    metricNames: heightMetric ? [...names, metricNameOf(heightMetric)] : names,
    evaluate: (metrics, { valueErrors = {}, referenceHeight = 0n, referenceError }) => {
      const causes = new Set<string>();
      const problemOf = (selector: string): string | null => {
        const { length } = selectSeries(metrics, selector);
        if (length > 0) return length === 1 ? null : ambiguous(selector, length);
        if (Object.hasOwn(valueErrors, selector)) return String(valueErrors[selector]).slice(0, MAX_CAUSE_LENGTH);
        if (probeValues.includes(selector)) return `no ${selector} was reported: the agent may be too old for probes`;
        return `the metrics page has no series ${selector}`;
      };
      const evaluate = (field: string, expression: HealthExpression): boolean | null => {
        const holds = expression.evaluate(metrics);
        if (holds === null) for (const cause of unknownCauses(field, expression, problemOf)) causes.add(cause);
        return holds;
      };
      const isHealthy = evaluate('healthy_expression', healthy);
      const isSynced = evaluate('synced_expression', synced);
      const isReady = ready && evaluate('ready_expression', ready);
      const height = heightMetric ? heightOf(selectSeries(metrics, heightMetric)) : null;
      if (heightMetric && height === null) {
        causes.add(problemOf(heightMetric) ?? `${heightMetric} is not a height`);
      }
      if (referenceError) causes.add(referenceError.slice(0, MAX_CAUSE_LENGTH));
      const behind = height === null ? 0 : Number(referenceHeight) - height;
      return {
        application_health: isHealthy === null ? 'unknown' : isHealthy ? 'ok' : 'degraded',
        sync_status: isSynced === null ? 'unknown' : isSynced && behind <= maxLag ? 'synced' : 'syncing',
        height,
        ready: isReady,
        ...(isHealthy === false && { unmet: [withValues(rules.healthy_expression, healthy, metrics)] }),
        ...(behind > 0 && { behind }),
        ...(isSynced && behind > maxLag && { lagging: true }),
        ...(causes.size > 0 && { error: [...causes].join('; ') }),
      };
    },
  };
}

/** Such as `metrics.peers >= 3, where peers is 1`. */
function withValues(source: string, { selectors }: HealthExpression, metrics: MetricValues): string {
  const values = selectors.flatMap((selector) => {
    const [only, ...others] = selectSeries(metrics, selector);
    return only === undefined || others.length > 0 ? [] : `${selector} is ${only.value}`;
  });
  const rule = source.trim().replace(/\s+/g, ' ');
  return (values.length === 0 ? rule : `${rule}, where ${values.join(' and ')}`).slice(0, MAX_CAUSE_LENGTH);
}

function unknownCauses(
  field: string,
  { selectors }: HealthExpression,
  problemOf: (selector: string) => string | null,
): string[] {
  const problems = selectors.flatMap((selector) => problemOf(selector) ?? []);
  return problems.length > 0 ? problems : [`${field} does not evaluate to true or false`];
}

function ambiguous(selector: string, series: number): string {
  return `${selector} matches ${series} series, so the profile must select one by its labels`;
}
