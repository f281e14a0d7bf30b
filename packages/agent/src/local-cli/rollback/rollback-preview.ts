import type { HookPoint } from '@hoodcloud/domain/state/vendor-hook';
import type { ManagedService } from '../../lifecycle/managed-service.ts';
import { requireRestartable, whyStaysDown } from '../../lifecycle/stop-service.ts';
import { backupDirOf } from '../../upgrade/attempt/attempt-run.ts';
import type { Component } from '../../upgrade/executor/action.ts';
import { type AttemptRecord, payloadOf } from '../../upgrade/record/attempt-record.ts';
import { recordedRequest } from '../../upgrade/record/upgrade-request.ts';
import { forkCrossedBy } from './crossed-fork.ts';
import type { RollbackPlan } from './rollback-plan.ts';
import { checkpointPolicySince } from './rollback-request.ts';

const NOT_RUNNING = 'which were replaced after the start, so an undo cannot return to the running release';

/** What a rollback would do, shown to the operator for confirmation. */
export interface RollbackPreview {
  readonly binary_name: string;
  readonly service: string;
  readonly kind: RollbackPlan['kind'];
  /** The attempt that will be rolled back or resumed. */
  readonly attempt_id: string;
  readonly began_at: string;
  readonly confirmed: boolean;
  readonly from: Version;
  readonly to: Version;
  readonly backup: string;
  /** When the checkpoint that it restores was taken; null if there is none. */
  readonly checkpoint_taken_at: string | null;
  /** The earlier release damages the data that the installed one has written. */
  readonly downgrade_damages_data: boolean;
  /** The height of a fork that it goes back across; null if there is none. */
  readonly fork_height: number | null;
  /** A config that it restores has that fork's halt height. */
  readonly restores_halt_height: boolean;
  /** The steps, in order. */
  readonly steps: readonly string[];
}

export interface Version {
  /** Null if no attempt recorded a name for it. */
  readonly version: string | null;
  readonly checksum: string | null;
}

/**
 * Describes what a plan does on this host.
 * @throws AgentError if the rollback would refuse to stop the node
 */
export async function describeRollback(
  plan: RollbackPlan,
  component: Component,
  managed: ManagedService,
  records: readonly AttemptRecord[],
): Promise<RollbackPreview> {
  const { record } = plan;
  if (plan.kind === 'go_back') await requireRestartable(managed, 'named', recordedRequest(record).budgets.stableMs);
  const status = await component.runtime.status();
  const names = versionNames(records);
  const version = (checksum: string | null): Version => ({ checksum, version: names.get(checksum ?? '') ?? null });
  const target = plan.kind === 'finish' ? payloadOf(record).artifact?.checksum : record.before.installedChecksum;
  const configs = configPaths(plan);
  const whyDown = await whyStaysDown(managed, plan.kind === 'go_back' ? 'attempt' : 'undo');
  const { runningChecksum: running, installedChecksum: installed } = status;
  const isReplaced = component.runtime.artifactKind === 'file' && running !== null && running !== installed;
  const willRun = whyDown === null;
  const { hooks = [], lasting = [] } = plan.kind === 'go_back' ? plan : {};
  const hooksAt = (point: HookPoint): string[] =>
    hooks
      .filter(({ at }) => at === point)
      .map(({ name, drains, command }) =>
        drains ? `run the drain hook ${name}` : `undo the hook ${name}: ${command.join(' ')}`,
      );
  const service = component.runtime.serviceName();
  const checkpoint = await component.checkpoints?.find(
    plan.kind === 'finish' ? (record.undoes ?? '') : record.attemptId,
  );
  const fork = forkCrossedBy(plan, records);
  const isUsable = checkpoint && ['ready', 'clearing', 'filling'].includes(checkpoint.state);
  return {
    binary_name: component.binaryName,
    service,
    kind: plan.kind,
    attempt_id: record.attemptId,
    began_at: new Date(record.createdAtMs).toISOString(),
    confirmed: record.confirmed,
    from: version(status.installedChecksum),
    to: version(target ?? null),
    backup: backupDirOf(component, record.attemptId),
    checkpoint_taken_at: isUsable ? new Date(checkpoint.takenAtMs).toISOString() : null,
    downgrade_damages_data: Boolean(checkpointPolicySince(records, record)?.damageStatedBy),
    fork_height: fork?.height ?? null,
    restores_halt_height: fork?.withoutHalt !== undefined,
    steps: [
      ...(plan.kind === 'go_back'
        ? [`back up the current files, ${isReplaced ? NOT_RUNNING : 'so that the rollback can be undone'}`]
        : []),
      ...hooksAt('before_stop'),
      `stop ${service} and wait for it to exit; it is never killed`,
      ...hooksAt('before_install'),
      `restore ${component.binaryName} as it was before the attempt`,
      ...configs.map((path) => `restore ${path}, or remove it if it did not exist`),
      ...hooksAt('after_install'),
      willRun ? `start ${service} and check that it stays up` : `leave ${service} stopped, because ${whyDown}`,
      ...(willRun ? hooksAt('after_health') : []),
      ...lasting.map(
        ({ name, undo }) =>
          `keep the changes of the hook ${name}: ${undo === null ? 'it has no undo' : 'to undo them, roll back one upgrade at a time'}`,
      ),
    ],
  };
}

function configPaths(plan: RollbackPlan): string[] {
  if (plan.kind === 'go_back') return plan.configs.map(({ path }) => path);
  return recordedRequest(plan.record).configFiles.map(({ path }) => path);
}

/**
 * Maps checksums to version names, using this host's attempts: what an attempt installed is its target version, and
 * what it found is its source version. The newest attempt wins.
 * @param records newest first
 */
export function versionNames(records: readonly AttemptRecord[]): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  const name = (checksum: string | null | undefined, version: string) => {
    if (checksum && version !== '' && version !== 'unknown' && !names.has(checksum)) names.set(checksum, version);
  };
  for (const record of records) {
    const { artifact, sourceVersion, targetVersion } = payloadOf(record);
    const member = artifact?.member ?? '';
    name(record.progress.installedChecksum ?? (member === '' ? artifact?.checksum : null), targetVersion);
    name(record.before.installedChecksum, sourceVersion);
  }
  return names;
}
