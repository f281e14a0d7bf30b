import { NO_PROBE } from '@hoodcloud/domain/health/probe-value';
import { heightOf, wholeValues } from '@hoodcloud/domain/health/series-selector';
import type { NodeDuty } from '@hoodcloud/domain/node/node-duty';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import type { Signing } from '@hoodcloud/domain/signing/signing';
import type { ApplicationHealth, SyncStatus } from '@hoodcloud/domain/state/node-state';
import {
  compileHealthExpression,
  compileNumberExpression,
  type MetricValues,
  metricNameOf,
  selectSeries,
} from '../manifests/health-expression.ts';
import type { ChainHealth } from './chain-health.ts';
import {
  type ComponentEvaluation,
  compileComponentEvaluator,
  MAX_CAUSE_LENGTH,
  type ProbeFacts,
} from './component-evaluator.ts';

/** The fields of a component's report that evaluation needs. */
export interface EvaluatedComponent extends ProbeFacts {
  readonly binaryName: string;
  readonly active: boolean;
  readonly mainPid: number;
  readonly activating?: boolean;
  readonly metricsError?: string;
  readonly signing?:
    | {
        readonly unit?: string;
        readonly error?: string;
        readonly keys?: object | undefined;
        readonly currentTurn?: bigint | undefined;
      }
    | undefined;
  readonly metrics: readonly {
    readonly name: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly value: number;
  }[];
}

/** A heartbeat evaluated with the chain's expressions. `stalled` depends on the fleet and is decided later. */
export interface Evaluation extends ComponentEvaluation {
  /** The result for each component; absent for a node with one component. */
  readonly components?: readonly (ComponentEvaluation & { readonly binary_name: string })[];
  /** Absent when the chain has no duties. */
  readonly duties?: readonly NodeDuty[];
  /** The value of `signing_expression`; null if its metrics are missing, and absent if the chain has none. */
  readonly signs?: boolean | null;
  /** Depends on earlier heartbeats, and is added later. */
  readonly signing?: Signing;
  /** By how much its newest block is older than usual; absent if that is little or unknown. */
  readonly head_delay_ms?: number;
}

const UNKNOWN = { application_health: 'unknown', sync_status: 'unknown', height: null, ready: null } as const;

/** A chain without a readable profile: nothing is known, which never counts as healthy. */
export const UNJUDGED: Evaluation = { ...UNKNOWN, error: "the chain's profile.yaml is missing or invalid" };

/** The node's own voting power and its chain's. */
export interface ReportedPower {
  readonly own: number | null;
  readonly total: number | null;
}

/** The expressions of one chain, compiled. */
export interface ChainEvaluator {
  /** Metrics that heartbeats must carry. */
  readonly metricNames: readonly string[];
  readonly evaluate: (components: readonly EvaluatedComponent[]) => Evaluation;
  /** Reads voting power from the metrics; null where they have none or the chain has no quorum guard. */
  readonly power: (components: readonly EvaluatedComponent[]) => ReportedPower;
}

/**
 * Compiles a chain's health rules.
 * @throws HealthExpressionError, though never for a profile that loaded successfully
 */
export function compileChainEvaluator(health: ChainHealth): ChainEvaluator {
  const ofChain = compileComponentEvaluator(health);
  const ofBinaries = new Map(
    (health.binaries ?? []).flatMap(({ name, health: own }) => (own ? [[name, compileComponentEvaluator(own)]] : [])),
  );
  const duties = (health.duties ?? []).flatMap(compileDuty);
  const names = new Set([ofChain, ...ofBinaries.values(), ...duties].flatMap(({ metricNames }) => metricNames));
  const signs = health.signing_expression ? compileHealthExpression(health.signing_expression) : null;
  for (const name of signs?.metricNames ?? []) names.add(name);
  const { quorum } = health;
  if (quorum) names.add(metricNameOf(quorum.power_metric)).add(metricNameOf(quorum.total_power_metric));

  /**
   * Evaluates a component's own metrics. The chain's expressions may span components, so they also see metrics that
   * only other components export.
   */
  const byProbe = (component: EvaluatedComponent, all: MetricValues): ComponentEvaluation => {
    if (component.metricsError)
      return { ...UNKNOWN, error: maskUrls(component.metricsError).slice(0, MAX_CAUSE_LENGTH) };
    const own = metricsByName([component]);
    const ofBinary = ofBinaries.get(component.binaryName);
    return ofBinary?.evaluate(own, component) ?? ofChain.evaluate({ ...all, ...own }, component);
  };
  return {
    metricNames: [...names].sort(),
    evaluate: (components) => {
      const all = metricsByName(components);
      const probed = components.filter(({ metricsError }) => metricsError !== NO_PROBE);
      const judged = new Map(probed.map((component) => [component, byProbe(component, all)]));
      const heights = probed.map((one) => heightOf(selectSeries(metricsByName([one]), health.height_metric ?? '')));
      const height = greatest(heights);
      const results = [...judged.values()];
      const behind = results.find((one) => one.height === height && one.behind !== undefined)?.behind;
      const worst = results.length === 0 ? unprobed(components) : worstOf(results);
      const node = { ...worst, height, ...(behind !== undefined && { behind }) };
      // A component without its own probe is judged by its node in a health check, but never shown as healthy.
      const each = components.map((one) => ({
        binary_name: one.binaryName,
        ...(judged.get(one) ?? { ...node, ...unprobedMark(one) }),
        ...down(one),
      }));
      return {
        ...node,
        ...components.map(down).find((found) => found !== undefined),
        ...(each.length > 1 && { components: each }),
        ...(signs && { signs: signs.evaluate(all) }),
        ...(duties.length > 0 && { duties: duties.map(({ evaluate }) => evaluate(all)) }),
      };
    },
    power: (components) => {
      const metrics = metricsByName(components);
      const own = wholeValues(selectSeries(metrics, quorum?.power_metric ?? ''));
      return {
        own: own.length === 0 ? null : own.reduce((sum, value) => sum + value, 0),
        total: greatest(wholeValues(selectSeries(metrics, quorum?.total_power_metric ?? ''))),
      };
    },
  };
}

/** Compiles one duty's expressions. Empty for a duty that is checked by a command on the host. */
function compileDuty({ name, free_expression, wait_seconds_expression }: NonNullable<ChainHealth['duties']>[number]) {
  if (free_expression === undefined) return [];
  const free = compileHealthExpression(free_expression);
  const wait = wait_seconds_expression === undefined ? null : compileNumberExpression(wait_seconds_expression);
  const metricNames = [...new Set([...free.metricNames, ...(wait?.metricNames ?? [])])];
  const evaluate = (metrics: MetricValues): NodeDuty => ({
    name,
    free: free.evaluate(metrics),
    waitSeconds: wait?.evaluate(metrics) ?? null,
    missing: free.selectors.filter((selector) => selectSeries(metrics, selector).length === 0),
  });
  return [{ metricNames, evaluate }];
}

/** All components' samples by metric name. The object has a null prototype because the names come from the host. */
function metricsByName(components: readonly EvaluatedComponent[]): MetricValues {
  const byName: Record<string, { labels: Readonly<Record<string, string>>; value: number }[]> = Object.create(null);
  for (const { name, labels, value } of components.flatMap((component) => component.metrics)) {
    const series = byName[name] ?? [];
    series.push({ labels, value });
    byName[name] = series;
  }
  return byName;
}

/** A component that does not run is critical whatever its last metrics say. */
function down({ active, mainPid, activating }: EvaluatedComponent): Pick<Evaluation, 'application_health'> | undefined {
  return (active && mainPid !== 0) || activating ? undefined : { application_health: 'critical' };
}

const WORST_HEALTH: readonly ApplicationHealth[] = ['degraded', 'unknown', 'ok'];
const WORST_SYNC: readonly SyncStatus[] = ['unknown', 'syncing', 'synced'];

/** An Ethereum validator client of which the profile reads nothing. */
function isValidatorClient({ signing, metricsError }: EvaluatedComponent): boolean {
  return signing?.unit === 'epoch' && metricsError === NO_PROBE;
}

/** For a profile with probes, the agent says which endpoint is missing. */
function unprobed(components: readonly EvaluatedComponent[]): ComponentEvaluation {
  const signing = components.find(isValidatorClient)?.signing;
  // Its beacon node is on another host, so its keys or attestations are all that there is to read.
  if (signing?.keys || (signing?.currentTurn !== undefined && !signing.error)) {
    return { ...UNKNOWN, application_health: 'ok', sync_status: 'synced' };
  }
  if (signing?.error) return { ...UNKNOWN, error: signing.error.slice(0, MAX_CAUSE_LENGTH) };
  const [cause = NO_PROBE] = components.flatMap(({ valueErrors = {} }) => Object.values(valueErrors));
  return { ...UNKNOWN, error: cause.slice(0, MAX_CAUSE_LENGTH) };
}

/** The agent is checked by its heartbeats, and a validator client by its key list. */
function unprobedMark(component: EvaluatedComponent): Pick<ComponentEvaluation, 'unprobed'> {
  if (component.binaryName === AGENT_BINARY_NAME || component.signing?.keys) return {};
  return { unprobed: `it cannot be checked: ${unprobed([component]).error ?? 'it has no keymanager endpoint'}` };
}

/** A node's health is that of its worst component with a probe. */
function worstOf(all: readonly ComponentEvaluation[]): Omit<ComponentEvaluation, 'height'> {
  const readiness = all.flatMap(({ ready }) => ready ?? []);
  const errors = [...new Set(all.flatMap(({ error }) => error ?? []))];
  const unmet = [...new Set(all.flatMap((one) => one.unmet ?? []))];
  return {
    application_health: WORST_HEALTH.find((one) => all.some((it) => it.application_health === one)) ?? 'unknown',
    sync_status: WORST_SYNC.find((one) => all.some((it) => it.sync_status === one)) ?? 'unknown',
    ready: readiness.length === 0 ? null : readiness.every(Boolean),
    ...(unmet.length > 0 && { unmet }),
    ...(all.some(({ lagging }) => lagging) && { lagging: true }),
    ...(errors.length > 0 && { error: errors.join('; ') }),
  };
}

function greatest(values: readonly (number | null)[]): number | null {
  const known = values.filter((value) => value !== null);
  return known.length === 0 ? null : Math.max(...known);
}
