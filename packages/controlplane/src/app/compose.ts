import type { Client } from '@temporalio/client';
import { agentRoutes } from '../agent-upgrades/agent-routes.ts';
import { agentUpgradeLoop } from '../agent-upgrades/agent-upgrade-loop.ts';
import { eventRoutes } from '../api/routes/event-routes.ts';
import { nodeRoutes } from '../api/routes/node-routes.ts';
import { overrideRoutes } from '../api/routes/override-routes.ts';
import { rolloutRoutes } from '../api/routes/rollout-routes.ts';
import { approvalRoutes } from '../approvals/approval-routes.ts';
import { accessRoutes } from '../auth/access-routes.ts';
import { automaticUpgrades } from '../auto-upgrades/automatic-loop.ts';
import type { AutomaticSources } from '../auto-upgrades/start-upgrade.ts';
import { chainsFeature } from '../chains/chain-routes.ts';
import { commandExpiry } from '../commands/command-expiry.ts';
import type { Config } from '../config/config.ts';
import type { Notifications } from '../db/notifications.ts';
import { payloadCipher } from '../db/payload-cipher.ts';
import { chainsFromPresets } from '../enrollment/chain-from-presets.ts';
import { enrollmentRoutes } from '../enrollment/enrollment-routes.ts';
import { eventRelay } from '../events/event-relay.ts';
import { type NatsPublisher, natsPublication } from '../events/nats-publisher.ts';
import type { Feature, Services } from '../feature/feature.ts';
import type { ChainHealthSource } from '../health/chain-health.ts';
import { conditionMetrics } from '../health/condition-metrics.ts';
import { healthFeature } from '../health/health-feature.ts';
import { incidentRoutes } from '../incidents/incident-routes.ts';
import type { ChainFiles } from '../manifests/chain-files.ts';
import type { ManifestReader } from '../manifests/manifest-reader.ts';
import type { ConfigSnapshots } from '../manifests/snapshot/config-snapshots.ts';
import { guardedFetch } from '../network/guarded-fetch.ts';
import { addedChannelLoops } from '../notifications/added-channel-loops.ts';
import { channelDispatch, channelRegistration } from '../notifications/channel-dispatch.ts';
import { notificationRoutes } from '../notifications/notification-routes.ts';
import type { OpenChannel } from '../notifications/open-channels.ts';
import { overviewRoutes } from '../overview/overview-routes.ts';
import { planRoutes } from '../plans/saved/plan-routes.ts';
import { policyRoutes } from '../policies/policy-routes.ts';
import { retention } from '../retention/retention-loop.ts';
import { groupActivities } from '../rollout-groups/group-progress.ts';
import { groupRoutes } from '../rollout-groups/group-routes.ts';
import { activityHeartbeats } from '../rollouts/attempt/activity-heartbeats.ts';
import { lateRollbacks } from '../rollouts/attempt/late-rollbacks.ts';
import { maintenanceCleanup } from '../rollouts/attempt/maintenance-cleanup.ts';
import { nodeUpgradeActivities } from '../rollouts/attempt/node-upgrade-activities.ts';
import { reconnectNodes } from '../rollouts/attempt/reconnect-nodes.ts';
import { silentHosts } from '../rollouts/attempt/silent-hosts.ts';
import type { RolloutSources } from '../rollouts/create/prepare-rollout.ts';
import { heightWatchdog } from '../rollouts/monitoring/height-watchdog.ts';
import { rolloutMetrics } from '../rollouts/monitoring/rollout-metrics.ts';
import { stopWatchdog } from '../rollouts/monitoring/stop-watchdog.ts';
import { rolloutActivities } from '../rollouts/progress/rollout-activities.ts';
import type { TargetSources } from '../rollouts/targets/evaluate-targets.ts';
import { incompleteCancels } from '../staging/incomplete-cancels.ts';
import { stagingLoop } from '../staging/staging-loop.ts';
import { uploadRoutes } from '../stored-files/upload-routes.ts';
import { queueMetrics } from '../telemetry/queue-metrics.ts';
import { metrics } from '../telemetry/registry.ts';
import { temporalRelay } from '../temporal/temporal-relay.ts';
import { temporalSweep } from '../temporal/temporal-sweep.ts';
import { traceExport } from '../tracing/trace-export.ts';
import { upcomingFeature } from '../upcoming/upcoming-feature.ts';
import { upcomingOutputsFeature } from '../upcoming-outputs/outputs-feature.ts';
import { governanceLoop } from '../upgrade-sources/governance/governance-loop.ts';
import { internetSourcesFeature } from '../upgrade-sources/internet-sources-feature.ts';

/** What the features of one process share. */
export interface Parts extends Services {
  readonly config: Config;
  readonly engine: Client;
  readonly snapshots: ConfigSnapshots;
  readonly chains: ChainFiles;
  readonly manifests: ManifestReader;
  readonly notifications: Pick<Notifications, 'listen'>;
  readonly targets: TargetSources;
  readonly plans: RolloutSources['plans'];
  readonly chainHealth: ChainHealthSource;
  /** Null: NATS is not configured. */
  readonly eventPublisher: NatsPublisher | null;
  /** Only the reconciler opens the file's channels, so other roles do not need their secrets. */
  readonly channels?: readonly OpenChannel[];
}

/** Every feature of the control plane. Each role picks the parts that it runs. */
export function composeFeatures(parts: Parts): Feature[] {
  const { db, chains, chainHealth, config } = parts;
  const consumers = { nats: config.nats !== null, traces: config.tracesUrl !== null };
  const sources = sourcesOf(parts);
  return [
    rolloutsFeature(parts),
    {
      name: 'rollout-groups',
      routes: (api) => groupRoutes(api, { db, sources }),
      activities: { ...groupActivities(db, parts.targets) },
    },
    { name: 'rollout-plans', routes: (api) => planRoutes(api, { db, sources, reads: sources.files }) },
    { name: 'policies', routes: (api) => policyRoutes(api, db) },
    { name: 'overrides', routes: (api) => overrideRoutes(api, db, chains) },
    { name: 'nodes', routes: (api) => nodeRoutes(api, db, chains) },
    { name: 'enrollment', routes: (api) => enrollmentRoutes(api, db, chainsFromPresets(chains)) },
    { name: 'uploads', routes: (api) => uploadRoutes(api, db, chains) },
    { name: 'agent-upgrades', routes: (api) => agentRoutes(api, db), reconcilers: [agentUpgradeLoop(db)] },
    { name: 'approvals', routes: (api) => approvalRoutes(api, db) },
    { name: 'overview', routes: (api) => overviewRoutes(api, db, chains) },
    chainsFeature(parts, config.configPollMs, config.manualRollouts),
    { name: 'incidents', routes: (api) => incidentRoutes(api, db, config.runbooks) },
    healthFeature(parts, chainHealth),
    eventsFeature(parts),
    notificationsFeature(parts),
    temporalFeature(parts),
    { name: 'auth', routes: (api) => accessRoutes(api, db) },
    { name: 'staging', reconcilers: [stagingLoop(db, parts.targets, parts.log), incompleteCancels(db)] },
    upcomingFeature(parts, sources.files),
    { name: 'governance', reconcilers: [governanceLoop(parts, chains, guardedFetch(config.sources.privateOrigins))] },
    internetSourcesFeature(parts, parts, config.sources),
    { name: 'auto-upgrades', reconcilers: [automaticUpgrades(parts, sources)] },
    { name: 'retention', reconcilers: [retention(db, config.keep, consumers)] },
    tracingFeature(parts),
    upcomingOutputsFeature(db, chains, metrics),
  ];
}

function sourcesOf({ config, chains, manifests, targets, plans }: Parts): AutomaticSources {
  return { files: { chains, manifests, manualRollouts: config.manualRollouts }, targets, plans };
}

function rolloutsFeature(parts: Parts): Feature {
  const { db, targets, config, chains, manifests } = parts;
  const sources = sourcesOf(parts);
  return {
    name: 'rollouts',
    routes: (api) => rolloutRoutes(api, { db, sources, reads: { chains, manifests } }),
    activities: { ...rolloutActivities(db, targets), ...nodeUpgradeActivities(db, targets) },
    reconcilers: [
      maintenanceCleanup(db, config.maintenanceCleanupMs),
      heightWatchdog(db),
      stopWatchdog(db),
      reconnectNodes(db, parts.chains),
      lateRollbacks(db, targets),
      rolloutMetrics(db, metrics),
    ],
  };
}

function eventsFeature({ db, log, notifications, eventPublisher }: Parts): Feature {
  return {
    name: 'events',
    routes: (api) => eventRoutes(api, { db, notifications, log }),
    reconcilers: [eventRelay(db), ...(eventPublisher ? [natsPublication(db, eventPublisher)] : [])],
  };
}

function tracingFeature({ db, config }: Parts): Feature {
  const url = config.tracesUrl;
  if (url === null) return { name: 'tracing' };
  const open = async () => new (await import('../tracing/otlp-exporter.ts')).OtlpExporter(url);
  return { name: 'tracing', reconcilers: [traceExport(db, open)] };
}

function notificationsFeature({ db, log, config: { payloadKeys }, channels = [] }: Parts): Feature {
  const cipher = payloadCipher(payloadKeys);
  return {
    name: 'notifications',
    routes: (api) => notificationRoutes(api, db, cipher),
    reconcilers: [
      channelRegistration(db, channels),
      addedChannelLoops({ db, log }, cipher),
      ...channels.map(({ config, channel }) => channelDispatch({ db, log }, config, channel)),
    ],
  };
}

function temporalFeature(parts: Parts): Feature {
  const { db, engine, config } = parts;
  return {
    name: 'engine',
    reconcilers: [
      temporalRelay(parts, engine, config.engine.taskQueue),
      activityHeartbeats(db, engine),
      temporalSweep(db),
      commandExpiry(db),
      silentHosts(db),
      queueMetrics(db, metrics),
      conditionMetrics(db, metrics),
    ],
  };
}
