import { STREAM_SUBJECTS } from '@hoodcloud/contracts/common/event-kinds';
import { readTextFile } from '@hoodcloud/contracts/common/read-input-file';
import {
  JetStreamApiError,
  type JetStreamClient,
  jetstream,
  jetstreamManager,
  type StreamAPI,
} from '@nats-io/jetstream';
import {
  type ConnectionOptions,
  connect,
  credsAuthenticator,
  type NatsConnection,
  nanos,
} from '@nats-io/transport-node';

/** How to reach NATS with JetStream. */
export interface NatsSettings {
  readonly servers: readonly string[];
  readonly stream: string;
  /** A file of `nsc` with the user's credentials; null: those of the URL, or none. */
  readonly credentialsFile: string | null;
  /** PEM file with the CA certificate of the servers. If null, the system's trust store is used. */
  readonly authorityFile: string | null;
  /** PEM files, read at each connection. */
  readonly clientCertificate?: { readonly certFile: string; readonly keyFile: string };
}

const CONNECT_MS = 5000;
const STREAM_NOT_FOUND = 10_059;
const SUBJECTS_TAKEN = 10_065;
const DAY_MS = 86_400_000;
/** NATS deduplicates message IDs within this window, which is longer than any of our retries take. */
const DUPLICATE_WINDOW_MS = 3_600_000;

/** A JetStream connection. It is unusable once `lost` settles. */
export interface NatsLink {
  readonly stream: JetStreamClient;
  /** Settles when the connection closes, with the error if there was one. */
  readonly lost: Promise<Error | null>;
  close(): Promise<void>;
}

/**
 * Connects and ensures that the stream exists. An existing stream keeps its configuration, except that missing subjects
 * are added. Automatic reconnects are off, because a buffered message could overtake a retried one and break the order
 * of a rollout's events.
 * @throws when no server responds, the credentials are rejected or the stream cannot be created
 */
export async function linkToNats(settings: NatsSettings): Promise<NatsLink> {
  const connection = await connect(await connectionOptions(settings)).catch(explainMissingTls);
  try {
    await ensureStream(connection, settings.stream);
  } catch (error) {
    await connection.close();
    throw error;
  }
  return {
    stream: jetstream(connection),
    lost: connection.closed().then((error) => error ?? null),
    close: () => connection.close(),
  };
}

function explainMissingTls(cause: Error): never {
  if (!cause.message.includes("does not support 'tls'")) throw cause;
  const advice = 'enable it on the server, or use nats:// in HOODCLOUD_NATS_URL without a CA or client certificate';
  throw new Error(`the NATS server does not offer TLS, so no credentials were sent: ${advice}`, { cause });
}

async function connectionOptions(settings: NatsSettings): Promise<ConnectionOptions> {
  const urls = settings.servers.map((server) => new URL(server));
  const [user, pass] = [urls[0]?.username, urls[0]?.password].map((part) => decodeURIComponent(part ?? ''));
  const { credentialsFile, authorityFile, clientCertificate } = settings;
  // The client ignores the scheme, and would send the password in clear to a server that offers no TLS.
  const needsTls = urls.some((url) => url.protocol === 'tls:') || authorityFile || clientCertificate;
  return {
    servers: urls.map((url) => `${url.protocol}//${url.host}`),
    name: 'hoodcloud',
    reconnect: false,
    timeout: CONNECT_MS,
    pingInterval: 10_000,
    maxPingOut: 2,
    ...(user && pass && { user, pass }),
    ...(user && !pass && { token: user }),
    ...(credentialsFile && { authenticator: credsAuthenticator(Buffer.from(await readTextFile(credentialsFile))) }),
    ...(needsTls && { tls: { ...(authorityFile && { caFile: authorityFile }), ...clientCertificate } }),
  };
}

async function ensureStream(connection: NatsConnection, name: string): Promise<void> {
  const { streams } = await jetstreamManager(connection, { timeout: CONNECT_MS });
  try {
    const { config } = await streams.info(name);
    const lacking = STREAM_SUBJECTS.filter((subject) => !config.subjects.some((kept) => covers(kept, subject)));
    // A new release may add subjects. An event that no stream captures would block all later events.
    if (lacking.length > 0) await streams.update(name, { subjects: [...config.subjects, ...lacking] });
  } catch (error) {
    if (!(error instanceof JetStreamApiError) || error.code !== STREAM_NOT_FOUND) throw error;
    await addStream(streams, name);
  }
}

/** Whether a stream's subject filter covers a subject that ends in `>`. */
function covers(kept: string, subject: string): boolean {
  return kept === subject || (kept.endsWith('>') && subject.startsWith(kept.slice(0, -1)));
}

async function addStream(streams: StreamAPI, name: string): Promise<void> {
  try {
    await streams.add({
      name,
      description: 'What happened in hoodcloud rollouts, in order',
      subjects: STREAM_SUBJECTS,
      max_age: nanos(30 * DAY_MS),
      duplicate_window: nanos(DUPLICATE_WINDOW_MS),
    });
  } catch (cause) {
    if (!(cause instanceof JetStreamApiError) || cause.code !== SUBJECTS_TAKEN) throw cause;
    const advice = 'set HOODCLOUD_NATS_STREAM to that stream, or remove these subjects from it';
    throw new Error(`another NATS stream already captures some of ${STREAM_SUBJECTS.join(', ')}: ${advice}`, { cause });
  }
}
