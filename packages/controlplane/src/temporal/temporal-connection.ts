import { Client, Connection, type TLSConfig } from '@temporalio/client';

export interface TemporalAddress {
  /** host:port of the Temporal frontend. */
  readonly address: string;
  readonly namespace: string;
  readonly taskQueue: string;
  /** Plain text if absent. */
  readonly tls?: TLSConfig;
  readonly apiKey?: string;
}

/** The options that the client's and the worker's connections share. */
export function connectionOptions({ address, namespace, tls, apiKey }: TemporalAddress): {
  address: string;
  tls: TLSConfig | false;
  apiKey?: string;
  metadata?: Record<string, string>;
} {
  // Temporal Cloud routes a request with an API key by this header.
  const key = apiKey === undefined ? {} : { apiKey, metadata: { 'temporal-namespace': namespace } };
  return { address, tls: tls ?? false, ...key };
}

/** A client that connects lazily and reconnects, so that a role can start while Temporal is down. */
export function openTemporalClient(temporal: TemporalAddress): {
  client: Client;
  close(): Promise<void>;
} {
  const connection = Connection.lazy(connectionOptions(temporal));
  return { client: new Client({ connection, namespace: temporal.namespace }), close: () => connection.close() };
}
