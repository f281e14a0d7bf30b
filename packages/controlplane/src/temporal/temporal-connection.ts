import { getCACertificates } from 'node:tls';
import { certifiedIp, NO_SERVER_NAME } from '@hoodcloud/contracts/network/grpc-server-name';
import { Client, Connection, type ConnectionOptions, type TLSConfig } from '@temporalio/client';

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
  const connection = Connection.lazy({ ...connectionOptions(temporal), ...tlsToIp(temporal) });
  return { client: new Client({ connection, namespace: temporal.namespace }), close: () => connection.close() };
}

/** Only the client needs this, because the worker connects through native code. */
function tlsToIp({ address, tls }: TemporalAddress): ConnectionOptions {
  const { serverNameOverride, ...rest } = tls ?? {};
  const ip = certifiedIp(address, serverNameOverride);
  if (tls === undefined || ip === null) return {};
  // The SDK checks other names only against a CA that it is given.
  const serverRootCACertificate = rest.serverRootCACertificate ?? Buffer.from(getCACertificates().join('\n'));
  return {
    tls: { ...rest, serverRootCACertificate, verificationServerNames: [ip] },
    channelArgs: { ...NO_SERVER_NAME, ...(serverNameOverride && { 'grpc.default_authority': serverNameOverride }) },
  };
}
