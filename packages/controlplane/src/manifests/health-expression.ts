import { celEnv, isCelError, parse, plan } from '@bufbuild/cel';
import {
  matchingSeries,
  parseSeriesSelector,
  SELECTOR_SYNTAX,
  type Series,
} from '@hoodcloud/domain/health/series-selector';
import { type ExpressionSyntax, readSyntax } from './expression-syntax.ts';
import { isDeeperThan } from './expression-tree.ts';

/** Metrics of one component by name; a metric that was not there is absent. */
export type MetricValues = Readonly<Record<string, readonly Series[]>>;

/** A chain's CEL expression, checked and ready. */
export interface HealthExpression extends Pick<ExpressionSyntax, 'required' | 'nonNumeric'> {
  readonly text: string;
  /** Names of the metrics it reads: what the agent is asked to send. */
  readonly metricNames: readonly string[];
  /** The same metrics as written in the expression, with their labels. */
  readonly selectors: readonly string[];
  /** Null when the result is unknown because of a missing metric or a type error. That never counts as true. */
  evaluate(metrics: MetricValues): boolean | null;
}

/** The expression can't be used; the message says why. */
export class HealthExpressionError extends Error {
  readonly code = 'health_expression';
}

const ENVIRONMENT = celEnv();
/** Expressions run for every heartbeat and cannot be interrupted. A usual one takes fewer than 100 steps. */
const MAX_STEPS = 100_000;
const MAX_CHARACTERS = 20_000;
/** The library plans and evaluates by recursion. */
const MAX_DEPTH = 250;

/**
 * Parses an expression and refuses names that no metric can have.
 * @throws HealthExpressionError
 */
export function compileHealthExpression(text: string): HealthExpression {
  const { evaluate, ...compiled } = compileExpression(text, true);
  return {
    ...compiled,
    evaluate: (metrics) => {
      const result = evaluate(metrics);
      return typeof result === 'boolean' ? result : null;
    },
  };
}

/** A chain's CEL expression that evaluates to a number. */
export interface NumberExpression extends Omit<HealthExpression, 'evaluate'> {
  /** Null when the result is unknown or not a finite number. */
  evaluate(metrics: MetricValues): number | null;
}

/**
 * Compiles a numeric expression.
 * @throws HealthExpressionError
 */
export function compileNumberExpression(text: string): NumberExpression {
  const { evaluate, ...compiled } = compileExpression(text, false);
  return {
    ...compiled,
    evaluate: (metrics) => {
      const result = evaluate(metrics);
      const value = typeof result === 'bigint' ? Number(result) : result;
      return typeof value === 'number' && Number.isFinite(value) ? value : null;
    },
  };
}

interface Compiled extends Omit<HealthExpression, 'evaluate'> {
  /** null: an error, such as a metric that is absent. */
  evaluate(metrics: MetricValues): unknown;
}

function compileExpression(text: string, isCondition: boolean): Compiled {
  if (text.length > MAX_CHARACTERS) {
    throw new HealthExpressionError(`is longer than the limit of ${MAX_CHARACTERS} characters`);
  }
  const ast = parseExpression(text);
  if (isDeeperThan(ast.expr, MAX_DEPTH)) {
    throw new HealthExpressionError(`is nested more than ${MAX_DEPTH} levels deep`);
  }
  const evaluatePlanned = plan(ENVIRONMENT, ast);
  const { unknownNames: unknown, selectors, required, nonNumeric, steps } = readSyntax(ast.expr, isCondition);
  if (unknown.length > 0) {
    throw new HealthExpressionError(
      `unknown name "${unknown[0]}": an expression reads metrics.NAME or series.NAME, e.g. metrics.up == 1`,
    );
  }
  if (steps > MAX_STEPS) {
    throw new HealthExpressionError(
      `is too costly: its nested loops take about ${steps} steps for each heartbeat, and the limit is ${MAX_STEPS}`,
    );
  }
  const invalid = selectors.find((selector) => parseSeriesSelector(selector) === null);
  if (invalid !== undefined) throw new HealthExpressionError(`"${invalid}" must be ${SELECTOR_SYNTAX}`);
  const labelled = selectors.filter((selector) => metricNameOf(selector) !== selector);
  return {
    text,
    selectors,
    required,
    nonNumeric,
    metricNames: [...new Set(selectors.map(metricNameOf))],
    evaluate: (all) => {
      const selected = labelled.map((selector) => [selector, selectSeries(all, selector)] as const);
      const metrics = { ...all, ...Object.fromEntries(selected.filter(([, series]) => series.length > 0)) };
      const result = evaluatePlanned({ metrics: singleValues(metrics), series: metrics as never });
      return isCelError(result) ? null : result;
    },
  };
}

/** The metric that an agent must send for a selector. */
export function metricNameOf(selector: string): string {
  return parseSeriesSelector(selector)?.name ?? selector;
}

/** The series that a selector matches. */
export function selectSeries(metrics: MetricValues, selector: string): readonly Series[] {
  const parsed = parseSeriesSelector(selector);
  if (parsed === null || !Object.hasOwn(metrics, parsed.name)) return [];
  return matchingSeries(parsed, metrics[parsed.name] ?? []);
}

function parseExpression(text: string) {
  try {
    return parse(text);
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    throw new HealthExpressionError(`not a CEL expression: ${cause.split('\n')[0]}`, { cause: error });
  }
}

function singleValues(metrics: MetricValues): Record<string, number> {
  const values: Record<string, number> = {};
  for (const [name, [first, ...others]] of Object.entries(metrics)) {
    if (first && others.length === 0) values[name] = first.value;
  }
  return values;
}
