import type { MessageInitShape } from '@bufbuild/protobuf';
import {
  ArtifactKind,
  type CheckpointSchema,
  type ComponentReportSchema,
  type Probe,
  RuntimeHealth,
  RuntimeType,
} from '@hoodcloud/contracts/wire/agent-v1';
import type { ConsensusRound } from '@hoodcloud/domain/fork/consensus-round';
import { UNREADABLE } from '@hoodcloud/domain/health/probe-value';
import { heightOf } from '@hoodcloud/domain/health/series-selector';
import type { Checkpoints } from '../checkpoint/checkpoints.ts';
import { describeError } from '../errors/agent-error.ts';
import { residentBytes } from '../host/process-table.ts';
import type { KeysInUse } from '../lifecycle/managed-service.ts';
import { type ComponentProbes, selectSamples, type WantedValues } from '../probes/component-probes.ts';
import { readConsensusVotes } from '../probes/consensus-votes.ts';
import { isMeantToRun, type RuntimeAdapter, ServiceUnloaded } from '../runtime/contract/runtime-adapter.ts';
import type { SigningFields } from '../signing/watch/signing-watch.ts';
import { checksumsOf } from '../upgrade/record/attempt-result.ts';
import { type KeyedComponent, withUnnamedKeys } from './unnamed-keys.ts';

const RUNTIME_TYPES: Readonly<Record<RuntimeAdapter['runtimeType'], RuntimeType>> = {
  systemd: RuntimeType.SYSTEMD,
  docker: RuntimeType.DOCKER,
  process: RuntimeType.PROCESS,
  kubernetes: RuntimeType.KUBERNETES,
};

const RUNTIME_HEALTHS = {
  starting: RuntimeHealth.STARTING,
  healthy: RuntimeHealth.HEALTHY,
  unhealthy: RuntimeHealth.UNHEALTHY,
} as const;

export interface ReportedComponent extends KeyedComponent {
  readonly binaryName: string;
  readonly runtime: RuntimeAdapter;
  readonly probes: ComponentProbes;
  readonly checkpoints?: Checkpoints;
  /**
   * What the node has announced about stopping for a fork.
   * @param height its height now; null if that can't be read
   */
  readonly haltNotice?: (height: number | null) => Promise<{ height: number; planName: string } | null>;
}

/** The metrics that a session requests for a component. */
export interface ProbeRequest extends WantedValues {
  readonly heightMetric: string;
  readonly reference?: Probe | undefined;
}

const NOTHING: ProbeRequest = { metricNames: [], probes: [], probeTimeoutMs: 0, heightMetric: '' };

/** A component's report, and the height in it; null if there is none. */
export interface Reported {
  readonly report: MessageInitShape<typeof ComponentReportSchema>;
  readonly height: number | null;
  /** The report does not wait for the keys on disk. */
  readonly keyTrouble: Promise<{ readonly message: string } | null> | undefined;
}

/**
 * Reports the current state of one component, with the metrics that the session requested.
 * @param lastHeight the height of its previous report
 */
export async function reportOn(
  component: ReportedComponent,
  configPaths: readonly string[],
  lastHeight: number | null,
  wanted: ProbeRequest = NOTHING,
): Promise<Reported> {
  const { binaryName, runtime, probes } = component;
  const checkpoints = await wireCheckpoints(component);
  // The probe may take seconds, so it comes first: the status must be current when the report is sent.
  const metrics = await probes.read(wanted);
  const height = heightOf(selectSamples(metrics.samples, wanted.heightMetric));
  const votes = height !== null && height === lastHeight ? await readConsensusVotes(probes, wanted.probes) : null;
  const head = wanted.reference && probes.referenceHead(wanted.reference, wanted.probeTimeoutMs);
  // Before the status, so that no report shows a node that is being started as neither asking nor running.
  const { asksUntilMs = 0, stoppedAtBootMs } = component.intent?.read() ?? {};
  const asksToStart = asksUntilMs > Date.now();
  const [status, configChecksums, notice] = await Promise.all([
    runtime.status(),
    checksumsOf(runtime, configPaths),
    component.haltNotice?.(height),
  ]);
  const forkSchedule = probes.knownForks(wanted === NOTHING ? null : wanted.probes, {
    process:
      status.state === 'running' ? [status.mainPid, status.mainPidStartedAt, status.runningChecksum].join() : null,
    answers: metrics.error === '',
  });
  const isDown = status.state === 'stopped' || status.state === 'waiting_restart';
  // A key that was copied to a stopped node is reported before its first start, so that a ban can cover that start.
  const nextKeys = isDown ? await component.keys?.nextKeys() : null;
  // It follows the status, so that an answer is never credited to a later process.
  const signing = await component.signing?.report(wanted === NOTHING ? null : wanted.probes, status, nextKeys);
  const following = component.keys?.follow(status, keysInUse(signing)).then(() => null, describeError);
  // Memory is only shown, so a failure to read it must not make the component look down.
  const memory = status.mainPid ? await residentBytes(status.mainPid).catch(() => null) : null;
  const others = status.otherInstances ?? (await runtime.otherInstances?.(status));
  const report = {
    binaryName,
    runtimeType: RUNTIME_TYPES[runtime.runtimeType],
    artifactKind: runtime.artifactKind === 'image' ? ArtifactKind.IMAGE : ArtifactKind.FILE,
    active: status.state === 'running' && status.crashed !== true,
    activating: status.activating ?? false,
    inTransition: status.state === 'starting' || status.state === 'stopping',
    mainPid: status.mainPid ?? 0,
    mainPidStartedAt: BigInt(status.mainPidStartedAt ?? 0),
    restarts: status.restarts,
    ...(memory !== null && { memoryBytes: BigInt(memory) }),
    runningChecksum: status.runningChecksum ?? '',
    installedChecksum: status.installedChecksum ?? '',
    image: status.image ?? '',
    metrics: metrics.samples.map((sample) => ({ ...sample })),
    metricsError: metrics.error,
    valueErrors: metrics.valueErrors,
    ...(head?.height != null && { referenceHeight: BigInt(head.height) }),
    referenceError: head?.error ?? '',
    configChecksums,
    checkpoints,
    // A container that waits for its restart must not count as stopped, which would free its key.
    crashed: status.crashed === true || (status.state === 'waiting_restart' && !status.held),
    stopped: status.state === 'stopped' && !isMeantToRun(status) && !status.exited,
    asksToStart,
    ...(stoppedAtBootMs !== undefined && { stoppedAtBootMs: BigInt(stoppedAtBootMs) }),
    otherInstances: [...(others ?? [])],
    runtimeHealth: status.healthCheck ? RUNTIME_HEALTHS[status.healthCheck.status] : RuntimeHealth.UNSPECIFIED,
    startPeriodMs: Math.min(Math.round(status.healthCheck?.startPeriodMs ?? 0), 2 ** 32 - 1),
    ...(notice && { haltNotice: { height: BigInt(notice.height), planName: notice.planName } }),
    ...(forkSchedule && { forkSchedule }),
    // Key files that cannot be read must not make the whole component unreadable.
    ...(await withUnnamedKeys(component, status, signing).catch(() => signing)),
    ...(votes && { consensusVotes: wireVotes(votes) }),
  };
  return { report, height, keyTrouble: following };
}

function keysInUse({ signing }: SigningFields = {}): KeysInUse | undefined {
  const local = signing?.localKeys?.ids;
  if (!signing?.keys) return undefined;
  // On Ethereum the identity is only a digest of the list.
  const all = signing.unit === 'epoch' ? local : [signing.keys.identity ?? ''];
  return all && { local, all, isEmpty: signing.keys.count === 0 };
}

async function wireCheckpoints({
  checkpoints,
}: ReportedComponent): Promise<MessageInitShape<typeof CheckpointSchema>[]> {
  const ready = ((await checkpoints?.list()) ?? []).filter(({ state }) => state === 'ready');
  return ready.map(({ attemptId, method, takenAtMs, expiresAtMs, sizeBytes }) => ({
    attemptId,
    method,
    takenAtMs: BigInt(takenAtMs),
    expiresAtMs: BigInt(expiresAtMs),
    sizeBytes: BigInt(sizeBytes),
  }));
}

function wireVotes({ height, ownVote, ...votes }: ConsensusRound) {
  return { ...votes, height: BigInt(height), ...(ownVote !== null && { ownVote }) };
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
    metricsError: (error instanceof ServiceUnloaded && error.isDown ? '' : UNREADABLE) + describeError(error).message,
  };
}
