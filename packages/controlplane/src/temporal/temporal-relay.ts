import { attemptId } from '@hoodcloud/domain/state/agent-operation';
import { ActivityNotFoundError, type Client } from '@temporalio/client';
import type { Selectable, Transaction } from 'kysely';
import type { Database } from '../db/database.ts';
import type { EngineMessagesTable, Tables } from '../db/generated/tables.ts';
import { deliverBatch, type Outbox, retryDelayMs } from '../db/outbox.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { WORKFLOW_TASK_TIMEOUT } from '../workflows/activity-profiles.ts';
import {
  groupSearchAttributes,
  nodeSearchAttributes,
  rolloutSearchAttributes,
} from '../workflows/search-attributes.ts';
import { parseGroupWorkflowId, parseNodeWorkflowId, parseRolloutWorkflowId } from '../workflows/workflow-ids.ts';
import type { RolloutGroupInput, RolloutInput, SignalMark, UpgradeNodeInput } from '../workflows/workflow-input.ts';
import { awaitedEnd } from './awaited-rows.ts';

export type TemporalMessage = Selectable<EngineMessagesTable>;

/** Marks a signal whose control is already stored. A signal without it was sent directly to the workflow. */
const MARK: SignalMark = { stored: true };

/** Delivers one outbox message to Temporal. A message holds only an address; the content is read at delivery. */
class TemporalDelivery {
  readonly #db: Database;
  readonly #client: Client;
  readonly #taskQueue: string;

  constructor(db: Database, client: Client, taskQueue: string) {
    this.#db = db;
    this.#client = client;
    this.#taskQueue = taskQueue;
  }

  /** @throws when Temporal is unreachable; the message is then kept and retried */
  async deliver(message: TemporalMessage): Promise<void> {
    if (message.activity_id !== null) return this.#complete(message.workflow_id, message.activity_id);
    if (message.signal === null) return;
    if (message.workflow_type === 'RolloutWorkflow') return this.#signalRollout(message.workflow_id, message.signal);
    if (message.workflow_type === 'RolloutGroupWorkflow') return this.#signalGroup(message.workflow_id, message.signal);
    return this.#startNode(message.workflow_id);
  }

  async #signalGroup(workflowId: string, signal: string): Promise<void> {
    const groupId = parseGroupWorkflowId(workflowId);
    const group =
      groupId === null
        ? undefined
        : await this.#db
            .selectFrom('rollout_groups')
            .select(['id', 'chain_profile_id'])
            .where('id', '=', groupId)
            .executeTakeFirst();
    if (!group) return;
    const input: RolloutGroupInput = { version: 1, groupId: group.id };
    await this.#client.workflow.signalWithStart('RolloutGroupWorkflow', {
      workflowId,
      taskQueue: this.#taskQueue,
      args: [input],
      signal,
      signalArgs: [MARK],
      workflowIdReusePolicy: 'ALLOW_DUPLICATE',
      workflowTaskTimeout: WORKFLOW_TASK_TIMEOUT,
      typedSearchAttributes: groupSearchAttributes(group),
    });
  }

  /** Uses signal-with-start, so a workflow that no longer exists restarts from its rows. */
  async #signalRollout(workflowId: string, signal: string): Promise<void> {
    const rolloutId = parseRolloutWorkflowId(workflowId);
    const rollout =
      rolloutId === null
        ? undefined
        : await this.#db
            .selectFrom('rollouts')
            .select(['id', 'chain_profile_id', 'strategy', 'group_id'])
            .where('id', '=', rolloutId)
            .executeTakeFirst();
    if (!rollout) return; // deleted in the meantime
    const input: RolloutInput = { version: 1, rolloutId: rollout.id };
    await this.#client.workflow.signalWithStart('RolloutWorkflow', {
      workflowId,
      taskQueue: this.#taskQueue,
      args: [input],
      signal,
      signalArgs: [MARK],
      workflowIdReusePolicy: 'ALLOW_DUPLICATE',
      workflowTaskTimeout: WORKFLOW_TASK_TIMEOUT,
      typedSearchAttributes: rolloutSearchAttributes(rollout),
    });
  }

  /** Starts, or wakes, a node's workflow for the attempt that its row asks for. */
  async #startNode(workflowId: string): Promise<void> {
    const ids = parseNodeWorkflowId(workflowId);
    if (!ids) return;
    const row = await this.#db
      .selectFrom('rollout_nodes')
      .select(['attempt_count', 'requested_attempt'])
      .where('rollout_id', '=', ids.rolloutId)
      .where('node_id', '=', ids.nodeId)
      .executeTakeFirst();
    if (!row) return;
    const attempt = Math.max(row.requested_attempt, row.attempt_count);
    const input: UpgradeNodeInput = { version: 1, ...ids, attempt };
    await this.#client.workflow.signalWithStart('UpgradeNodeWorkflow', {
      workflowId,
      taskQueue: this.#taskQueue,
      args: [input],
      signal: 'wake',
      signalArgs: [],
      workflowIdReusePolicy: 'ALLOW_DUPLICATE',
      typedSearchAttributes: nodeSearchAttributes({
        ...ids,
        attemptId: attemptId(ids.rolloutId, ids.nodeId, attempt),
      }),
    });
  }

  async #complete(workflowId: string, activityId: string): Promise<void> {
    const end = await awaitedEnd(this.#db, activityId);
    if (end === null) return;
    try {
      await this.#client.activity.complete({ workflowId, activityId }, end);
    } catch (error) {
      // The activity is already complete, or does not exist yet and will read the row when it starts.
      if (!(error instanceof ActivityNotFoundError)) throw error;
    }
  }
}

const BATCH = 100;

/** Delivers the outbox to Temporal. Any number of instances share the messages through SKIP LOCKED. */
export function temporalRelay({ db, log }: Services, client: Client, taskQueue: string): Reconciler {
  const delivery = new TemporalDelivery(db, client, taskQueue);
  const outbox = temporalMessageOutbox(async (message) => {
    try {
      await delivery.deliver(message);
    } catch (error) {
      const { workflow_id, signal, activity_id, attempts } = message;
      log.warn(
        { err: error, workflow_id, signal, activity_id, attempts },
        'could not deliver a message to Temporal; retrying',
      );
      throw error;
    }
  });
  return {
    name: 'engine-relay',
    intervalMs: 1000,
    wokenBy: 'engine_messages',
    runs: 'shared',
    run: () => deliverBatch(db, outbox, BATCH),
  };
}

/** The rows of `engine_messages` as an outbox; `deliver` is what the relay does with one address. */
function temporalMessageOutbox(deliver: (message: TemporalMessage) => Promise<void>): Outbox<TemporalMessage> {
  return {
    claim: (tx, limit) =>
      tx
        .selectFrom('engine_messages')
        .selectAll()
        .where('next_attempt_at', '<=', new Date())
        .orderBy('id')
        .limit(limit)
        .forNoKeyUpdate()
        .skipLocked()
        .execute(),
    addressOf: ({ workflow_id, signal, activity_id }) => `${workflow_id} ${signal ?? ''} ${activity_id ?? ''}`,
    deliver,
    settle: async (tx, rows) => {
      await tx.deleteFrom('engine_messages').where('id', 'in', ids(rows)).execute();
    },
    postpone,
  };
}

async function postpone(tx: Transaction<Tables>, rows: readonly TemporalMessage[], error: Error): Promise<void> {
  const attempts = Math.max(...rows.map((row) => row.attempts));
  await tx
    .updateTable('engine_messages')
    .set({
      attempts: attempts + 1,
      next_attempt_at: new Date(Date.now() + retryDelayMs(attempts)),
      last_error: error.message,
    })
    .where('id', 'in', ids(rows))
    .execute();
}

function ids(rows: readonly TemporalMessage[]): number[] {
  return rows.map((row) => row.id);
}
