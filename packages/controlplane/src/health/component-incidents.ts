import { isCrashLooping } from '@hoodcloud/domain/health/crash-loop';
import { DRIFT_TEXTS, driftOf } from '@hoodcloud/domain/health/version-drift';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { type Finding, LastingIncidents, resolvedAfter } from '../incidents/lasting-incidents.ts';
import { HAS_HALTED, IS_AT_HALT_HEIGHT } from '../nodes/at-halt.ts';
import { SIGNS } from '../nodes/down-validators.ts';
import { IS_UNREADABLE } from '../nodes/shared-keys.ts';
import { HAS_UPGRADE_PAGE } from './suspects.ts';

const ACTOR = 'system:component-watch';
/** A manual deploy replaces the file and then restarts the node, so only drift that lasts longer is reported. */
const DRIFT_LASTS_MS = 10_000;
/** A heartbeat after a rollback must have had time to arrive. */
const LOOP_LASTS_MS = 10_000;
const CRASHED_LASTS_MS = 60_000;

interface Suspect {
  readonly nodeId: string;
  readonly node: string;
  readonly binary: string;
  readonly otherInstances: readonly string[];
  readonly rolledOut: string | null;
  readonly running: string | null;
  readonly installed: string | null;
  /** A rollout is changing it, or has done so since its last report. */
  readonly changing: boolean;
  readonly versionSetAt: Date | null;
  readonly restartTimes: readonly Date[];
  readonly crashed: boolean;
  /** Its runtime has not answered, so its last report shows no problem. */
  readonly isUnreadable: boolean;
  readonly inMaintenance: boolean;
  readonly hasHalted: boolean;
  /** It is a validator, has exited for a fork, or has a critical incident already. */
  readonly isPagedOtherwise: boolean;
}

/** Opens an incident for a second instance, a crash loop and version drift, until the host no longer shows it. */
export function componentIncidents({ db }: Services): Reconciler {
  const incidents = new LastingIncidents({
    actor: ACTOR,
    categories: ['duplicate_instance', 'version_drift', 'crash_loop'],
    whenOver: 'The host no longer reports the problem.',
    namesRollout: true,
  });
  return {
    name: 'component-incidents',
    intervalMs: 5_000,
    run: async (now) => {
      const suspects = await loadSuspects(db);
      const findings = suspects.flatMap((suspect): Finding[] => [
        ...duplicateFinding(suspect),
        ...crashFinding(suspect, now.getTime()),
        ...driftFinding(suspect),
      ]);
      const unreadable = new Set(suspects.flatMap(({ nodeId, isUnreadable }) => (isUnreadable ? nodeId : [])));
      return incidents.update(db, findings, now, {
        staysOpen: ({ node_id }) => unreadable.has(node_id ?? ''),
        flickers: ({ nodeId }) => unreadable.has(nodeId ?? ''),
      });
    },
  };
}

/** Under Cosmovisor, an armed node changes its version before its rollout starts the attempt. */
async function loadSuspects(db: Db): Promise<Suspect[]> {
  const { rows } = await sql<Suspect>`
    select c.node_id as "nodeId", n.name as node, c.binary_name as binary, c.other_instances as "otherInstances",
           s.rolled_out_checksum as "rolledOut", c.running_checksum as running, c.installed_checksum as installed,
           s.updated_at as "versionSetAt", c.restart_times as "restartTimes", c.crashed,
           ${IS_UNREADABLE} as "isUnreadable",
           n.state = 'maintenance' as "inMaintenance", ${HAS_HALTED} as "hasHalted",
           ${SIGNS} or ${IS_AT_HALT_HEIGHT} or ${HAS_UPGRADE_PAGE} as "isPagedOtherwise",
           n.state = 'maintenance' or coalesce(c.updated_at < s.updated_at, false) or exists (
             select from rollouts o join rollout_nodes rn on rn.rollout_id = o.id and rn.node_id = n.id
              where o.chain_profile_id = n.chain_profile_id and o.status in ('pending', 'running', 'paused')
                and rn.status = 'pending' and rn.stage_state in ('armed', 'activated')) as changing
      from node_components c
      join nodes n on n.id = c.node_id
      left join chain_heights h on h.chain_profile_id = n.chain_profile_id
      left join node_config_state s on s.node_id = c.node_id and s.binary_name = c.binary_name
     where n.state not in ('terminating', 'terminated', 'failed')
       and (c.other_instances <> '{}' or c.running_checksum <> c.installed_checksum
            or c.crashed or ${IS_UNREADABLE} or c.restart_times[1] > now() - interval '1 hour'
            or s.rolled_out_checksum <> coalesce(c.running_checksum, c.installed_checksum))`.execute(db);
  return rows;
}

/** A runtime gives up on a node that crashes quickly, so one that stays down after a crash counts too. */
function crashFinding(suspect: Suspect, now: number): Finding[] {
  const { nodeId, node, binary, restartTimes, crashed, inMaintenance, hasHalted } = suspect;
  const isLooping = isCrashLooping(restartTimes.map(Number), now);
  if (!isLooping && !crashed) return [];
  const what = isLooping ? 'keeps crashing and restarting' : 'has crashed and was not restarted';
  // An armed node may halt before its height is read, and its fork pages if the swap does not follow.
  const isPagedOtherwise = suspect.isPagedOtherwise || (hasHalted && suspect.changing);
  return [
    {
      category: 'crash_loop',
      severity: isPagedOtherwise ? 'warning' : 'critical',
      nodeId,
      dedupeKey: `crash_loop:${nodeId}:${binary}`,
      summary: `${binary} on ${node} ${what}${hasHalted ? ', at the height of a fork' : ''}. Read its log.`,
      reason: reason(isLooping ? 'crash_looping' : 'component_not_running', { node }),
      lastsMs: isLooping ? LOOP_LASTS_MS : CRASHED_LASTS_MS,
      isExcused: inMaintenance,
    },
  ];
}

function duplicateFinding({ nodeId, node, binary, otherInstances }: Suspect): Finding[] {
  if (otherInstances.length === 0) return [];
  const why = reason('duplicate_instance', { others: otherInstances.join(', ') });
  return [
    {
      category: 'duplicate_instance',
      severity: 'critical',
      nodeId,
      dedupeKey: `duplicate_instance:${nodeId}:${binary}`,
      summary: `${node} (${binary}): ${messageOf(why)} Stop one of them now: a validator that runs twice can double sign.`,
      reason: why,
    },
  ];
}

function driftFinding(suspect: Suspect): Finding[] {
  const kind = driftOf(suspect);
  if (kind === null) return [];
  const { nodeId, node, binary, rolledOut, running, installed } = suspect;
  const why = reason('version_drift', { node, binary, what: DRIFT_TEXTS[kind] });
  return [
    {
      category: 'version_drift',
      severity: 'warning',
      nodeId,
      dedupeKey: `version_drift:${nodeId}:${binary}:${kind}:${kind === 'file_differs' ? installed : (running ?? installed)}`,
      summary: `${messageOf(why)} ${kind === 'file_differs' ? 'Put the running release back on disk' : 'Roll the version out again'}, or record the change with \`hoodctl node name-version\` if it was intended.`,
      reason: why,
      lastsMs: DRIFT_LASTS_MS,
      isExcused: suspect.changing,
      isAccepted: resolvedAfter(suspect.versionSetAt),
      details: { rolled_out_checksum: rolledOut, running_checksum: running, installed_checksum: installed },
    },
  ];
}
