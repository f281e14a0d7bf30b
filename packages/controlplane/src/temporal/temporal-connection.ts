import { Client, Connection } from '@temporalio/client';

export interface TemporalAddress {
  /** host:port of the Temporal frontend. */
  readonly address: string;
  readonly namespace: string;
  readonly taskQueue: string;
}

/** A client that connects lazily and reconnects, so that a role can start while Temporal is down. */
export function openTemporalClient({ address, namespace }: TemporalAddress): {
  client: Client;
  close(): Promise<void>;
} {
  const connection = Connection.lazy({ address });
  return { client: new Client({ connection, namespace }), close: () => connection.close() };
}
