import { hostname } from 'node:os';
import type { MinisignKey } from '@hoodcloud/contracts/signature/minisign';
import type { Keep } from '@hoodcloud/domain/policy/retention';
import type { z } from 'zod';
import type { JwtSettings } from '../auth/jwt.ts';
import { jwtSettings } from '../auth/jwt-settings.ts';
import type { OidcSettings } from '../auth/oidc-discovery.ts';
import type { NatsSettings } from '../events/nats-connection.ts';
import type { TemporalAddress } from '../temporal/temporal-connection.ts';
import { type BucketSettings, bucketSettings } from './bucket-settings.ts';
import { DEV_SETTINGS, SETTINGS } from './config-schema.ts';
import { driverUrl } from './database-url.ts';
import { temporalSettings } from './temporal-settings.ts';

/** A setting is missing or invalid. The message names the variable and the expected value. */
export class ConfigError extends Error {
  readonly code = 'config';
  constructor(problems: readonly string[]) {
    super(problems.join('\n'));
    this.name = 'ConfigError';
  }
}

type Settings = z.infer<typeof SETTINGS>;

const HINTS: Readonly<Record<string, string>> = {
  DATABASE_URL: 'the Postgres connection URL, e.g. postgres://user:secret@db:5432/hoodcloud',
};
const NO_CONFIG_SOURCE =
  'HOODCLOUD_CONFIG_DIR is not set (the directory with chain profiles, templates and upgrades/, see examples/chains; or set HOODCLOUD_CONFIG_S3_URL)';

/** How upgrade sources reach the internet. */
export interface SourceSettings {
  readonly githubApiUrl: string;
  readonly githubToken: string | null;
  readonly registryUrl: string;
  /** Origins that may be plain http or inside a private network. */
  readonly privateOrigins: readonly string[];
}

/** The validated settings of a role. */
export interface Config {
  readonly databaseUrl: string;
  /** For LISTEN; null: `databaseUrl` serves that too. */
  readonly databaseDirectUrl: string | null;
  readonly databaseConnections: number;
  /** 0: no limit. */
  readonly databaseQueryTimeoutMs: number;
  readonly engine: TemporalAddress;
  /** Names this release of the worker in Temporal; null: the worker is unversioned. */
  readonly workerBuildId: string | null;
  /** Where the chain files are: a directory, or the URL of `configBucket`. */
  readonly configDir: string;
  readonly configBucket: BucketSettings | null;
  readonly configPollMs: number;
  readonly apiListen: string;
  readonly gatewayListen: string;
  readonly metricsListen: string;
  readonly gatewayTls: {
    readonly key: string;
    readonly certificate: string;
    readonly clientAuthority: string | null;
    readonly authority?: string;
  } | null;
  /** Where hosts reach the gateway; null to take it from the certificate. */
  readonly gatewayAddress: string | null;
  /** A gateway with TLS also accepts agents without it from loopback addresses. It is not a setting. */
  readonly gatewayPlainLoopback?: boolean;
  /** The agents that the gateway serves; null for the bundled ones. */
  readonly agentDir: string | null;
  /** The first key encrypts stored commands and any key can decrypt them. If empty, they are not encrypted. */
  readonly payloadKeys: readonly Buffer[];
  /** Keys that may sign manifests. If empty, no signature is required. */
  readonly manifestKeys: readonly MinisignKey[];
  readonly manualRollouts: 'allow' | 'deny';
  /** Rate limit for each key or user, per API process. */
  readonly requestsPerMinute: number;
  /** null: API keys only. */
  readonly jwt: (JwtSettings & { readonly jwks: string }) | null;
  /** How people sign in to the dashboard at the issuer; null: by API key only. */
  readonly oidc: OidcSettings | null;
  readonly maintenanceCleanupMs: number;
  /** At most a third of the time after which a node is considered offline. */
  readonly heartbeatIntervalMs: number;
  /** Retention periods. */
  readonly keep: Keep;
  readonly logLevel: string;
  /** Where bundled workflow code is kept between starts of a worker; null: it is bundled at each start. */
  readonly cacheDir: string | null;
  /** Where the built dashboard is; null: where `npm run build:dashboard` puts it. */
  readonly dashboardDir: string | null;
  /** Base URL or path of the runbooks that incidents link to. */
  readonly runbooks: string;
  /** Where events are published; null: they stay in the outbox, from which API and notifications serve them. */
  readonly nats: NatsSettings | null;
  /** Where traces of node upgrades are posted (OTLP over HTTP); null: none are made. */
  readonly tracesUrl: string | null;
  /** The file that defines notification channels, if any. */
  readonly notificationsFile: string | null;
  readonly deadMansSwitchUrl: string | null;
  readonly downloadCredentialsFile: string | null;
  readonly sources: SourceSettings;
  /** The gateway fetches a release once for all hosts. */
  readonly sharedDownloads: boolean;
  /** Names this process in logs. */
  readonly instance: string;
}

/**
 * Validates settings from the environment or from `settingsFrom`.
 * @throws ConfigError listing every variable that is missing or invalid
 */
export function readConfig(env: NodeJS.ProcessEnv): Config {
  const given = Object.fromEntries(Object.entries(env).filter(([, value]) => value !== ''));
  const parsed = SETTINGS.safeParse(given);
  const configDir = given.HOODCLOUD_CONFIG_S3_URL ?? given.HOODCLOUD_CONFIG_DIR;
  if (!parsed.success || configDir === undefined) {
    const problems = parsed.error?.issues.map((issue) => problem(issue, given)) ?? [];
    throw new ConfigError(configDir === undefined ? [...problems, NO_CONFIG_SOURCE] : problems);
  }
  const it = parsed.data;
  const { HOODCLOUD_DATABASE_DIRECT_URL: directUrl, HOODCLOUD_DATABASE_PASSWORD: password } = it;
  return {
    databaseUrl: driverUrl(it.DATABASE_URL, password),
    databaseDirectUrl: directUrl === undefined ? null : driverUrl(directUrl, password),
    databaseQueryTimeoutMs: it.HOODCLOUD_DATABASE_QUERY_SECONDS * 1000,
    databaseConnections: it.HOODCLOUD_DATABASE_CONNECTIONS,
    engine: readTemporal(it),
    workerBuildId: it.HOODCLOUD_WORKER_BUILD_ID ?? null,
    configDir,
    configBucket: readBucket(it),
    configPollMs: it.HOODCLOUD_CONFIG_POLL_SECONDS * 1000,
    apiListen: it.HOODCLOUD_API_LISTEN,
    gatewayListen: it.HOODCLOUD_GATEWAY_LISTEN,
    metricsListen: it.HOODCLOUD_METRICS_LISTEN,
    gatewayTls: tlsFiles(it),
    gatewayAddress: it.HOODCLOUD_GATEWAY_ADDRESS ?? null,
    agentDir: it.HOODCLOUD_AGENT_DIR ?? null,
    payloadKeys: it.HOODCLOUD_PAYLOAD_KEYS,
    manifestKeys: it.HOODCLOUD_MANIFEST_KEYS.filter((key) => key !== null),
    manualRollouts: it.HOODCLOUD_MANUAL_ROLLOUTS,
    requestsPerMinute: it.HOODCLOUD_API_REQUESTS_PER_MINUTE,
    ...readJwt(it),
    maintenanceCleanupMs: it.HOODCLOUD_MAINTENANCE_CLEANUP_MINUTES * 60_000,
    heartbeatIntervalMs: it.HOODCLOUD_HEARTBEAT_SECONDS * 1000,
    keep: readKeep(it),
    logLevel: it.HOODCLOUD_LOG_LEVEL,
    cacheDir: it.HOODCLOUD_CACHE_DIR ?? null,
    dashboardDir: it.HOODCLOUD_DASHBOARD_DIR ?? null,
    runbooks: it.HOODCLOUD_RUNBOOKS,
    nats: natsSettings(it),
    tracesUrl: tracesUrl(it),
    downloadCredentialsFile: it.HOODCLOUD_DOWNLOAD_CREDENTIALS_FILE ?? null,
    notificationsFile: it.HOODCLOUD_NOTIFICATIONS_FILE ?? null,
    deadMansSwitchUrl: it.HOODCLOUD_DEAD_MANS_SWITCH_URL ?? null,
    sources: sourceSettings(it),
    sharedDownloads: it.HOODCLOUD_SHARED_DOWNLOADS === 'on',
    instance: `${hostname()}-${process.pid}`,
  };
}

function problem(issue: z.core.$ZodIssue, given: NodeJS.ProcessEnv): string {
  const name = String(issue.path[0]);
  const missing = given[name] === undefined;
  const what = missing ? 'is not set' : `is wrong: it ${issue.message}`;
  const hint = HINTS[name];
  return `${name} ${what}${hint ? ` (${hint})` : ''}`;
}

/** @throws ConfigError when the TLS settings contradict each other or their files are unusable */
function readTemporal(it: Settings): TemporalAddress {
  const { temporal, problems } = temporalSettings(it);
  if (problems.length > 0) throw new ConfigError(problems);
  return temporal;
}

/** @throws ConfigError when only some of the variables that belong together are set */
function readBucket(it: Settings): BucketSettings | null {
  const { bucket, problems } = bucketSettings(it);
  if (problems.length > 0) throw new ConfigError(problems);
  return bucket;
}

/** @throws ConfigError when audit events would be deleted before system events */
function readKeep(it: Settings): Keep {
  const { HOODCLOUD_KEEP_EVENTS_DAYS: eventsDays, HOODCLOUD_KEEP_AUDIT_DAYS: auditDays } = it;
  if (auditDays < eventsDays) {
    throw new ConfigError([
      `HOODCLOUD_KEEP_AUDIT_DAYS=${auditDays} is less than HOODCLOUD_KEEP_EVENTS_DAYS=${eventsDays}: audit events must be kept at least as long as other events`,
    ]);
  }
  return {
    heartbeatsHours: it.HOODCLOUD_KEEP_HEARTBEATS_HOURS,
    sessionsDays: it.HOODCLOUD_KEEP_SESSIONS_DAYS,
    rolloutDetailsDays: it.HOODCLOUD_KEEP_ROLLOUT_DETAILS_DAYS,
    eventsDays,
    auditDays,
  };
}

function sourceSettings(it: Settings): SourceSettings {
  const { HOODCLOUD_GITHUB_API_URL: githubApiUrl, HOODCLOUD_CHAIN_REGISTRY_URL: registryUrl } = it;
  const trusted = [githubApiUrl, registryUrl, ...it.HOODCLOUD_SOURCE_PRIVATE_ORIGINS];
  return {
    githubApiUrl,
    githubToken: it.HOODCLOUD_GITHUB_TOKEN ?? null,
    registryUrl,
    privateOrigins: trusted.map((url) => new URL(url).origin),
  };
}

function natsSettings(it: Settings): NatsSettings | null {
  if (it.HOODCLOUD_NATS_URL === undefined) return null;
  const { HOODCLOUD_NATS_CERT: certFile, HOODCLOUD_NATS_KEY: keyFile } = it;
  if ((certFile === undefined) !== (keyFile === undefined)) {
    throw new ConfigError([
      'HOODCLOUD_NATS_CERT and HOODCLOUD_NATS_KEY belong together: set both to PEM files, or neither',
    ]);
  }
  return {
    servers: it.HOODCLOUD_NATS_URL,
    stream: it.HOODCLOUD_NATS_STREAM,
    credentialsFile: it.HOODCLOUD_NATS_CREDENTIALS ?? null,
    authorityFile: it.HOODCLOUD_NATS_CA ?? null,
    ...(certFile && keyFile && { clientCertificate: { certFile, keyFile } }),
  };
}

/** Per the OpenTelemetry specification, the general endpoint gets a path appended and the traces endpoint does not. */
function tracesUrl(it: Settings): string | null {
  if (it.OTEL_EXPORTER_OTLP_TRACES_ENDPOINT !== undefined) return it.OTEL_EXPORTER_OTLP_TRACES_ENDPOINT;
  if (it.OTEL_EXPORTER_OTLP_ENDPOINT === undefined) return null;
  return `${it.OTEL_EXPORTER_OTLP_ENDPOINT.replace(/\/$/, '')}/v1/traces`;
}

/** @throws ConfigError when only some of the variables that belong together are set */
function readJwt(it: Settings): Pick<Config, 'jwt' | 'oidc'> {
  const { settings, oidc, problems } = jwtSettings(it);
  if (problems.length > 0) throw new ConfigError(problems);
  return { jwt: settings, oidc };
}

function tlsFiles(it: Settings): Config['gatewayTls'] {
  const { HOODCLOUD_GATEWAY_TLS_KEY: key, HOODCLOUD_GATEWAY_TLS_CERT: certificate } = it;
  if (key === undefined && certificate === undefined) {
    if (it.HOODCLOUD_GATEWAY_TLS_CLIENT_CA === undefined) return null;
    throw new ConfigError([
      'HOODCLOUD_GATEWAY_TLS_CLIENT_CA needs TLS: also set HOODCLOUD_GATEWAY_TLS_KEY and HOODCLOUD_GATEWAY_TLS_CERT',
    ]);
  }
  if (key === undefined || certificate === undefined) {
    throw new ConfigError([
      'HOODCLOUD_GATEWAY_TLS_KEY and HOODCLOUD_GATEWAY_TLS_CERT belong together: set both to PEM files, or neither',
    ]);
  }
  const { HOODCLOUD_GATEWAY_TLS_CLIENT_CA: clientAuthority = null, HOODCLOUD_GATEWAY_TLS_CA: authority } = it;
  return { key, certificate, clientAuthority, ...(authority !== undefined && { authority }) };
}

/** The settings of the dev role. It chooses the others itself. */
export interface DevConfig {
  readonly apiPort: number;
  /** host:port for agents; on loopback unless a setting says otherwise. */
  readonly gatewayListen: string;
  readonly temporalUiPort: number;
  readonly dataDir: string | null;
  /** A Temporal server that runs already; null: one is started. */
  readonly temporalAddress: string | null;
  readonly configDir: string | null;
}

const LOOPBACK = /^(127\.[\d.]+|localhost|\[::1\]):/;

/** @throws ConfigError naming every variable that is wrong */
export function readDevConfig(env: NodeJS.ProcessEnv): DevConfig {
  const given = Object.fromEntries(Object.entries(env).filter(([, value]) => value !== ''));
  const parsed = DEV_SETTINGS.safeParse(given);
  if (!parsed.success) throw new ConfigError(parsed.error.issues.map((issue) => problem(issue, given)));
  const it = parsed.data;
  const gatewayListen = it.HOODCLOUD_GATEWAY_LISTEN ?? `127.0.0.1:${it.HOODCLOUD_GATEWAY_PORT}`;
  if (!LOOPBACK.test(gatewayListen) && it.HOODCLOUD_GATEWAY_TLS_KEY === undefined) {
    throw new ConfigError([
      `HOODCLOUD_GATEWAY_LISTEN=${gatewayListen} is reachable from other hosts, and agent credentials would be sent unencrypted: ` +
        'set HOODCLOUD_GATEWAY_TLS_KEY and HOODCLOUD_GATEWAY_TLS_CERT too (docs/operations/install.md shows how to create them with openssl)',
    ]);
  }
  return {
    apiPort: it.HOODCLOUD_API_PORT,
    gatewayListen,
    temporalUiPort: it.HOODCLOUD_TEMPORAL_UI_PORT,
    dataDir: it.HOODCLOUD_DATA_DIR ?? null,
    temporalAddress: it.TEMPORAL_ADDRESS ?? null,
    configDir: it.HOODCLOUD_CONFIG_DIR ?? null,
  };
}
