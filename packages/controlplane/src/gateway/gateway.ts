import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import {
  GOVERNANCE_QUERY_CHANNEL,
  storeGovernanceReport,
  takeGovernanceQueries,
} from '../commands/governance-queries.ts';
import { LOG_QUERY_CHANNEL, storeLogReport, takeLogQueries } from '../commands/log-queries.ts';
import { PREFLIGHT_CHANNEL } from '../commands/preflight-store.ts';
import type { Database } from '../db/database.ts';
import type { Notifications } from '../db/notifications.ts';
import type { Logger } from '../feature/feature.ts';
import { ChainEvaluators } from '../health/chain-evaluators.ts';
import type { ChainHealthSource } from '../health/chain-health.ts';
import { type FindCredential, NO_CREDENTIALS } from '../manifests/download-credentials.ts';
import { endSessionsOfGateway, SESSION_CHANNEL, type StreamsMustEnd } from '../nodes/agent-session-store.ts';
import type { OriginAccess } from '../stored-files/shared-downloads.ts';
import { AdvertisedIdentity, type EnrollmentOptions } from './advertised-identity.ts';
import { DownloadServer } from './downloads/download-server.ts';
import { FileService } from './downloads/file-service.ts';
import type { GatewayParts } from './gateway-parts.ts';
import { startGatewayServer } from './gateway-server.ts';
import { CommandDelivery } from './messages/command-delivery.ts';
import { ProgressBuffer } from './messages/command-progress.ts';
import { type ChecksumSeen, HeartbeatBuffer } from './messages/heartbeat-buffer.ts';
import { preflightRelay } from './messages/preflight-relay.ts';
import { QueryRelay } from './messages/query-relay.ts';
import { commandAnswers } from './messages/record-result.ts';
import { START_RULES_MS, StartRulesRelay } from './messages/start-rules.ts';
import { sendSyncVerdicts } from './messages/sync-verdicts.ts';
import type { GatewayTls } from './server-certificates.ts';
import { enrollmentQueue, nodeReports } from './sessions/agent-enrollment.ts';
import { CREDENTIAL_REVOKED, type Departure, QUARANTINED, SHUTTING_DOWN, SUPERSEDED } from './sessions/agent-stream.ts';
import { FleetSize } from './sessions/fleet-size.ts';
import { PRESENCE_INTERVAL_MS, presenceRenewal } from './sessions/gateway-presence.ts';
import { sessionBatches } from './sessions/open-sessions.ts';
import { StreamRegistry } from './sessions/stream-registry.ts';

export interface GatewayOptions {
  readonly db: Database;
  readonly log: Logger;
  readonly notifications: Pick<Notifications, 'listen'>;
  readonly chainHealth: ChainHealthSource;
  /** `host:port`; port 0 takes a free one. */
  readonly listen: string;
  /** Null disables TLS, for loopback or behind a proxy that terminates TLS. */
  readonly tls: GatewayTls | null;
  /** Called when a component reports a new checksum, to identify its version. */
  readonly checksumSeen?: ChecksumSeen;
  /** Reads a command's payload as stored. */
  readonly openPayload?: (stored: Buffer) => Uint8Array;
  /** Credentials for private release hosts. */
  readonly downloadCredentials?: FindCredential;
  /** Omitted: only uploads are served, and hosts download other releases themselves. */
  readonly sharedDownloads?: Pick<OriginAccess, 'privateOrigins'>;
  readonly heartbeatIntervalMs?: number;
  readonly redeliverAfterMs?: number;
  /** Rate limit for new streams. */
  readonly connectsPerSecond?: number;
  /** Omitted: hosts cannot enroll, and nothing is served to them. */
  readonly enrollment?: EnrollmentOptions;
  /** With TLS, also accept connections without it from this machine. */
  readonly plainLoopback?: boolean;
}

export interface Gateway {
  readonly gatewayId: string;
  /** `host:port` it listens on. */
  readonly address: string;
  /** Certificates rotate without a restart: what connects from now on gets these. */
  replaceTls(tls: GatewayTls): void;
  streamCount(): number;
  /** Disconnects every agent, flushes buffered reports and ends the sessions. */
  stop(): Promise<void>;
}

/** The flush interval for heartbeats. */
const HEARTBEATS_MS = 250;
const SWEEP_MS = 1_000;
const COUNT_MS = 10_000;

const DEPARTURES: Readonly<Record<StreamsMustEnd['reason'], Departure>> = {
  superseded: SUPERSEDED,
  quarantined: QUARANTINED,
  credential_revoked: CREDENTIAL_REVOKED,
};

/** Starts a gateway, which connects agent streams to Postgres. It does not talk to Temporal. */
export async function startGateway(options: GatewayOptions): Promise<Gateway> {
  const parts = assemble(options);
  const { streams, delivery, heartbeats, progress, fleet, db, log } = parts;
  await fleet.refresh();
  const { tls, enrollment } = options;
  const identity = enrollment && new AdvertisedIdentity(enrollment);
  const authority = () => identity?.authority ?? null;
  const downloads =
    enrollment && tls ? new DownloadServer({ db, log, folder: enrollment.agentDir, authority }, tls) : null;
  const server = await startGatewayServer(parts, options.listen, tls, options.connectsPerSecond ?? 250, {
    enroll: enrollment ? enrollmentQueue(db, enrollment.prepareChain) : null,
    reportNode: enrollment ? nodeReports(db, enrollment.prepareChain) : null,
    downloads,
    plainLoopback: options.plainLoopback ?? false,
  });
  identity?.update(tls, server.address);
  const renewPresence = presenceRenewal(db, parts.gatewayId);
  const renew = async () => {
    await renewPresence(fleet.returnTimeMs(), streams.size, performance.now());
    await identity?.publish(db);
  };
  // Like the count above, this must not stop a gateway that starts before Postgres; the timer tries again.
  await renew().catch((error: unknown) => log.warn({ err: error }, 'the gateway could not record its start'));
  const unlisten = await Promise.all([
    options.notifications.listen('agent_commands', (nodeId) => {
      if (nodeId !== null) delivery.wake(nodeId);
      else for (const held of streams.nodeIds()) delivery.wake(held);
    }),
    options.notifications.listen(PREFLIGHT_CHANNEL, () => parts.preflights.wake()),
    options.notifications.listen(GOVERNANCE_QUERY_CHANNEL, () => parts.governance.wake()),
    options.notifications.listen(LOG_QUERY_CHANNEL, () => parts.logs.wake()),
    options.notifications.listen(SESSION_CHANNEL, (payload) => endStreams(parts, payload)),
  ]);
  const timers = [
    repeat(HEARTBEATS_MS, () => heartbeats.flush(), log),
    repeat(SWEEP_MS, () => (streams.size > 0 ? delivery.deliverStale() : Promise.resolve()), log),
    repeat(START_RULES_MS, () => (streams.size > 0 ? parts.startRules.refresh() : Promise.resolve()), log),
    repeat(PRESENCE_INTERVAL_MS, renew, log),
    repeat(COUNT_MS, () => fleet.refresh(), log),
  ];
  log.info({ gateway_id: parts.gatewayId, address: server.address }, 'gateway is listening for agents');
  return {
    gatewayId: parts.gatewayId,
    address: server.address,
    replaceTls: (changed) => {
      server.replaceTls(changed);
      downloads?.replaceTls(changed);
      identity?.update(changed, server.address);
    },
    streamCount: () => streams.size,
    stop: async () => {
      for (const stopListening of unlisten) stopListening();
      streams.goAwayAll(SHUTTING_DOWN, fleet.reconnectWindowMs());
      await Promise.all([parts.files.stop(), server.stop()]);
      await Promise.all(timers.map((stopTimer) => stopTimer()));
      await heartbeats.flush();
      await progress.flush();
      await endSessionsOfGateway(db, parts.gatewayId);
    },
  };
}

function assemble(options: GatewayOptions): GatewayParts {
  const { db, log } = options;
  const gatewayId = `${hostname()}-${process.pid}-${randomBytes(4).toString('hex')}`;
  const streams = new StreamRegistry();
  const evaluators = new ChainEvaluators(options.chainHealth, log);
  const fleet = new FleetSize(db, log);
  const openPayload = options.openPayload ?? ((stored: Buffer) => stored);
  const startRules = new StartRulesRelay(db, streams);
  const delivery = new CommandDelivery({
    startRules,
    db,
    log,
    gatewayId,
    streams,
    redeliverAfterMs: options.redeliverAfterMs ?? 5_000,
    openPayload,
    downloadCredentials: options.downloadCredentials,
  });
  const sessions = sessionBatches(db, gatewayId);
  const { sharedDownloads, downloadCredentials: findCredential = NO_CREDENTIALS } = options;
  const origins = sharedDownloads ? { ...sharedDownloads, findCredential } : null;
  return {
    gatewayId,
    db,
    log,
    evaluators,
    streams,
    fleet,
    sessions,
    files: new FileService({
      db,
      log,
      authenticate: sessions.authenticate,
      openPayload,
      origins,
      agentDir: options.enrollment?.agentDir,
    }),
    delivery,
    startRules,
    preflights: preflightRelay({ db, log, streams, openPayload }),
    ...queryRelays({ db, log, streams }),
    heartbeats: new HeartbeatBuffer({
      db,
      log,
      evaluators,
      onRotations: (asking) =>
        sendSyncVerdicts(db, streams, asking).catch((error: unknown) =>
          log.warn({ err: error }, 'could not judge readiness; the next heartbeat tries again'),
        ),
      onClosedSession: (nodeId, sessionId) =>
        streams.ofSession(nodeId, sessionId)?.goAway(SUPERSEDED, fleet.reconnectWindowMs()),
    }),
    progress: new ProgressBuffer(db, log, () => delivery.afterBacklog()),
    answers: commandAnswers(db, log),
    checksumSeen: options.checksumSeen ?? (() => Promise.resolve(true)),
    heartbeatIntervalMs: options.heartbeatIntervalMs ?? 5_000,
  };
}

/** Closes streams on behalf of another gateway or a join. The next heartbeat catches a missed notification. */
function endStreams({ streams, fleet }: GatewayParts, payload: string | null): void {
  if (payload === null) return;
  const { nodeId, keepSessionId, reason } = JSON.parse(payload) as StreamsMustEnd;
  const stream = streams.ofNode(nodeId);
  if (stream && stream.sessionId !== keepSessionId) stream.goAway(DEPARTURES[reason], fleet.reconnectWindowMs());
}

/**
 * Runs `work` periodically, without overlap.
 * @returns a function that stops the timer and waits for the current run
 */
function repeat(everyMs: number, work: () => Promise<void>, log: Logger): () => Promise<void> {
  let running = Promise.resolve();
  let busy = false;
  const timer = setInterval(() => {
    if (busy) return;
    busy = true;
    running = work()
      .catch((error: unknown) => log.warn({ err: error }, 'a periodic gateway task failed; retrying'))
      .finally(() => {
        busy = false;
      });
  }, everyMs);
  return () => {
    clearInterval(timer);
    return running;
  };
}

function queryRelays(shared: Pick<GatewayParts, 'db' | 'log' | 'streams'>): Pick<GatewayParts, 'governance' | 'logs'> {
  return {
    governance: new QueryRelay({
      ...shared,
      subject: 'governance',
      take: takeGovernanceQueries,
      send: (stream, query) => stream.send({ case: 'governanceQuery', value: query }),
      store: storeGovernanceReport,
    }),
    logs: new QueryRelay({
      ...shared,
      subject: 'log',
      take: takeLogQueries,
      send: (stream, query) => stream.send({ case: 'logQuery', value: query }),
      store: storeLogReport,
    }),
  };
}
