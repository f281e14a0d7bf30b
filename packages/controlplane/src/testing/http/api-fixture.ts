import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { MinisignKey } from '@hoodcloud/contracts/signature/minisign';
import { chainPathOf } from '@hoodcloud/domain/chain-config/chain-paths';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import type { FastifyInstance, InjectOptions } from 'fastify';
import { Registry } from 'prom-client';
import { agentRoutes } from '../../agent-upgrades/agent-routes.ts';
import { createApiServer } from '../../api/api-server.ts';
import type { SignInSource } from '../../api/dashboard-pages.ts';
import { eventRoutes } from '../../api/routes/event-routes.ts';
import { nodeRoutes } from '../../api/routes/node-routes.ts';
import { overrideRoutes } from '../../api/routes/override-routes.ts';
import { rolloutRoutes } from '../../api/routes/rollout-routes.ts';
import { approvalRoutes } from '../../approvals/approval-routes.ts';
import { accessRoutes } from '../../auth/access-routes.ts';
import { apiKeyAuthenticator, createApiKey } from '../../auth/api-keys.ts';
import type { Authenticator } from '../../auth/dual-auth-middleware.ts';
import { chainsFeature } from '../../chains/chain-routes.ts';
import type { SourceSettings } from '../../config/config.ts';
import { GoTemplateRenderer } from '../../config-rendering/go-template-renderer.ts';
import { renderForNodes } from '../../config-rendering/render-configs.ts';
import type { Database } from '../../db/database.ts';
import { Notifications } from '../../db/notifications.ts';
import { payloadCipher } from '../../db/payload-cipher.ts';
import { chainsFromPresets } from '../../enrollment/chain-from-presets.ts';
import { enrollmentRoutes } from '../../enrollment/enrollment-routes.ts';
import type { Feature, Logger } from '../../feature/feature.ts';
import { incidentRoutes } from '../../incidents/incident-routes.ts';
import { ChainFiles } from '../../manifests/chain-files.ts';
import { FileReader } from '../../manifests/file-reader.ts';
import { ConfigSnapshots } from '../../manifests/snapshot/config-snapshots.ts';
import { DirectorySource } from '../../manifests/source/directory-source.ts';
import { notificationRoutes } from '../../notifications/notification-routes.ts';
import { overviewRoutes } from '../../overview/overview-routes.ts';
import { probeArtifactByHead } from '../../plans/probe-artifact.ts';
import { planRoutes } from '../../plans/saved/plan-routes.ts';
import { policyRoutes } from '../../policies/policy-routes.ts';
import { groupRoutes } from '../../rollout-groups/group-routes.ts';
import type { ArtifactProbe } from '../../rollouts/release/artifact-probe.ts';
import { uploadRoutes } from '../../stored-files/upload-routes.ts';
import { upcomingFeature } from '../../upcoming/upcoming-feature.ts';
import { feedRoutes } from '../../upcoming-outputs/feed-routes.ts';
import { internetSourcesFeature } from '../../upgrade-sources/internet-sources-feature.ts';

/** The answer of a request, its body parsed. */
export interface Answer<Body> {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: Body;
}

export interface ApiFixtureOptions {
  readonly bodyLimit?: number;
  readonly payloadKeys?: readonly Buffer[];
  readonly requestsPerMinute?: number;
  /** How long a plan waits for the hosts. */
  readonly hostWaitMs?: number;
  readonly dashboardFolder?: string;
  readonly signIn?: SignInSource;
  /** By default, names that cannot exist. */
  readonly sourceSettings?: SourceSettings;
  /** The keys that may sign manifests. */
  readonly manualRollouts?: 'allow' | 'deny';
  readonly manifestKeys?: readonly MinisignKey[];
  /** A database that the caller owns. By default the fixture creates one. */
  readonly database?: MigratedDatabase;
  /** In addition to API keys. */
  readonly authenticators?: (db: Database) => readonly Authenticator[];
}

/** The whole API on a real database and a temporary config directory, called without a socket. */
export class ApiFixture {
  readonly database: MigratedDatabase;
  readonly app: FastifyInstance;
  readonly configDir: string;
  readonly snapshots: ConfigSnapshots;
  readonly key: string;
  readonly logged: object[];
  readonly #notifications: Notifications;
  readonly #ownsDatabase: boolean;

  private constructor(
    parts: Pick<ApiFixture, 'database' | 'app' | 'configDir' | 'snapshots' | 'key' | 'logged'>,
    notifications: Notifications,
    ownsDatabase: boolean,
  ) {
    this.database = parts.database;
    this.app = parts.app;
    this.configDir = parts.configDir;
    this.snapshots = parts.snapshots;
    this.key = parts.key;
    this.logged = parts.logged;
    this.#notifications = notifications;
    this.#ownsDatabase = ownsDatabase;
  }

  static async create(options: ApiFixtureOptions = {}): Promise<ApiFixture> {
    const database = options.database ?? (await createMigratedDatabase());
    const configDir = await mkdtemp(join(tmpdir(), 'hoodcloud-api-'));
    const logged: object[] = [];
    const notifications = await Notifications.open(database.url, (error) => logged.push(error));
    const log = {
      info: () => undefined,
      warn: (fields: object) => void logged.push(fields),
      error: (fields: object) => void logged.push(fields),
    };
    const source = new DirectorySource(() => configDir);
    const snapshots = new ConfigSnapshots({ databaseUrl: database.url, source, log });
    await snapshots.follow(notifications);
    const app = await createApiServer({
      features: featuresOf(
        { database, snapshots, notifications, log, manifestKeys: options.manifestKeys ?? [] },
        options,
      ),
      authenticators: [apiKeyAuthenticator(database.db), ...(options.authenticators?.(database.db) ?? [])],
      log,
      metrics: new Registry(),
      notReady: async () => null,
      ...(options.dashboardFolder !== undefined && { dashboardFolder: options.dashboardFolder }),
      ...(options.signIn !== undefined && { signIn: options.signIn }),
      ...(options.bodyLimit !== undefined && { bodyLimit: options.bodyLimit }),
      ...(options.requestsPerMinute !== undefined && { requestsPerMinute: options.requestsPerMinute }),
    });
    const { key } = await createApiKey(database.db, { name: 'test', createdBy: 'system:test' });
    return new ApiFixture(
      { database, app, configDir, snapshots, key, logged },
      notifications,
      options.database === undefined,
    );
  }

  async call<Body>(
    method: 'GET' | 'POST' | 'PUT' | 'DELETE',
    path: string,
    body?: unknown,
    headers: Record<string, string> = {},
  ): Promise<Answer<Body>> {
    const options: InjectOptions = {
      method,
      url: `/api/v1${path}`,
      headers: { authorization: `Bearer ${this.key}`, ...headers },
      ...(body !== undefined && { payload: body as object }),
    };
    const response = await this.app.inject(options);
    return { status: response.statusCode, headers: response.headers, body: parsed(response.body) as Body };
  }

  /** Writes a file and loads its chain, since no reconciler runs here. */
  async writeConfig(file: string, text: string): Promise<void> {
    const path = join(this.configDir, file);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
    const chain = chainPathOf(file)?.chain;
    if (chain !== undefined) await this.snapshots.latest(chain);
  }

  async dispose(): Promise<void> {
    await this.app.close();
    await this.#notifications.close();
    await this.snapshots.close();
    if (this.#ownsDatabase) await this.database.dispose();
    await rm(this.configDir, { recursive: true, force: true });
  }
}

interface FixtureParts extends Pick<ApiFixture, 'database' | 'snapshots'> {
  readonly notifications: Notifications;
  readonly log: Logger;
  readonly manifestKeys: readonly MinisignKey[];
}

function featuresOf(
  { database: { db }, snapshots, notifications, log, manifestKeys }: FixtureParts,
  { hostWaitMs, payloadKeys = [], manualRollouts = 'allow', sourceSettings = NO_SOURCES }: ApiFixtureOptions,
): Feature[] {
  const chains = new ChainFiles(snapshots, manifestKeys);
  const manifests = new FileReader(snapshots, manifestKeys);
  const renderer = new GoTemplateRenderer();
  const targets = { chains, renderConfigs: renderForNodes(renderer) };
  const plans = { renderer, probeArtifact: probeHere, ...(hostWaitMs && { hostWaitMs }) };
  const sources = { files: { chains, manifests, manualRollouts }, targets, plans };
  return [
    { name: 'auth', routes: (api) => accessRoutes(api, db) },
    { name: 'policies', routes: (api) => policyRoutes(api, db) },
    { name: 'overrides', routes: (api) => overrideRoutes(api, db, chains) },
    { name: 'nodes', routes: (api) => nodeRoutes(api, db, chains) },
    { name: 'enrollment', routes: (api) => enrollmentRoutes(api, db, chainsFromPresets(chains)) },
    { name: 'upcoming-outputs', routes: (api) => feedRoutes(api, db, chains) },
    { name: 'uploads', routes: (api) => uploadRoutes(api, db, chains) },
    { name: 'agent-upgrades', routes: (api) => agentRoutes(api, db) },
    { name: 'approvals', routes: (api) => approvalRoutes(api, db) },
    { name: 'overview', routes: (api) => overviewRoutes(api, db, chains) },
    chainsFeature({ db, chains, snapshots }, 0, manualRollouts),
    { name: 'incidents', routes: (api) => incidentRoutes(api, db) },
    { name: 'rollouts', routes: (api) => rolloutRoutes(api, { db, sources, reads: { chains, manifests } }) },
    { name: 'rollout-plans', routes: (api) => planRoutes(api, { db, sources, reads: { chains, manifests } }) },
    { name: 'notifications', routes: (api) => notificationRoutes(api, db, payloadCipher(payloadKeys)) },
    { name: 'rollout-groups', routes: (api) => groupRoutes(api, { db, sources }) },
    upcomingFeature({ db, log }, sources.files),
    internetSourcesFeature({ db, log }, sources.files, sourceSettings),
    { name: 'events', routes: (api) => eventRoutes(api, { db, notifications, log }) },
  ];
}

const NO_SOURCES: SourceSettings = {
  githubApiUrl: 'https://github.invalid',
  githubToken: null,
  registryUrl: 'https://registry.invalid',
  privateOrigins: [],
};

/** Probes only the test's own servers, because example URLs point to the internet. */
async function probeHere(url: string): Promise<ArtifactProbe> {
  if (new URL(url).hostname === '127.0.0.1') return probeArtifactByHead(2000)(url);
  return { state: 'not_asked', size_bytes: null, remark: 'The test asks nobody outside.' };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** A profile that fits `testkit/rows`. */
export const TEST_PROFILE = `chain_profile_id: testchain
node_types: [validator, full]
binaries:
  - name: cometbft
variables: { max_peers: "10" }
health:
  healthy_expression: metrics.up == 1
  synced_expression: metrics.syncing == 0
  health_wait_seconds: 7
`;
