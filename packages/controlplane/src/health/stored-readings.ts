import type { HealthReading } from '@hoodcloud/domain/health/health-input';
import { UNREADABLE } from '@hoodcloud/domain/health/probe-value';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import { type RawBuilder, sql } from 'kysely';
import type { Evaluation } from './chain-evaluator.ts';
import type { ComponentEvaluation } from './component-evaluator.ts';

/** One component's part of a stored heartbeat. Fields that 0.1.0 did not store are null. */
export interface StoredReading {
  readonly received_at: number;
  readonly session_id: string;
  readonly report: {
    readonly binary_name: string;
    readonly active: boolean;
    readonly main_pid: number;
    readonly main_pid_started_at: string;
    readonly restarts: number;
    readonly running_checksum: string;
    readonly crashed?: boolean;
    readonly stopped?: boolean;
    readonly activating?: boolean;
    readonly other_instances?: readonly string[];
    readonly runtime_health?: string;
    readonly start_period_ms?: number;
    readonly reference_height?: string;
    readonly reference_error?: string;
    readonly network?: string;
    readonly consensus_votes?: { readonly own_vote?: boolean };
    readonly halt_notice?: { readonly height: string; readonly plan_name: string };
  };
  readonly judged: Partial<Evaluation>;
  readonly lag?: number | null;
}

const RUNTIME_HEALTHS: Readonly<Record<string, HealthReading['runtimeHealth']>> = {
  RUNTIME_HEALTH_STARTING: 'starting',
  RUNTIME_HEALTH_HEALTHY: 'healthy',
  RUNTIME_HEALTH_UNHEALTHY: 'unhealthy',
};

/**
 * A subquery with one column, `readings`: the readings of the component of the validation `v`. A heartbeat without the
 * component is no reading of it, and neither is one in which the agent could not tell what runs.
 * @param when a condition on the heartbeat `h`
 */
export function readingsOf(when: RawBuilder<unknown>): RawBuilder<unknown> {
  return sql`
    select jsonb_agg(jsonb_build_object(
             'received_at', extract(epoch from h.received_at)::float8 * 1000, 'session_id', h.session_id,
             'report', part.value - '{metrics,config_checksums,metrics_error,value_errors,installed_checksum}'::text[],
             'judged', h.judged, 'lag', h.lag)) as readings
      from node_heartbeats h, jsonb_array_elements(h.components) as part
     where h.node_id = v.node_id and ${when} and part.value ->> 'binary_name' = v.binary_name
       and (v.binary_name = ${AGENT_BINARY_NAME} or not jsonb_path_exists(h.components,
             '$[*].metrics_error ? (@ starts with $text)', jsonb_build_object('text', ${UNREADABLE}::text)))`;
}

export function toReading({ received_at, session_id, report, judged, lag = null }: StoredReading): HealthReading {
  const { components = [] } = judged;
  const own = components.find(({ binary_name }) => binary_name === report.binary_name) ?? judged;
  const probed = components.filter(
    (other) => other !== own && !other.unprobed && other.binary_name !== AGENT_BINARY_NAME,
  );
  const isWell = ({ application_health, ready }: ComponentEvaluation): boolean =>
    application_health === 'ok' && ready !== false;
  return {
    receivedAt: received_at,
    sessionId: session_id,
    active: report.active,
    mainPid: report.main_pid === 0 ? null : report.main_pid,
    mainPidStartedAt: report.main_pid === 0 ? null : Number(report.main_pid_started_at),
    restarts: report.restarts,
    runningSha256: report.running_checksum || null,
    applicationHealth: own.application_health ?? 'unknown',
    syncStatus: own.sync_status ?? 'unknown',
    height: own.height ?? null,
    nodeHeight: judged.height ?? null,
    lagging: judged.lagging ?? false,
    lag,
    ...(judged.head_delay_ms && { headDelayMs: judged.head_delay_ms }),
    ready: own.ready ?? null,
    probeError: own.error ?? null,
    referenceHeight: report.reference_height === undefined ? null : Number(report.reference_height),
    referenceError: report.reference_error || null,
    crashed: report.crashed ?? false,
    stopped: report.stopped ?? false,
    activating: report.activating ?? false,
    runtimeHealth: RUNTIME_HEALTHS[report.runtime_health ?? ''] ?? null,
    startPeriodMs: report.start_period_ms ?? 0,
    otherInstances: report.other_instances ?? [],
    ...(own.unmet && { unmetRules: own.unmet }),
    unprobed: own.unprobed !== undefined,
    isProbedPartDown:
      (own.unprobed !== undefined || report.binary_name === AGENT_BINARY_NAME) &&
      probed.length > 0 &&
      probed.every(({ application_health }) => application_health === 'critical'),
    network: report.network?.slice(0, 100) || null,
    signing: judged.signing ?? null,
    ownVote: report.consensus_votes?.own_vote ?? null,
    othersWell: probed.filter(isWell).map(({ binary_name }) => binary_name),
    othersUnwell: probed
      .filter((other) => !isWell(other) && other.application_health !== 'critical')
      .map(({ binary_name }) => binary_name),
    othersDown: components
      .filter((other) => other !== own && other.application_health === 'critical')
      .map(({ binary_name }) => binary_name),
  };
}
