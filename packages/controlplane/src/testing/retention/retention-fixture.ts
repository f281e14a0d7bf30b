import { randomUUID } from 'node:crypto';
import type { Keep } from '@hoodcloud/domain/policy/retention';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import type { Insertable } from 'kysely';
import type { Database } from '../../db/database.ts';
import { json } from '../../db/database.ts';
import type {
  AgentCommandsTable,
  EventsTable,
  HealthValidationsTable,
  RolloutNodesTable,
  RolloutsTable,
} from '../../db/generated/tables.ts';
import type { EventConsumers } from '../../retention/event-pruning.ts';
import { retention } from '../../retention/retention-loop.ts';

export const KEEP: Keep = {
  heartbeatsHours: 24,
  sessionsDays: 30,
  rolloutDetailsDays: 100,
  eventsDays: 200,
  auditDays: 900,
};

export interface AttemptRows {
  readonly rollout?: Partial<Insertable<RolloutsTable>>;
  readonly node?: Partial<Insertable<RolloutNodesTable>>;
}

/** A database of things that happened long ago, and the loop that prunes it. */
export class RetentionFixture {
  readonly #database: MigratedDatabase;
  #seq = 0;

  private constructor(database: MigratedDatabase) {
    this.#database = database;
  }

  static async create(): Promise<RetentionFixture> {
    return new RetentionFixture(await createMigratedDatabase());
  }

  get db(): Database {
    return this.#database.db;
  }

  dispose(): Promise<void> {
    return this.#database.dispose();
  }

  /**
   * Runs the loop once, with small batches and no delay.
   * @returns the loop's result
   */
  prune(consumers: EventConsumers = { nats: false, traces: false }): Promise<number> {
    const limits = { batch: 10, pauseMs: 0, budgetMs: 60_000 };
    return retention(this.db, KEEP, consumers, limits).run(new Date());
  }

  /** A node in a rollout that, by default, finished the given number of days ago. */
  async attempt(days: number, { rollout = {}, node = {} }: AttemptRows = {}) {
    const ended = daysAgo(days);
    const chain = `chain-${randomUUID().slice(0, 8)}`;
    const rolloutId = await insertRollout(this.db, {
      chain_profile_id: chain,
      status: 'completed',
      ended_at: ended,
      ...rollout,
    });
    const nodeId = await insertNode(this.db, { chain_profile_id: chain });
    const rolloutNodeId = await insertRolloutNode(this.db, rolloutId, nodeId, {
      status: 'succeeded',
      attempt_count: 1,
      ended_at: ended,
      log_tail: json(['the last line']),
      ...node,
    });
    return { rolloutId, nodeId, rolloutNodeId };
  }

  /** By default, a completed CONFIRM of the attempt. */
  async command(
    { rolloutId, nodeId, rolloutNodeId }: { rolloutId: string; nodeId: string; rolloutNodeId: string },
    days: number,
    row: Partial<Insertable<AgentCommandsTable>> = {},
  ): Promise<string> {
    const { id } = await this.db
      .insertInto('agent_commands')
      .values({
        node_id: nodeId,
        rollout_id: rolloutId,
        rollout_node_id: rolloutNodeId,
        attempt_id: `${rolloutId}.${nodeId}.${randomUUID()}`,
        workflow_id: `upgrade-${rolloutId}-${nodeId}`,
        operation: 'CONFIRM',
        payload: Buffer.of(1),
        status: 'completed',
        outcome: 'completed',
        result: json({ steps: [] }),
        deadline_at: daysAgo(days),
        ended_at: daysAgo(days),
        ...row,
      })
      .returning('id')
      .executeTakeFirstOrThrow();
    return id;
  }

  /** By default, a passed health check of the attempt. */
  async validation(
    { rolloutId, nodeId, rolloutNodeId }: { rolloutId: string; nodeId: string; rolloutNodeId: string },
    days: number,
    row: Partial<Insertable<HealthValidationsTable>> = {},
  ): Promise<string> {
    const { id } = await this.db
      .insertInto('health_validations')
      .values({
        node_id: nodeId,
        rollout_id: rolloutId,
        rollout_node_id: rolloutNodeId,
        attempt_id: `${rolloutId}.${nodeId}.${randomUUID()}`,
        binary_name: 'cometbft',
        expected_checksum: checksumOf('b'),
        health_wait_ms: 30_000,
        workflow_id: `upgrade-${rolloutId}-${nodeId}`,
        since: daysAgo(days),
        status: 'passed',
        ended_at: daysAgo(days),
        ...row,
      })
      .returning('id')
      .executeTakeFirstOrThrow();
    return id;
  }

  /**
   * By default, a published system event.
   * @returns its sequence number
   */
  async event(days: number, row: Partial<Insertable<EventsTable>> = {}): Promise<number> {
    this.#seq += 1;
    await this.db
      .insertInto('events')
      .values({
        subject_type: 'node',
        subject_id: randomUUID(),
        kind: 'node_state_changed',
        actor: 'system:rollout',
        occurred_at: daysAgo(days),
        published_seq: this.#seq,
        ...row,
      })
      .execute();
    return this.#seq;
  }

  /** The remaining sequence numbers, and the number of unpublished events. */
  async numbers(): Promise<(number | null)[]> {
    const rows = await this.db.selectFrom('events').select('published_seq').orderBy('published_seq').execute();
    return rows.map((row) => row.published_seq);
  }

  async ids(table: 'agent_commands' | 'health_validations' | 'agent_sessions' | 'rollout_plans'): Promise<string[]> {
    return (await this.db.selectFrom(table).select('id').execute()).map(({ id }) => id);
  }
}

export function daysAgo(days: number): Date {
  return new Date(Date.now() - days * 86_400_000);
}
