import type { MessageInitShape } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  type ComponentReportSchema,
  RuntimeHealth,
  RuntimeType,
} from '@hoodcloud/contracts/wire/agent-v1';
import { NO_PROBE } from '@hoodcloud/domain/health/probe-limits';
import { describeError } from '../errors/agent-error.ts';
import { type Scrape, scrapeMetrics } from '../probes/metrics-scrape.ts';
import { heightIn } from '../probes/read-height.ts';
import type { RuntimeAdapter } from '../runtime/contract/runtime-adapter.ts';
import { checksumsOf } from '../upgrade/record/attempt-result.ts';

const RUNTIME_TYPES: Readonly<Record<RuntimeAdapter['runtimeType'], RuntimeType>> = {
  systemd: RuntimeType.SYSTEMD,
  docker: RuntimeType.DOCKER,
  process: RuntimeType.PROCESS,
};

const RUNTIME_HEALTHS = {
  starting: RuntimeHealth.STARTING,
  healthy: RuntimeHealth.HEALTHY,
  unhealthy: RuntimeHealth.UNHEALTHY,
} as const;

export interface ReportedComponent {
  readonly binaryName: string;
  readonly runtime: RuntimeAdapter;
  readonly metricsUrl: string | null;
  /**
   * What the node has announced about stopping for a fork.
   * @param isHeightUnchanged its height is the same as in the previous report, or can't be read
   */
  readonly haltNotice?: (isHeightUnchanged: boolean) => Promise<{ height: number; planName: string } | null>;
}

/** The metrics that a session requests for a component. */
export interface ProbeRequest {
  readonly metricNames: readonly string[];
  /** 0: the default. */
  readonly probeTimeoutMs: number;
  readonly heightMetric: string;
}

const lastHeights = new WeakMap<ReportedComponent, number | null>();

/** Reports the current state of one component, with the metrics that the session requested. */
export async function reportOn(
  component: ReportedComponent,
  probe: ProbeRequest | undefined,
  configPaths: readonly string[],
): Promise<MessageInitShape<typeof ComponentReportSchema>> {
  const { binaryName, runtime, metricsUrl } = component;
  // The probe may take seconds, so it comes first: the status must be current when the report is sent.
  const metrics = await scrape(metricsUrl, probe);
  const [status, configChecksums, notice] = await Promise.all([
    runtime.status(),
    checksumsOf(runtime, configPaths),
    component.haltNotice?.(isHeightUnchanged(component, metrics, probe?.heightMetric)),
  ]);
  return {
    binaryName,
    runtimeType: RUNTIME_TYPES[runtime.runtimeType],
    artifactKind: runtime.artifactKind === 'image' ? ArtifactKind.IMAGE : ArtifactKind.FILE,
    active: status.state === 'running' && status.crashed !== true,
    activating: status.activating ?? false,
    mainPid: status.mainPid ?? 0,
    mainPidStartedAt: BigInt(status.mainPidStartedAt ?? 0),
    restarts: status.restarts,
    runningChecksum: status.runningChecksum ?? '',
    installedChecksum: status.installedChecksum ?? '',
    metrics: metrics.samples.map((sample) => ({ ...sample })),
    metricsError: metrics.error,
    configChecksums,
    crashed: status.crashed ?? false,
    otherInstances: [...(status.otherInstances ?? [])],
    runtimeHealth: status.healthCheck ? RUNTIME_HEALTHS[status.healthCheck.status] : RuntimeHealth.UNSPECIFIED,
    startPeriodMs: Math.min(Math.round(status.healthCheck?.startPeriodMs ?? 0), 2 ** 32 - 1),
    ...(notice && { haltNotice: { height: BigInt(notice.height), planName: notice.planName } }),
  };
}

function isHeightUnchanged(component: ReportedComponent, { samples }: Scrape, heightMetric = ''): boolean {
  const height = heightIn(samples, heightMetric);
  const before = lastHeights.get(component);
  lastHeights.set(component, height);
  return height === null || height === before;
}

/** A component whose status can't be read is reported as not running, because unknown never counts as healthy. */
export function reportOnTrouble(
  { binaryName, runtime }: ReportedComponent,
  error: unknown,
): MessageInitShape<typeof ComponentReportSchema> {
  return {
    binaryName,
    runtimeType: RUNTIME_TYPES[runtime.runtimeType],
    artifactKind: runtime.artifactKind === 'image' ? ArtifactKind.IMAGE : ArtifactKind.FILE,
    active: false,
    metricsError: `the component's status can't be read: ${describeError(error).message}`,
  };
}

async function scrape(url: string | null, probe: ProbeRequest | undefined): Promise<Scrape> {
  if (probe === undefined || probe.metricNames.length === 0) return { samples: [], error: '' };
  if (url === null) return { samples: [], error: NO_PROBE };
  return scrapeMetrics(url, probe.metricNames, probe.probeTimeoutMs || undefined);
}
