import { batched } from '../../db/batched.ts';
import type { Db } from '../../db/database.ts';
import type { AgentStream } from '../sessions/agent-stream.ts';
import type { CommandDeliveryOptions } from './command-delivery.ts';

export type DueQuery<Query> = { readonly nodeId: string; readonly query: Query };

interface QueryRelayOptions<Query, Report> extends Pick<CommandDeliveryOptions, 'db' | 'log' | 'streams'> {
  /** What the queries are about, for the log. */
  readonly subject: string;
  /** Claims the unsent queries for these nodes. */
  readonly take: (db: Db, nodeIds: readonly string[]) => Promise<DueQuery<Query>[]> | AsyncIterable<DueQuery<Query>>;
  readonly send: (stream: AgentStream, query: Query) => void;
  readonly store: (db: Db, nodeId: string, report: Report) => Promise<void>;
}

/** Passes one kind of query to this gateway's agents and stores their reports. Whoever asked deals with a loss. */
export class QueryRelay<Query, Report> {
  readonly #options: QueryRelayOptions<Query, Report>;
  readonly #sendDue = batched(() => this.#send());

  constructor(options: QueryRelayOptions<Query, Report>) {
    this.#options = options;
  }

  /** A query was stored, or its notification may have been missed. */
  wake(): void {
    const { streams, log, subject } = this.#options;
    if (streams.size === 0) return;
    this.#sendDue(null).catch((error: unknown) => log.warn({ err: error }, `could not send ${subject} queries`));
  }

  /** A failure is no reason to close the agent's stream. */
  async answer(nodeId: string, report: Report): Promise<void> {
    const { db, log, subject, store } = this.#options;
    try {
      await store(db, nodeId, report);
    } catch (error) {
      log.warn({ err: error, node_id: nodeId }, `could not store a ${subject} report`);
    }
  }

  async #send(): Promise<void> {
    const { db, streams, take, send } = this.#options;
    for await (const { nodeId, query } of await take(db, streams.nodeIds())) {
      const stream = streams.ofNode(nodeId);
      if (stream) send(stream, query);
    }
  }
}
