import { GATEWAY_ADDRESS } from '@hoodcloud/contracts/http/enrollment';
import { DEFAULT_RUNBOOKS } from '@hoodcloud/contracts/http/incidents';
import { GITHUB_API_URL } from '@hoodcloud/contracts/releases/github-releases';
import { minisignKey } from '@hoodcloud/contracts/signature/minisign';
import { z } from 'zod';
import { JWT_VARIABLES } from '../auth/jwt-settings.ts';
import { databaseUrlProblem } from './database-url.ts';

const port = z.coerce.number({ error: 'must be a port number' }).int().min(0).max(65_535);
const listen = z.string().regex(/^.+:\d+$/, 'must be host:port, such as 0.0.0.0:8080');
const httpUrl = z.string().regex(/^https?:\/\/[^/]/, 'must be an http:// or https:// URL');
const text = z.string().min(1);
const days = (usual: number) =>
  z.coerce.number({ error: 'must be a number of days' }).min(1, 'must be 1 or more').default(usual);

const databaseUrl = z.string().superRefine((url, context) => {
  const message = databaseUrlProblem(url);
  if (message !== null) context.addIssue({ code: 'custom', message });
});
const payloadKeys = z
  .string()
  .transform((keys) => keys.split(',').map((key) => Buffer.from(key.trim(), 'base64')))
  .refine(
    (keys) => keys.every((key) => key.length === 32),
    'must be 32 bytes in base64 each, e.g. openssl rand -base64 32',
  );
const natsUrls = z
  .string()
  .transform((urls) => urls.split(',').map((url) => url.trim()))
  .refine(
    (urls) => urls.every((url) => /^(nats|tls):\/\/[^/]+$/.test(url)),
    'must be nats:// or tls:// URLs, separated by commas',
  );
const origins = z
  .string()
  .transform((urls) => urls.split(',').map((url) => url.trim()))
  .refine(
    (urls) => urls.every((url) => /^https?:\/\/[^/@?#]+\/?$/.test(url) && URL.canParse(url)),
    'must be origins without a path, such as https://builds.example.org:8443, separated by commas',
  );
const baseUrl = httpUrl.refine(
  (url) => URL.canParse(url) && !/^[^/]*\/\/[^/]*@|[?#]/.test(url),
  'must be a URL without a user name or query',
);
const manifestKeys = z
  .string()
  .transform((keys) => keys.split(',').map((key) => minisignKey(key)))
  .refine((keys) => keys.every((key) => key !== null), 'must be minisign public keys (RW…), separated by commas');

/** The settings of all roles. The descriptions generate `docs/reference/configuration.md`. */
export const SETTINGS = z.object({
  DATABASE_URL: databaseUrl.describe('Postgres connection URL, such as `postgres://user:secret@host:5432/name`.'),
  HOODCLOUD_DATABASE_DIRECT_URL: databaseUrl
    .optional()
    .describe(
      'URL of Postgres itself, for LISTEN. Set it if `DATABASE_URL` is a [pooler](../operations/install.md#postgres) in transaction mode.',
    ),
  HOODCLOUD_DATABASE_PASSWORD: text
    .optional()
    .describe('Password for both database URLs. Replaces any password in them.'),
  HOODCLOUD_DATABASE_QUERY_SECONDS: z.coerce
    .number({ error: 'must be a number of seconds' })
    .min(0, 'must be 0 or more')
    .max(86_400, 'must be at most 86400')
    .default(60)
    .describe(
      'How long a role waits for a query before it closes the connection; 0 for no limit. Migrations have no limit.',
    ),
  HOODCLOUD_DATABASE_CONNECTIONS: z.coerce
    .number()
    .int()
    .min(2)
    .default(20)
    .describe('Size of the main Postgres connection pool of each process.'),
  TEMPORAL_ADDRESS: listen.default('127.0.0.1:7233').describe('Address (host:port) of the Temporal frontend.'),
  TEMPORAL_NAMESPACE: text
    .default('default')
    .describe('Temporal namespace. It must have the required [search attributes](../operations/install.md).'),
  TEMPORAL_TLS: z
    .stringbool({ error: 'must be true or false' })
    .optional()
    .describe(
      'Whether to connect to Temporal with TLS. Defaults to true if an API key or any TLS setting below is set.',
    ),
  TEMPORAL_TLS_SERVER_CA_CERT_PATH: text
    .optional()
    .describe('PEM file with the CA certificate of Temporal. Defaults to the public CAs.'),
  TEMPORAL_TLS_CLIENT_CERT_PATH: text.optional().describe('PEM file with the client certificate for Temporal.'),
  TEMPORAL_TLS_CLIENT_KEY_PATH: text.optional().describe('PEM file with the private key of that certificate.'),
  TEMPORAL_TLS_SERVER_NAME: text
    .optional()
    .describe('Name in Temporal’s certificate, if it is not the host of `TEMPORAL_ADDRESS`.'),
  TEMPORAL_API_KEY: z
    .string()
    .trim()
    .regex(/^[!-~]+$/, 'must be the key alone, without spaces or line breaks')
    .optional()
    .describe('API key for Temporal, sent as a bearer token.'),
  HOODCLOUD_TASK_QUEUE: text
    .default('hoodcloud')
    .describe('Temporal task queue. Must be the same for the worker and reconciler roles.'),
  HOODCLOUD_CONFIG_DIR: text
    .optional()
    .describe('Directory with chain profiles, templates and `upgrades/`. Required unless a bucket is set.'),
  HOODCLOUD_CONFIG_S3_URL: z
    .string()
    .regex(/^s3:\/\/[A-Za-z0-9][\w.-]*(\/.*)?$/, 'must be s3://BUCKET or s3://BUCKET/PREFIX')
    .optional()
    .describe('Bucket to read instead of the directory, as `s3://BUCKET/PREFIX`.'),
  HOODCLOUD_CONFIG_S3_ENDPOINT: httpUrl.optional().describe('URL of an S3-compatible server. Defaults to AWS.'),
  HOODCLOUD_CONFIG_S3_PATH_STYLE: z
    .stringbool({ error: 'must be true or false' })
    .optional()
    .describe('Put the bucket in the path, not the host name. Defaults to true with an endpoint.'),
  AWS_REGION: text.default('us-east-1').describe('Region of the bucket.'),
  AWS_ACCESS_KEY_ID: text.optional().describe('Access key for the bucket. Defaults to the AWS credential chain.'),
  AWS_SECRET_ACCESS_KEY: text.optional().describe('Secret of that key.'),
  AWS_SESSION_TOKEN: text.optional().describe('Token of a temporary key.'),
  HOODCLOUD_CONFIG_POLL_SECONDS: z.coerce
    .number({ error: 'must be a number of seconds' })
    .min(0.1, 'must be 0.1 or more')
    .max(3600, 'must be at most 3600')
    .default(5)
    .describe('How often the chain files are loaded.'),
  HOODCLOUD_API_LISTEN: listen.default('0.0.0.0:8080').describe('Listen address (host:port) of the API.'),
  HOODCLOUD_GATEWAY_LISTEN: listen
    .default('0.0.0.0:9090')
    .describe('Listen address (host:port) for agent connections.'),
  HOODCLOUD_METRICS_LISTEN: listen
    .default('0.0.0.0:9091')
    .describe(
      'Listen address (host:port) for health checks and metrics. The `api` role serves them on the API port instead.',
    ),
  HOODCLOUD_GATEWAY_TLS_KEY: text
    .optional()
    .describe(
      'PEM file with the gateway’s private key, reloaded every 10 seconds. Without a key and certificate the ' +
        '`gateway` role does not use TLS, which is for development only; `hoodcloud server` creates its own.',
    ),
  HOODCLOUD_GATEWAY_TLS_CERT: text.optional().describe('PEM file with the gateway’s certificate.'),
  HOODCLOUD_GATEWAY_TLS_CLIENT_CA: text
    .optional()
    .describe('PEM file with a CA certificate. If set, agents must present a client certificate signed by this CA.'),
  HOODCLOUD_GATEWAY_TLS_CA: text
    .optional()
    .describe(
      'PEM file with the root CA of the gateway’s certificate, which `hoodctl join-command` pins. Not needed for a self-signed certificate or a public CA.',
    ),
  HOODCLOUD_GATEWAY_ADDRESS: z
    .string()
    .regex(GATEWAY_ADDRESS, 'must be host:port')
    .optional()
    .describe(
      'Address (host:port) at which hosts reach the gateway. Defaults to a name in its certificate, preferring ' +
        'the first that is not loopback, with its own port.',
    ),
  HOODCLOUD_AGENT_DIR: text
    .optional()
    .describe('Directory with the agents that the gateway serves to new hosts. Defaults to the bundled ones.'),
  HOODCLOUD_PAYLOAD_KEYS: payloadKeys
    .default([])
    .describe(
      'Comma-separated keys that encrypt stored agent commands, including rendered configs, and the notification ' +
        'channels that were added with hoodctl. Each is 32 bytes in ' +
        'base64 (`openssl rand -base64 32`). The first key encrypts and any key can decrypt. All roles need the ' +
        'same keys. Without a key, both are stored unencrypted.',
    ),
  HOODCLOUD_API_REQUESTS_PER_MINUTE: z.coerce
    .number()
    .int()
    .min(1)
    .default(6000)
    .describe(
      'Rate limit for each API key or user, per API process. Requests over the limit get 429 with `Retry-After`.',
    ),
  ...JWT_VARIABLES,
  HOODCLOUD_MAINTENANCE_CLEANUP_MINUTES: z.coerce
    .number()
    .positive()
    .default(30)
    .describe('How often to check for nodes that are still in maintenance after their upgrade attempt has finished.'),
  HOODCLOUD_HEARTBEAT_SECONDS: z.coerce
    .number()
    .min(1)
    .max(10)
    .default(5)
    .describe('Agent heartbeat interval, from 1 to 10. A node is offline after 30 s without a heartbeat.'),
  HOODCLOUD_KEEP_HEARTBEATS_HOURS: z.coerce
    .number({ error: 'must be a number of hours' })
    .min(1, 'must be 1 or more')
    .default(24)
    .describe('How long raw heartbeats are kept. See [retention](../operations/backup.md).'),
  HOODCLOUD_KEEP_SESSIONS_DAYS: days(30).describe('How long agent sessions are kept after they close.'),
  HOODCLOUD_KEEP_ROLLOUT_DETAILS_DAYS: days(180).describe(
    'How long finished commands, health checks and step logs are kept after their rollout finishes. Rollouts, their per-node results and the commands of completed upgrades, which a rollback needs, are kept indefinitely.',
  ),
  HOODCLOUD_KEEP_EVENTS_DAYS: days(365).describe(
    'How long events caused by the control plane itself, and closed upcoming upgrades, are kept. An event is not ' +
      'deleted until NATS, tracing and the notification channels, where configured, have processed it.',
  ),
  HOODCLOUD_KEEP_AUDIT_DAYS: days(1825).describe(
    'How long events caused by users (the audit log) are kept. Must be at least `HOODCLOUD_KEEP_EVENTS_DAYS`.',
  ),
  HOODCLOUD_LOG_LEVEL: z
    .enum(['trace', 'debug', 'info', 'warn', 'error'])
    .default('info')
    .describe('Log level: `trace`, `debug`, `info`, `warn` or `error`.'),
  HOODCLOUD_WORKER_BUILD_ID: z
    .string()
    .max(100)
    .optional()
    .describe(
      'Temporal build ID of this worker release. If unset, workers are unversioned. See [upgrading](../operations/upgrade.md).',
    ),
  HOODCLOUD_CACHE_DIR: text
    .optional()
    .describe(
      'Directory where a worker that runs from source caches its workflow bundle. A production build includes the bundle.',
    ),
  HOODCLOUD_DASHBOARD_DIR: text
    .optional()
    .describe(
      'Directory of the built dashboard that the `api` role serves. Defaults to `dashboard` next to the executable, or `dist/dashboard` in the source tree.',
    ),
  HOODCLOUD_RUNBOOKS: text
    .default(DEFAULT_RUNBOOKS)
    .describe('Base URL or path of the runbooks. Each incident links to the page of its category under it.'),
  HOODCLOUD_NATS_URL: natsUrls
    .optional()
    .describe(
      'Comma-separated URLs of the NATS servers that events are published to. JetStream must be enabled. With any `tls://` URL, CA or certificate, a server without TLS is refused.',
    ),
  HOODCLOUD_NATS_STREAM: z
    .string()
    .regex(/^[A-Za-z0-9_-]{1,100}$/, 'must be a stream name')
    .default('HOODCLOUD_EVENTS')
    .describe('Name of the JetStream stream for events.'),
  HOODCLOUD_NATS_CREDENTIALS: text.optional().describe('NATS user credentials file.'),
  HOODCLOUD_NATS_CA: text.optional().describe('PEM file with the CA certificate of the NATS servers.'),
  HOODCLOUD_NATS_CERT: text.optional().describe('PEM file with the client certificate for NATS.'),
  HOODCLOUD_NATS_KEY: text.optional().describe('PEM file with the private key of that certificate.'),
  HOODCLOUD_NOTIFICATIONS_FILE: text
    .optional()
    .describe(
      'YAML file that defines notification channels, besides those added with hoodctl. Only the reconciler role reads it.',
    ),
  HOODCLOUD_DEAD_MANS_SWITCH_URL: httpUrl
    .refine((url) => URL.canParse(url), 'must be a valid URL')
    .optional()
    .describe(
      "URL of a [dead man's switch](../operations/monitoring.md#dead-mans-switch), such as a check at Healthchecks.io. The reconciler requests it once a minute while it can open incidents and deliver them.",
    ),
  HOODCLOUD_DOWNLOAD_CREDENTIALS_FILE: text
    .optional()
    .describe(
      'YAML file with credentials for [private release hosts](../guides/downloads.md#private-release-hosts). Set it for the api and gateway roles.',
    ),
  HOODCLOUD_SHARED_DOWNLOADS: z
    .enum(['on', 'off'])
    .default('on')
    .describe(
      'With `on`, the gateway [fetches a release once](../guides/downloads.md#one-download-for-the-fleet) and serves it to the hosts. With `off`, each host downloads it from its origin.',
    ),
  HOODCLOUD_GITHUB_API_URL: baseUrl
    .default(GITHUB_API_URL)
    .describe('The API that `watch.releases` reads. For GitHub Enterprise Server, `https://HOST/api/v3`.'),
  HOODCLOUD_GITHUB_TOKEN: z
    .string()
    .trim()
    .regex(/^[!-~]+$/, 'must be the token alone, without spaces or line breaks')
    .optional()
    .describe(
      'Token for that API, for the api and reconciler roles. It raises the rate limit, and needs read access to contents only for private repositories.',
    ),
  HOODCLOUD_CHAIN_REGISTRY_URL: baseUrl
    .default('https://raw.githubusercontent.com/cosmos/chain-registry/master')
    .describe('Base URL of the Cosmos chain registry, or of a mirror, that `watch.registry` reads.'),
  HOODCLOUD_SOURCE_PRIVATE_ORIGINS: origins
    .default([])
    .describe(
      'Comma-separated origins that upgrade sources and shared downloads may read although they are plain http or inside a private network. The origins of the two URLs above are included. Anyone can put a URL into a proposal, so list only release servers.',
    ),
  HOODCLOUD_MANIFEST_KEYS: manifestKeys
    .default([])
    .describe(
      'Comma-separated minisign public keys. If set, an [upgrade manifest](../guides/manifests.md) needs a ' +
        "`.minisig` file signed by one of them, unless it was adopted under the chain's `trust.drafts`.",
    ),
  HOODCLOUD_MANUAL_ROLLOUTS: z
    .enum(['allow', 'deny'])
    .default('allow')
    .describe(
      'Whether a request may give a URL and checksum itself, without a manifest. Such a rollout bypasses ' +
        '`HOODCLOUD_MANIFEST_KEYS`. `deny` also refuses manifests that only an API key vouches for.',
    ),
  OTEL_EXPORTER_OTLP_ENDPOINT: httpUrl
    .optional()
    .describe(
      'Base URL of an OTLP receiver, such as `http://collector:4318`. The reconciler sends it a [trace](../operations/monitoring.md) of each node upgrade.',
    ),
  OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: httpUrl
    .optional()
    .describe('Full URL for traces, used without appending a path. Overrides `OTEL_EXPORTER_OTLP_ENDPOINT`.'),
});

/** Settings that can also be read from the file named by `NAME_FILE`. A trailing newline is ignored. */
export const SECRETS = [
  'DATABASE_URL',
  'HOODCLOUD_DATABASE_DIRECT_URL',
  'HOODCLOUD_DATABASE_PASSWORD',
  'TEMPORAL_API_KEY',
  'AWS_SECRET_ACCESS_KEY',
  'AWS_SESSION_TOKEN',
  'HOODCLOUD_PAYLOAD_KEYS',
  'HOODCLOUD_NATS_URL',
  'HOODCLOUD_GITHUB_TOKEN',
  'HOODCLOUD_DEAD_MANS_SWITCH_URL',
] as const;

/** The settings of the dev role. It chooses the others itself. */
export const DEV_SETTINGS = z.object({
  HOODCLOUD_API_PORT: port.default(8080).describe('API port, on loopback.'),
  HOODCLOUD_GATEWAY_PORT: port.default(9090).describe('Port for agent connections, on loopback.'),
  HOODCLOUD_GATEWAY_LISTEN: listen
    .optional()
    .describe(
      'Listen address (host:port) for agents on other hosts. Requires a TLS key and certificate; see [TLS](../operations/install.md#tls).',
    ),
  HOODCLOUD_GATEWAY_TLS_KEY: text
    .optional()
    .describe('PEM file with the gateway’s private key. Also set `HOODCLOUD_GATEWAY_TLS_CERT`.'),
  HOODCLOUD_TEMPORAL_UI_PORT: port.default(8233).describe('Port of the Temporal web UI.'),
  HOODCLOUD_DATA_DIR: text
    .optional()
    .describe(
      'Data directory. Defaults to `/var/lib/hoodcloud-dev` for root, and to `hoodcloud-dev` in the user’s XDG data directory otherwise.',
    ),
  TEMPORAL_ADDRESS: listen.optional().describe('Address of an existing Temporal server. If unset, one is started.'),
  HOODCLOUD_CONFIG_DIR: text
    .optional()
    .describe('Directory with chain profiles, templates and `upgrades/`. Defaults to `chains` in the data directory.'),
});
