import type { CommandProgress } from '@hoodcloud/contracts/wire/agent-v1';
import type { UpgradePhase } from '@hoodcloud/domain/state/upgrade-phase';
import { MAX_STEP_NAME } from '@hoodcloud/domain/state/vendor-hook';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { storableJson, storableText } from '../db/storable-json.ts';

/** The progress that an agent has reported for a command since the last write. */
export interface PendingProgress {
  readonly nodeId: string;
  latest: CommandProgress;
  /** Phases in arrival order, without consecutive duplicates, each with its first action. */
  readonly phases: { readonly phase: UpgradePhase; readonly actionName: string }[];
}

/** A command that can still report progress. */
export interface OpenCommand {
  readonly id: string;
  readonly nodeId: string;
  readonly rolloutId: string;
  readonly rolloutNodeId: string;
}

/**
 * Writes the latest progress of each command that is unfinished and belongs to the reporting node.
 * @returns those of them that belong to a rollout
 */
export async function writeProgress(tx: Db, batch: ReadonlyMap<string, PendingProgress>): Promise<OpenCommand[]> {
  const rows = [...batch].map(([id, { nodeId, latest }]) => ({
    id,
    node_id: nodeId,
    attempt_id: latest.attemptId,
    action_index: Math.min(latest.actionIndex, 1000),
    action_name: storableText(latest.actionName, MAX_STEP_NAME),
    progress_pct: Math.min(latest.progressPct, 100),
    progress_note: storableText(latest.note, 500),
  }));
  // The IDs are repeated because stale statistics show no open commands, and the join would be quadratic.
  const result = await sql<OpenCommand>`
    update agent_commands c
       set action_index = p.action_index, action_name = p.action_name, progress_pct = p.progress_pct,
           progress_note = p.progress_note, progress_at = clock_timestamp(),
           action_since = case when c.action_name is distinct from p.action_name then clock_timestamp()
                          else c.action_since end
      from jsonb_to_recordset(${storableJson(rows)}::jsonb) as p(id uuid, node_id uuid, attempt_id text,
           action_index int, action_name text, progress_pct int, progress_note text)
     where c.id = p.id and c.node_id = p.node_id and c.attempt_id = p.attempt_id
       and c.id = any(${[...batch.keys()]}::uuid[]) and c.status in ('pending', 'delivered', 'acknowledged')
    returning c.id, c.node_id as "nodeId", c.rollout_id as "rolloutId", c.rollout_node_id as "rolloutNodeId"`.execute(
    tx,
  );
  return result.rows.filter(({ rolloutId }) => rolloutId !== null);
}
