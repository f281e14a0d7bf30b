import type { CheckpointView } from '@hoodcloud/contracts/http/checkpoints';
import { ArtifactKind, type ComponentReport, RuntimeType } from '@hoodcloud/contracts/wire/agent-v1';
import { UNREADABLE } from '@hoodcloud/domain/health/probe-value';
import { CHECKPOINT_METHODS } from '@hoodcloud/domain/plan/checkpoint-policy';
import { maskUrls } from '@hoodcloud/domain/release/masked-urls';
import type { ApplicationHealth } from '@hoodcloud/domain/state/node-state';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { storableJson, storableText } from '../db/storable-json.ts';
import { storedForkReport } from './fork-reports.ts';

const MAX_INT4 = 2_147_483_647;
const MAX_LOCAL_KEYS = 100_000;

/** The stored name of each runtime; null marks a value that is not valid for a component. */
export const RUNTIME_NAMES: Readonly<Record<RuntimeType, 'systemd' | 'docker' | 'process' | 'kubernetes' | null>> = {
  [RuntimeType.UNSPECIFIED]: null,
  [RuntimeType.SYSTEMD]: 'systemd',
  [RuntimeType.DOCKER]: 'docker',
  [RuntimeType.PROCESS]: 'process',
  [RuntimeType.KUBERNETES]: 'kubernetes',
};

/** How many restart times are kept; enough to recognize a crash loop. */
const RESTARTS_KEPT = 5;

/** A node and what its agent says of its components. */
export interface NodeComponents {
  readonly nodeId: string;
  readonly components: readonly ComponentReport[];
  readonly healths?: ReadonlyMap<string, ComponentHealth>;
}

export interface ComponentHealth {
  readonly health: ApplicationHealth;
  /** Why its health or height is unknown; empty if neither is. */
  readonly error: string;
}

/**
 * Writes the reported state of components; the last report of each in the list wins. Restart times are cleared when the
 * release changes or the runtime resets its counter, as it does on a manual start.
 */
export async function upsertComponents(tx: Db, reports: readonly NodeComponents[]): Promise<void> {
  const latest = new Map<string, ReturnType<typeof componentRow>>();
  for (const { nodeId, components, healths } of reports) {
    for (const component of components) {
      const row = componentRow(nodeId, component, healths?.get(component.binaryName));
      latest.set(`${nodeId} ${component.binaryName}`, row);
    }
  }
  if (latest.size === 0) return;
  await sql`
    insert into node_components as old (node_id, binary_name, runtime_type, artifact_kind, active, main_pid, checkpoints,
           main_pid_started_at, restarts, running_checksum, installed_checksum, reported_version, config_checksums,
           crashed, other_instances, health_error, halt_height, halt_plan, health, local_keys, fork_schedule, host_changes,
           image, in_transition, staked_key, staked_key_loaded_at, keys_loaded_at)
    select c.*, now() - (report->>'keys_loaded_ms_ago')::float8 * interval '1 ms'
      from jsonb_array_elements(${storableJson([...latest.values()])}::jsonb) as report,
           jsonb_to_record(report) as c(node_id uuid,
           binary_name text, runtime_type text, artifact_kind text, active bool, main_pid int, checkpoints jsonb,
           main_pid_started_at bigint, restarts int, running_checksum text, installed_checksum text,
           reported_version text, config_checksums jsonb, crashed bool, other_instances text[], health_error text,
           halt_height bigint, halt_plan text, health text, local_keys text[], fork_schedule jsonb, host_changes text[],
           image text, in_transition bool, staked_key text, staked_key_loaded_at timestamptz)
     order by c.node_id, c.binary_name
    on conflict (node_id, binary_name) do update set
      runtime_type = excluded.runtime_type, artifact_kind = excluded.artifact_kind, active = excluded.active,
      main_pid = excluded.main_pid, main_pid_started_at = excluded.main_pid_started_at, restarts = excluded.restarts,
      running_checksum = excluded.running_checksum, installed_checksum = excluded.installed_checksum,
      reported_version = excluded.reported_version, config_checksums = excluded.config_checksums,
      crashed = excluded.crashed, other_instances = excluded.other_instances, health_error = excluded.health_error,
      halt_height = excluded.halt_height, halt_plan = excluded.halt_plan, fork_schedule = excluded.fork_schedule,
      health = excluded.health, local_keys = coalesce(excluded.local_keys, old.local_keys),
      keys_loaded_at = greatest(excluded.keys_loaded_at, case
        when excluded.keys_loaded_at = now() then null
        when (excluded.local_keys <> old.local_keys) is not true then old.keys_loaded_at
        when excluded.local_keys = array[old.staked_key] then old.staked_key_loaded_at
      end),
      staked_key = coalesce(excluded.staked_key, old.staked_key),
      staked_key_loaded_at = coalesce(excluded.staked_key_loaded_at, old.staked_key_loaded_at),
      restart_times = case
        when excluded.restarts < old.restarts or excluded.installed_checksum is distinct from old.installed_checksum
          then '{}'
        when excluded.restarts = old.restarts then old.restart_times
        else (array_fill(now(), array[least(excluded.restarts - old.restarts, ${RESTARTS_KEPT})])
              || old.restart_times)[1:${RESTARTS_KEPT}]
      end,
      checkpoints = excluded.checkpoints, host_changes = excluded.host_changes, in_transition = excluded.in_transition,
      -- An upgrade may pin the image by its digest alone. The earlier tag still shows how tags are spelled.
      image = case when starts_with(old.image, split_part(excluded.image, '@', 1) || ':') then old.image
                   else excluded.image end,
      updated_at = now()`.execute(tx);
}

/** Deletes the components that an agent no longer reports, since its config file is the source of truth. */
export async function dropMissingComponents(tx: Db, reports: readonly NodeComponents[]): Promise<void> {
  const kept = reports.flatMap(({ nodeId, components }) =>
    components.map(({ binaryName }) => ({ nodeId, binaryName })),
  );
  const nodeIds = sql`${kept.map(({ nodeId }) => nodeId)}::uuid[]`;
  const names = sql`${kept.map(({ binaryName }) => binaryName)}::text[]`;
  await sql`
    delete from node_components
     where node_id = any(${nodeIds}) and (node_id, binary_name) not in (select * from unnest(${nodeIds}, ${names}))`.execute(
    tx,
  );
}

function checkpointViews({ checkpoints }: ComponentReport): CheckpointView[] {
  const time = (ms: bigint): string => new Date(Math.min(Number(ms), Date.UTC(9999, 0))).toISOString();
  return checkpoints.slice(0, 20).map((checkpoint) => ({
    attempt_id: storableText(checkpoint.attemptId, 200),
    method: CHECKPOINT_METHODS.find((method) => method === checkpoint.method) ?? 'copy',
    taken_at: time(checkpoint.takenAtMs),
    expires_at: time(checkpoint.expiresAtMs),
    size_bytes: Number(checkpoint.sizeBytes),
  }));
}

function componentRow(nodeId: string, report: ComponentReport, judged?: ComponentHealth) {
  return {
    node_id: nodeId,
    binary_name: report.binaryName,
    runtime_type: RUNTIME_NAMES[report.runtimeType],
    artifact_kind: report.artifactKind === ArtifactKind.IMAGE ? 'image' : 'file',
    active: report.active,
    main_pid: report.mainPid === 0 ? null : Math.min(report.mainPid, MAX_INT4),
    main_pid_started_at:
      report.mainPid === 0 ? null : Math.min(Number(report.mainPidStartedAt), Number.MAX_SAFE_INTEGER),
    restarts: Math.min(report.restarts, MAX_INT4),
    running_checksum: report.runningChecksum || null,
    installed_checksum: report.installedChecksum || null,
    reported_version: storableText(report.reportedVersion, 50) || null,
    config_checksums: report.configChecksums,
    checkpoints: checkpointViews(report),
    crashed: report.crashed,
    in_transition: isInTransition(report),
    image: storableText(report.image, 400) || null,
    host_changes: report.hostChanges.slice(0, 20).map((text) => storableText(text, 1000)),
    other_instances: report.otherInstances.slice(0, 20).map((name) => storableText(name, 200)),
    health: judged?.health ?? null,
    local_keys: report.signing?.localKeys?.ids.slice(0, MAX_LOCAL_KEYS).map((id) => storableText(id, 100)) ?? null,
    keys_loaded_ms_ago: keysLoadedMsAgo(report),
    ...stakedKeyOf(report),
    health_error:
      storableText(
        report.metricsError.startsWith(UNREADABLE) ? maskUrls(report.metricsError) : (judged?.error ?? ''),
        1000,
      ) || null,
    halt_height: report.haltNotice ? Math.min(Number(report.haltNotice.height), Number.MAX_SAFE_INTEGER) : null,
    halt_plan: storableText(report.haltNotice?.planName ?? '', 200) || null,
    fork_schedule: storedForkReport(report.forkSchedule),
  };
}

/** Agents before 0.4.0 show a start or a stop only by its processes. */
function isInTransition({ inTransition, activating, active, crashed, mainPid }: ComponentReport): boolean {
  return !active && !crashed && (inTransition || activating || mainPid !== 0);
}

/** A node that was started with its keys has taken them over, even if it never gets to name them. */
function keysLoadedMsAgo({ signing, startedWithKeysMsAgo: ago }: ComponentReport): number | null {
  // Only keys that are loaded now get the same time as `updated_at`.
  if (signing?.keys?.count) return 0;
  return ago === undefined ? null : Math.max(1, Math.min(Number(ago), Date.now()));
}

function stakedKeyOf({ signing }: ComponentReport): { staked_key: string; staked_key_loaded_at: 'now' } | null {
  const key = signing?.standing === 'active' && signing.keys?.count === 1 ? signing.localKeys?.ids[0] : undefined;
  return key ? { staked_key: storableText(key, 100), staked_key_loaded_at: 'now' } : null;
}
