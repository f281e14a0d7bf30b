import type { ComponentHealthRules } from '@hoodcloud/contracts/files/chain-profile';
import { heightOf } from '@hoodcloud/domain/health/series-selector';
import type { ApplicationHealth, SyncStatus } from '@hoodcloud/domain/state/node-state';
import {
  compileHealthExpression,
  type HealthExpression,
  type MetricValues,
  metricNameOf,
  selectSeries,
} from '../manifests/health-expression.ts';

/** The result of evaluating one set of metrics with one set of rules. */
export interface ComponentEvaluation {
  readonly application_health: ApplicationHealth;
  readonly sync_status: SyncStatus;
  readonly height: number | null;
  /** Null when there is no `ready_expression`, or its metrics are missing. */
  readonly ready: boolean | null;
  /** Why part of the result is unknown; absent when everything is known. */
  readonly error?: string;
}

export interface ComponentEvaluator {
  readonly metricNames: readonly string[];
  readonly evaluate: (metrics: MetricValues) => ComponentEvaluation;
}

/** @throws HealthExpressionError, though never for a profile that loaded successfully */
export function compileComponentEvaluator(rules: ComponentHealthRules): ComponentEvaluator {
  const healthy = compileHealthExpression(rules.healthy_expression);
  const synced = compileHealthExpression(rules.synced_expression);
  const ready = rules.ready_expression ? compileHealthExpression(rules.ready_expression) : null;
  const { height_metric: heightMetric } = rules;
  const names = [healthy, synced, ready].flatMap((expression) => expression?.metricNames ?? []);
  return {
    metricNames: heightMetric ? [...names, metricNameOf(heightMetric)] : names,
    evaluate: (metrics) => {
      const causes = new Set<string>();
      const evaluate = (field: string, expression: HealthExpression): boolean | null => {
        const holds = expression.evaluate(metrics);
        if (holds === null) for (const cause of unknownCauses(field, expression, metrics)) causes.add(cause);
        return holds;
      };
      const isHealthy = evaluate('healthy_expression', healthy);
      const isSynced = evaluate('synced_expression', synced);
      const isReady = ready && evaluate('ready_expression', ready);
      const height = heightMetric ? heightOf(selectSeries(metrics, heightMetric)) : null;
      if (heightMetric && height === null) {
        causes.add(seriesProblem(heightMetric, metrics) ?? `${heightMetric} is not a height`);
      }
      return {
        application_health: isHealthy === null ? 'unknown' : isHealthy ? 'ok' : 'degraded',
        sync_status: isSynced === null ? 'unknown' : isSynced ? 'synced' : 'syncing',
        height,
        ready: isReady,
        ...(causes.size > 0 && { error: [...causes].join('; ') }),
      };
    },
  };
}

function unknownCauses(field: string, { selectors }: HealthExpression, metrics: MetricValues): string[] {
  const problems = selectors.flatMap((selector) => seriesProblem(selector, metrics) ?? []);
  return problems.length > 0 ? problems : [`${field} does not evaluate to true or false`];
}

function seriesProblem(selector: string, metrics: MetricValues): string | null {
  const { length } = selectSeries(metrics, selector);
  if (length === 0) return `the metrics page has no series ${selector}`;
  return length === 1 ? null : `${selector} matches ${length} series, so the profile must select one by its labels`;
}
