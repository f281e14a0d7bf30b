import { someNames } from '@hoodcloud/contracts/http/timed-fork-text';
import {
  type CanceledNode,
  LEFTOVERS,
  type Leftover,
  leftoversOf,
  needsPerson,
} from '@hoodcloud/domain/fork/incomplete-cancel';
import { isRecovering } from '@hoodcloud/domain/node/silence';
import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';
import { type Finding, LastingIncidents } from '../incidents/lasting-incidents.ts';
import { onlineAt, silenceCountsFrom } from '../nodes/liveness.ts';

const category = 'cancel_incomplete';
/** With the time until an agent counts as offline, this covers a restart of the agent. */
const LASTS_MS = 15_000;

interface Row extends CanceledNode {
  readonly rolloutId: string;
  readonly chain: string;
  readonly version: string;
  readonly height: number;
  readonly nodeId: string;
  readonly name: string;
}

/** Keeps an incident open while a canceled fork can still swap or halt a node, whatever the calendar says of that fork. */
export function incompleteCancels(db: Database): Reconciler {
  const incidents = new LastingIncidents({
    actor: 'system:staging',
    categories: [category],
    whenOver: 'The problem is no longer reported.',
  });
  return {
    name: 'incomplete-cancels',
    intervalMs: 5_000,
    run: async (now) => {
      const left = (await loadCanceledNodes(db, now)).filter((row) => leftoversOf(row).length > 0);
      const isExcused = left.length > 0 && isRecovering(await silenceCountsFrom(db, now), now.getTime());
      const findings = [...Map.groupBy(left.filter(needsPerson), keyOf).values()].flatMap(findingOf);
      return incidents.update(
        db,
        findings.map((finding) => ({ ...finding, isExcused })),
        now,
        {
          staysOpen: ({ dedupe_key }) => left.some((row) => keyOf(row) === dedupe_key),
          // A node's version follows its swap by a heartbeat, and a rollback may still be undone.
          flickers: () => true,
        },
      );
    },
  };
}

/** A swap pages again, because the earlier incident may have been acknowledged. */
function keyOf({ rolloutId, stageState }: Row): string {
  return `${category}:${rolloutId}${stageState === 'activated' ? ':swapped' : ''}`;
}

function findingOf(rows: readonly Row[]): Finding[] {
  const [first] = rows;
  if (first === undefined) return [];
  const { rolloutId, chain, version, height } = first;
  const what = Object.entries(LEFTOVERS).flatMap(([leftover, text]) => {
    const names = rows.filter((row) => leftoversOf(row).includes(leftover as Leftover)).map(({ name }) => name);
    return names.length === 0 ? [] : `${someNames(names)} ${text} height ${height}`;
  });
  const why = reason(category, { version, what: what.join(', and ') });
  const nodeIds = rows.map(({ nodeId }) => nodeId);
  return [
    {
      category,
      severity: 'critical',
      chain,
      rolloutId,
      dedupeKey: keyOf(first),
      summary: `${chain}: ${messageOf(why)} See hoodctl rollout nodes ${rolloutId.slice(0, 8)}.`,
      reason: why,
      lastsMs: first.stageState === 'activated' ? 0 : LASTS_MS,
      details: { node_ids: nodeIds },
      isAccepted: ({ details }) => nodeIds.every((id) => (details.node_ids as string[]).includes(id)),
    },
  ];
}

async function loadCanceledNodes(db: Db, now: Date): Promise<Row[]> {
  const { rows } = await sql<Row>`
    select r.id as "rolloutId", r.chain_profile_id as chain, r.target_version as version, r.start_at_height as height,
           n.id as "nodeId", n.name, rn.stage_state as "stageState", ${onlineAt(now)} as online,
           exists (select from agent_commands sent
                    where sent.rollout_node_id = rn.id and sent.operation = 'STAGE' and not exists (
                      select from agent_commands answered
                       where answered.rollout_node_id = rn.id and answered.outcome is not null
                         and answered.created_at >= sent.created_at)) as "hasUnansweredStage",
           (r.release_spec ? 'halt_config' and (rn.was_armed
             or exists (select from halt_restarts where rollout_node_id = rn.id))) is true as "gotHaltHeight",
           (c.halt_height = r.start_at_height) is true as "hasHalted",
           (n.height > r.start_at_height) is true as "isPastHeight",
           (rn.stage_changed_at > r.ended_at and s.binary_version = r.target_version) is true as "swappedLate",
           exists (select from rollout_nodes its join rollouts later on later.id = its.rollout_id
                    where its.node_id = n.id and later.created_at > r.created_at and later.binary_name = r.binary_name
                      and (later.start_at_height = r.start_at_height or later.target_version = r.target_version)
                      and (later.status <> 'canceled' or its.stage_goal is not null)) as "isTakenOver"
      from rollouts r
      join rollout_nodes rn on rn.rollout_id = r.id
      join nodes n on n.id = rn.node_id
      left join node_components c on c.node_id = n.id and c.binary_name = r.binary_name
      left join node_config_state s on s.node_id = n.id and s.binary_name = r.binary_name
     where r.status = 'canceled' and r.activation <> 'rollout' and rn.status in ('pending', 'skipped')
       and rn.stage_goal is not null and n.removed_at is null
       and (rn.stage_state <> 'unstaged' or c.halt_height = r.start_at_height)
     order by n.name`.execute(db);
  return rows;
}
