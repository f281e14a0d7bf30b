import { sql } from 'kysely';
import type { Config } from '../config/config.ts';
import { GoTemplateRenderer } from '../config-rendering/go-template-renderer.ts';
import { renderForNodes } from '../config-rendering/render-configs.ts';
import { payloadCipher } from '../db/payload-cipher.ts';
import { NatsPublisher } from '../events/nats-publisher.ts';
import type { Logger } from '../feature/feature.ts';
import type { ChainHealthSource } from '../health/chain-health.ts';
import { ChainFiles } from '../manifests/chain-files.ts';
import { ConfigFileNotFoundError } from '../manifests/config-dir.ts';
import { type FindCredential, openDownloadCredentials } from '../manifests/download-credentials.ts';
import { FileReader } from '../manifests/file-reader.ts';
import { ConfigSnapshots } from '../manifests/snapshot/config-snapshots.ts';
import { BucketSource } from '../manifests/source/bucket-source.ts';
import { DirectorySource } from '../manifests/source/directory-source.ts';
import { probeArtifactByHead } from '../plans/probe-artifact.ts';
import { openTemporalClient } from '../temporal/temporal-connection.ts';
import type { Parts } from './compose.ts';
import { openDatabaseConnections } from './database-connections.ts';

/** What the roles of one process share. */
export interface ProcessParts extends Parts {
  readonly downloadCredentials: FindCredential;
  /** Rejects while the database is unavailable. */
  ready(): Promise<void>;
  close(): Promise<void>;
}

/** Opens what every role needs. Connections are lazy, so a role can start while Postgres or Temporal is down. */
export async function openProcessParts(config: Config, log: Logger): Promise<ProcessParts> {
  const downloadCredentials = await openDownloadCredentials(config.downloadCredentialsFile, process.env);
  const snapshots = new ConfigSnapshots({
    databaseUrl: config.databaseUrl,
    queryTimeoutMs: config.databaseQueryTimeoutMs,
    source: config.configBucket ? new BucketSource(config.configBucket) : new DirectorySource(() => config.configDir),
    log,
  });
  const chains = new ChainFiles(snapshots, config.manifestKeys);
  const renderer = new GoTemplateRenderer();
  const engine = openTemporalClient(config.engine);
  const eventPublisher = config.nats && new NatsPublisher(config.nats);
  const connections = await openDatabaseConnections(config, log);
  const { db, notifications } = connections;
  await snapshots.follow(notifications);
  return {
    config,
    log,
    db,
    snapshots,
    chains,
    manifests: new FileReader(snapshots, config.manifestKeys),
    notifications,
    engine: engine.client,
    chainHealth: chainHealthSource(chains),
    eventPublisher,
    targets: { chains, renderConfigs: renderForNodes(renderer), payloads: payloadCipher(config.payloadKeys) },
    plans: { renderer, probeArtifact: probeArtifactByHead(undefined, downloadCredentials) },
    downloadCredentials,
    ready: async () => {
      await sql`select 1`.execute(db);
    },
    close: async () => {
      await eventPublisher?.close();
      await engine.close();
      await renderer.close();
      await snapshots.close();
      await connections.close();
    },
  };
}

/** The health rules of a chain's profile. Null for a chain without a profile, whose health is not evaluated. */
function chainHealthSource(chains: ChainFiles): ChainHealthSource {
  return async (chainProfileId) => {
    try {
      const { health, binaries, duties, quorum } = (await chains.profile(chainProfileId)).profile;
      return { ...health, binaries, duties, quorum };
    } catch (error) {
      if (error instanceof ConfigFileNotFoundError) return null;
      throw error;
    }
  };
}
