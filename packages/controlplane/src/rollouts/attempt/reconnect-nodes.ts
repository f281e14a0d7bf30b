import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { ArtifactKind, Operation, UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { requiredCapabilities } from '@hoodcloud/contracts/wire/required-capabilities';
import { SENTRY } from '@hoodcloud/domain/node/node-types';
import { needsReconnect, RECONNECT_WITHIN_MS } from '@hoodcloud/domain/node-health/reconnect';
import { type RawBuilder, sql } from 'kysely';
import { insertUnawaited } from '../../commands/command-store.ts';
import type { Database, Db } from '../../db/database.ts';
import { appendEvent, nodeSubject } from '../../events/append-event.ts';
import type { Reconciler } from '../../feature/feature.ts';
import { IS_AT_HALT_HEIGHT } from '../../nodes/at-halt.ts';
import { IS_IN_HALT_RESTART } from '../../nodes/down-as.ts';
import { isAmong, loadConditions } from '../../nodes/node-conditions.ts';
import { HAS_NO_PEERS } from '../../nodes/node-readings.ts';
import { loadCommandSettings, type SettingsSource, wireBudgets } from '../release/upgrade-command.ts';

/** A command that its host gets later rests on stale facts. */
const EXPIRES_MS = 30_000;
/** A host may refuse for a passing reason, such as a full disk. */
const RETRY_MS = 30_000;
/** A host that has just reached us again may have lost its peers for the same reason, and finds them by itself. */
const RETURNED_MS = 30_000;
const ID_PREFIX = 'reconnect.';

interface Candidate {
  readonly nodeId: string;
  readonly sentryId: string;
  readonly rolloutId: string;
  readonly restoredAt: Date;
  readonly chain_profile_id: string;
  readonly binary_name: string;
  readonly restartPid: number;
  readonly isImage: boolean;
  readonly checksum: string;
}

/** Completes the undo of a sentry that has cut a validator off, by restarting the nodes that do not return by themselves. */
export function reconnectNodes(db: Database, chains: SettingsSource): Reconciler {
  return {
    name: 'reconnect-nodes',
    intervalMs: 3_000,
    run: async (now) => {
      for (const one of await loadCandidates(db)) {
        const nodes = await loadConditions(db, now, isAmong([one.nodeId, one.sentryId]));
        const [node, sentry] = [nodes.get(one.nodeId), nodes.get(one.sentryId)];
        if (!node || !sentry || !needsReconnect(node, sentry.conditions, one.restoredAt.getTime())) continue;
        await requestRestart(db, chains, one, sentry.name);
        return 1;
      }
      return 0;
    },
  };
}

async function requestRestart(
  db: Database,
  chains: SettingsSource,
  candidate: Candidate,
  sentry: string,
): Promise<void> {
  const { nodeId, rolloutId, restartPid, isImage, checksum } = candidate;
  const { runtime, stableMs } = await loadCommandSettings(chains, candidate);
  const payload = create(UpgradePayloadSchema, {
    attemptId: ID_PREFIX + randomUUID(),
    operation: Operation.UPGRADE,
    binaryName: candidate.binary_name,
    artifact: { kind: isImage ? ArtifactKind.IMAGE : ArtifactKind.FILE, checksum },
    budgets: wireBudgets(runtime, stableMs),
    restartPid,
  });
  payload.requiredCapabilities = requiredCapabilities(payload);
  await db.transaction().execute(async (tx) => {
    await insertUnawaited(tx, nodeId, 'UPGRADE', payload, EXPIRES_MS);
    await appendEvent(tx, {
      kind: 'node_restart_requested',
      ...nodeSubject(nodeId, rolloutId),
      actor: 'system:upgrade-watch',
      data: { sentry },
    });
  });
}

/** The nodes that got blocks until a restored sentry's upgrade, have not since, and that nobody else is working on. */
async function loadCandidates(db: Db): Promise<Candidate[]> {
  const ago = (ms: number): RawBuilder<Date> => sql`now() - make_interval(secs => ${ms / 1000})`;
  const recently = ago(RECONNECT_WITHIN_MS);
  const upgradedAt = sql`(select min(since) from health_validations where rollout_node_id = rn.id)`;
  const { rows } = await sql<Candidate>`
    select n.id as "nodeId", v.node_id as "sentryId", v.rollout_id as "rolloutId", rn.ended_at as "restoredAt",
           n.chain_profile_id, c.binary_name,
           c.main_pid as "restartPid", c.artifact_kind = 'image' as "isImage", c.running_checksum as checksum
      from health_validations v
      join rollout_nodes rn on rn.id = v.rollout_node_id
      join nodes sentry on sentry.id = v.node_id and sentry.node_type = ${SENTRY}
      join nodes n on n.chain_profile_id = sentry.chain_profile_id
      join node_components c on c.node_id = n.id and c.binary_name = v.binary_name
     where v.ended_at > ${recently} and n.height_grew_at < now() - interval '10 seconds'
       and ('validator_cut_off' in (v.reasons -> 0 ->> 'code', v.watch_reason ->> 'code') or ${HAS_NO_PEERS})
       and (rn.status = 'rolled_back' or rn.status = 'failed' and rn.upgrade_phase = 'ROLLED_BACK')
       and n.height_grew_at between greatest(${recently}, ${upgradedAt} - interval '2 minutes') and rn.ended_at
       and c.main_pid > 0 and not ${IS_AT_HALT_HEIGHT} and not ${IS_IN_HALT_RESTART}
       and n.state <> 'maintenance' and n.quarantined_at is null and n.removed_at is null
       and not exists (select from agent_sessions s where s.node_id = n.id and s.connected_at > ${ago(RETURNED_MS)})
       and not exists (select from node_holds h
                        where h.node_id = n.id and h.kind = 'hold' and coalesce(h.expires_at > now(), true))
       and not exists (select from agent_commands sent
                        where sent.rollout_id is null and sent.created_at > v.since and sent.node_id = n.id
                          and starts_with(sent.attempt_id, ${ID_PREFIX})
                          and (sent.outcome = 'completed' or coalesce(sent.ended_at > ${ago(RETRY_MS)}, true)))`.execute(
    db,
  );
  return rows;
}
