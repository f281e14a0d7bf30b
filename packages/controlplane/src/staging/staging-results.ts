import { isPermanentError, permanentStageError } from '@hoodcloud/domain/attempt/failure-class';
import type { StageGoal, StageState } from '@hoodcloud/domain/fork/staging';
import { contradictingVersion, SAME_BINARY } from '@hoodcloud/domain/fork/wrong-release';
import type { OperationOutcome, StagingOperation } from '@hoodcloud/domain/state/agent-operation';
import { sql } from 'kysely';
import { markResultsTaken } from '../commands/command-store.ts';
import type { Database, Db } from '../db/database.ts';
import { type StageResult, writeStageResult } from '../rollouts/store/staging-state.ts';
import { wakeRollout } from '../temporal/temporal-outbox.ts';

const AT_ONCE = 500;
const NO_ANSWER = 'its agent did not answer before the deadline';

interface StagingResult {
  readonly id: string;
  readonly operation: StagingOperation;
  /** Null: the agent did not answer before the deadline. */
  readonly outcome: OperationOutcome | null;
  readonly errorCode: string | null;
  readonly errorMessage: string | null;
  /** The rollout that may be waiting for it: its own, or the running component of the same group. */
  readonly waitingId: string;
  readonly rowId: string;
  readonly goal: StageGoal | null;
  readonly state: StageState | null;
  /** This is the latest staging command sent to the node. */
  readonly isLatest: boolean;
  readonly version: string;
  readonly setsHaltHeight: boolean | null;
  readonly trialOutput: string | null;
  /** The binary that is staged for a plan is the one that runs. Agents before 0.3.0 do not refuse that. */
  readonly isOldBinary: boolean | null;
}

/** Writes staging results to the node rows and wakes the rollouts that may be waiting for them. */
export async function takeStagingResults(db: Database): Promise<number> {
  return db.transaction().execute(async (tx) => {
    const results = await untaken(tx);
    const latest = results.filter(({ isLatest }) => isLatest);
    for (const result of latest) await writeStageResult(tx, result.rowId, stageResultOf(result));
    const ids = results.map(({ id }) => id);
    if (ids.length === 0) return 0;
    await markResultsTaken(tx, ids);
    for (const rolloutId of new Set(latest.map((result) => result.waitingId))) await wakeRollout(tx, rolloutId);
    return results.length;
  });
}

async function untaken(tx: Db): Promise<StagingResult[]> {
  const { rows } = await sql<StagingResult>`
    select c.id, c.operation, c.outcome, c.result ->> 'error_code' as "errorCode",
           c.result ->> 'error_message' as "errorMessage", n.id as "rowId",
           coalesce((select distinct coalesce(other.leader_id, other.id) from rollouts own join rollouts other using (group_id)
                      where own.id = c.rollout_id and other.status = 'running'), c.rollout_id) as "waitingId",
           n.stage_goal as goal, n.stage_state as state, n.stage_command_id is not distinct from c.id as "isLatest",
           r.target_version as version, c.result ->> 'trial_output' as "trialOutput",
           r.release_spec ? 'halt_config' as "setsHaltHeight",
           r.activation = 'plan'
             and nullif(c.result ->> 'installed_checksum', '') = c.result ->> 'running_checksum' as "isOldBinary"
      from agent_commands c join rollout_nodes n on n.id = c.rollout_node_id join rollouts r on r.id = n.rollout_id
     where c.operation in ('STAGE', 'UNSTAGE') and c.ended_at is not null and c.result_taken_at is null
     order by c.ended_at
     limit ${AT_ONCE}
       for no key update of c, n skip locked`.execute(tx);
  return rows;
}

function stageResultOf(result: StagingResult): StageResult {
  const { operation, outcome, errorCode, errorMessage, goal, state } = result;
  if (outcome === 'completed') {
    if (operation === 'UNSTAGE') return { state: 'unstaged', error: null };
    return { state: goal === 'armed' ? 'armed' : 'staged', error: doubtOf(result) };
  }
  if (errorCode === 'already_begun') return { state: 'activated', error: null };
  if (outcome === null && (operation === 'UNSTAGE' || state === 'armed')) return { error: NO_ANSWER };
  // A node that keeps the height of a canceled fork halts for good, so clearing it is tried again.
  const mayClearLater = result.setsHaltHeight && (errorCode === 'binary_replaced' || !isPermanentError(errorCode));
  if (operation === 'STAGE' || mayClearLater) {
    const error = whyNotReady(outcome, errorCode, errorMessage);
    const permanent = operation === 'STAGE' && isPermanentError(errorCode);
    return { state: 'not_ready', error: permanent ? permanentStageError(error) : error, permanent };
  }
  // An agent without staging support has nothing staged, and one whose attempt has started has nothing to unstage.
  return { state: 'unstaged', error: errorMessage };
}

/** A binary may only misname itself, and a node that is not armed is certain to halt. So a doubt does not disarm it. */
function doubtOf({ isOldBinary, trialOutput, version }: StagingResult): string | null {
  if (isOldBinary) return SAME_BINARY;
  const printed = contradictingVersion(trialOutput ?? '', version);
  return printed && `the staged binary says that it is ${printed}, not ${version}`;
}

function whyNotReady(outcome: OperationOutcome | null, code: string | null, message: string | null): string {
  if (outcome === null) return NO_ANSWER;
  if (code === 'invalid_payload' && message?.includes('operation')) {
    return 'its agent version does not support staging: upgrade the agent, or roll out without stage';
  }
  return message ?? 'its agent gave no reason';
}
