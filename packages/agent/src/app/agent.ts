import { randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { isSea } from 'node:sea';
import { type Command, type CommandResult, Operation } from '@hoodcloud/contracts/wire/agent-v1';
import { AGENT_BINARY_NAME } from '@hoodcloud/domain/release/agent-binary';
import type { Logger } from 'pino';
import { checkpointsFor, componentFor, type SharedByAdapters } from '../components/component-adapters.ts';
import type { AgentConfig } from '../config/agent-config.ts';
import { hostStateDir } from '../config/host-nodes.ts';
import { CommandRouter } from '../connection/command-router.ts';
import { openChannel, thisHost } from '../connection/gateway-channel.ts';
import { GatewayClient } from '../connection/gateway-client.ts';
import { gatewayFiles } from '../connection/gateway-files.ts';
import { Heartbeat } from '../connection/heartbeat.ts';
import { logReporter } from '../connection/log-report.ts';
import { AgentError } from '../errors/agent-error.ts';
import { readGovernance } from '../governance/read-governance.ts';
import { faultPointFromEnvironment } from '../host/fault-point.ts';
import { bootId } from '../host/process-table.ts';
import { canChange, differencesNow, type HostWatch } from '../host-changes/host-watch.ts';
import { ServiceWatch } from '../lifecycle/service-watch.ts';
import { LocalRollback } from '../local-cli/rollback/local-rollback.ts';
import { serveLocalSocket } from '../local-cli/rollback/socket-server.ts';
import { ComponentProbes } from '../probes/component-probes.ts';
import { NodeRotation } from '../readiness/node-rotation.ts';
import { CommandCredentials } from '../runtime/artifacts/download/command-credentials.ts';
import { openBackups } from '../runtime/kinds/open-backups.ts';
import { type Handover, markSession } from '../self-upgrade/handover.ts';
import { isOwnComponent, ownComponent } from '../self-upgrade/own-component.ts';
import type { RestartGate } from '../self-upgrade/restart-gate.ts';
import { SelfUpgrade } from '../self-upgrade/self-upgrade.ts';
import { withSigning } from '../signing/watch/with-signing.ts';
import { type AgentCredential, currentSecret, loadCredential } from '../state/agent-credential.ts';
import { lockAgent } from '../state/agent-lock.ts';
import { ContactLog } from '../state/gateway-contact.ts';
import { expireCheckpoints } from '../upgrade/checkpoint-expiry.ts';
import { DiskRecovery } from '../upgrade/disk-recovery.ts';
import { haltNoticeReader } from '../upgrade/fork/halt-notice.ts';
import { AttemptStore, logQuarantine } from '../upgrade/record/attempt-store.ts';
import { serviceOf } from '../upgrade/record/service-of.ts';
import { ActivationWatch } from '../upgrade/staging/activation-watch.ts';
import { StagedCommands } from '../upgrade/staging/staged-commands.ts';
import { notSwapped, otherPlan, Staging } from '../upgrade/staging/staging.ts';
import { type HandlerReports, UpgradeHandler } from '../upgrade/upgrade-handler.ts';
import { mayPrepare, refuseCommand, refusePreflight, requireNothingUnderWay } from './observe-mode.ts';
import { agentUpgradeTarget } from './upgrade-agent.ts';

/** What the nodes of one agent share. */
export interface HostParts {
  /** The `host` label to ask for; empty for none. */
  readonly label: string;
  readonly shared: SharedByAdapters;
  readonly watch: Pick<HostWatch, 'textsFor'>;
  /** Of the agent's own binary; empty if it runs as a script. */
  readonly agentChecksum: string;
  /** See `takesOnlySigned`. */
  readonly onlySigned?: boolean;
  /** The `state_dir` of the node that reports an upgrade of the agent itself. */
  readonly upgradingNodeDir: (order: Handover) => string;
  /** Null if the agent runs as a script, which is never upgraded. */
  readonly restartGate: RestartGate | null;
}

/**
 * Serves a node until the signal aborts: it resumes interrupted work and stays connected to the gateway. An upgrade
 * that is in progress at shutdown is finished at the next start. Call it once, because it releases the node's lock.
 */
export type ReadyNode = (signal: AbortSignal) => Promise<void>;

/**
 * Takes a node's lock and prepares its components. After a failure it holds nothing and can be called again.
 * @throws AgentError when the node can't be served: not joined, already running, a component that can't be prepared
 */
export async function openNode(config: AgentConfig, host: HostParts, log: Logger): Promise<ReadyNode> {
  const credential = await loadCredential(config.state_dir);
  if (credential === null) {
    const [who, flag] = config.node ? [`node ${config.node.name}`, ` --node ${config.node.name}`] : ['this host', ''];
    throw new AgentError(
      'not_joined',
      `${who} has not joined: run \`hoodcloud-agent join${flag} --token TOKEN\` first`,
    );
  }
  await mkdir(config.state_dir, { recursive: true, mode: 0o700 });
  const lock = await lockAgent(config.state_dir);
  if (lock === null) {
    throw new AgentError('already_running', `an agent with the state_dir ${config.state_dir} is already running`);
  }
  try {
    if (config.observe) await requireNothingUnderWay(config);
    const components = await prepareComponents(config, { ...host.shared, gateway: gatewayFiles(config) }, log);
    return (signal) => serveNode({ config, credential, components }, host, log, signal).finally(() => lock.close());
  } catch (error) {
    lock.close();
    throw error;
  }
}

async function prepareComponents(config: AgentConfig, shared: SharedByAdapters, log: Logger) {
  const components = config.components.map((component) => {
    const node = componentFor(config, component, shared);
    return {
      ...node,
      checkpoints: checkpointsFor(config, component),
      needsPreparing: mayPrepare(config, component),
      probes: new ComponentProbes(component),
      ...(canChange(component) && { hostDifferences: () => differencesNow(config, component) }),
      // The agent has no height, so its own log would be searched for as long as it runs.
      ...(!isOwnComponent(component) && { haltNotice: haltNoticeReader(node) }),
    };
  });
  for (const { binaryName, runtime, needsPreparing, dataDir } of components) {
    // The agent's own backup may be in use by the copy that upgrades it.
    if (needsPreparing && binaryName !== AGENT_BINARY_NAME) {
      await openBackups(dataDir).catch((err: unknown) =>
        log.warn({ err, component: binaryName }, 'the node may be unable to list its backups'),
      );
    }
    if (needsPreparing) await runtime.prepare();
    for (const warning of await runtime.warnings()) log.warn({ component: binaryName }, warning);
  }
  return withSigning(components, config.state_dir);
}

interface PreparedNode {
  readonly config: AgentConfig;
  readonly credential: AgentCredential;
  readonly components: Awaited<ReturnType<typeof prepareComponents>>;
}

/** Serves a node whose components are ready, as `ReadyNode` does. */
export async function serveNode(node: PreparedNode, host: HostParts, log: Logger, signal: AbortSignal): Promise<void> {
  const { config, credential, components } = node;
  const { shared, restartGate: gate } = host;
  const store = await AttemptStore.open(config.state_dir, logQuarantine(log));
  const router = new CommandRouter({
    store,
    log,
    credentials: new CommandCredentials(config.state_dir),
    send: (message) => client.send(message),
    now: Date.now,
  });
  const rotation = await NodeRotation.open({
    config,
    components: components.filter(({ binaryName }) => binaryName !== ownComponent(config)?.binary_name),
    log,
  });
  const services = new ServiceWatch(config.state_dir, log);
  const environment = {
    store,
    log,
    rotation,
    firstContact: services.firstContact,
    firstCommands: services.firstCommands,
    watchDuring: services.during,
    faultPoint: faultPointFromEnvironment(process.env),
    now: Date.now,
  };
  const reports: HandlerReports = {
    onProgress: (commandId, attemptId, progress) => {
      router.onProgress(commandId, attemptId, progress);
      hand.onProgress(attemptId, progress);
    },
    onResult: (result) => {
      router.onResult(result);
      for (const recovery of recoveries) recovery.wake();
    },
  };
  const stagedCommands = await StagedCommands.open(config.state_dir);
  const staging = new Staging(environment, stagedCommands, reports.onProgress);
  // Heartbeats leave out an agent that agent.yaml does not list, so no rollout can target it.
  const unlisted = host.agentChecksum === '' || ownComponent(config) ? [] : [agentUpgradeTarget(config, shared)];
  const handler: UpgradeHandler = new UpgradeHandler(environment, [...components, ...unlisted], reports, staging);
  const selfUpgrade = new SelfUpgrade({
    stateDir: hostStateDir(config),
    nodeDir: config.state_dir,
    prepare: async () => unlisted[0]?.runtime.prepare(),
    binaryName: ownComponent(config)?.binary_name ?? null,
    isPackaged: isSea(),
    onlySigned: host.onlySigned === true,
    store,
    systemctl: shared.systemctl,
    reports,
    log,
    now: Date.now,
  });
  const recoveries: DiskRecovery[] = components.map((component) => {
    const runsAttempts = !selfUpgrade.owns(component.binaryName);
    const isStaged = async () => (await stagedCommands.of(component.binaryName)) !== null;
    return new DiskRecovery({ environment, handler, component, runsAttempts, isStaged });
  });
  const hand: LocalRollback = new LocalRollback({
    firstContact: services.firstContact,
    store,
    handler,
    now: Date.now,
    requireOther: (binaryName) => selfUpgrade.requireOther(binaryName),
  });
  const heartbeat = new Heartbeat({
    components,
    configPathsOf: (name) => handler.configPathsOf(name),
    hostChangesOf: (name) => host.watch.textsFor(config, name),
    log,
  });
  rotation.onChange = () => heartbeat.hasten();
  const nonce = randomUUID();
  const observeOnly = config.observe === true;
  const contact = await ContactLog.open(config.state_dir, log);
  const client = new GatewayClient({
    openChannel: () => openChannel(config.control_plane),
    credential: () => currentSecret(config.state_dir, credential),
    log,
    isUrgent: services.isAnswerUrgent,
    listener: {
      hello: async () => ({
        ...thisHost(),
        instanceNonce: nonce,
        bootId: await bootId(),
        host: host.label,
        components: await heartbeat.reports(),
        openAttemptIds: router.openAttemptIds(),
        agentChecksum: host.agentChecksum,
        observeOnly,
      }),
      onWelcome: (welcome) => {
        contact.connected();
        services.onRules(welcome.startRules);
        router.onSession();
        markSession(config.state_dir).catch((error) => log.warn({ err: error }, 'could not record the session'));
        rotation.onWelcome(welcome.metricsWanted);
        heartbeat.begin(welcome, (beat) => {
          const value = { ...beat, rotation: rotation.report() };
          if (client.send({ case: 'heartbeat', value })) contact.connected();
        });
      },
      onCommand: (command) => (observeOnly ? router.onResult(refuseCommand(command)) : router.onCommand(command)),
      onCommandsSent: () => services.onCommandsSent(),
      onPreflight: async (preflight) =>
        observeOnly ? refusePreflight(preflight) : selfUpgrade.preflight(preflight, handler),
      onGovernanceQuery: (query) => readGovernance(query, components),
      onSyncVerdict: (verdict) => rotation.onVerdict(verdict),
      onStartRules: (rules) => services.onRules(rules),
      onLogQuery: logReporter(components),
      onResultAck: (commandId) => {
        const result = router.onResultAck(commandId);
        if (result !== null && changesNode(result)) heartbeat.hasten();
      },
      onLost: () => heartbeat.end(),
      onAway: (reason) => contact.away(reason),
    },
  });
  const handOver = (command: Command): Promise<void> => selfUpgrade.handle(command, signal);
  const handle = (command: Command): Promise<void> => handler.handle(command);
  const managed = components.filter(({ binaryName }) => !selfUpgrade.owns(binaryName));
  const watched = (observeOnly ? [] : managed).map((component) => ({
    service: serviceOf(environment, component),
    inTurn: (work: () => Promise<void>) => handler.tidyInTurn(component, work),
  }));
  for (const { service, inTurn } of watched) void services.checkBoot(service, inTurn);
  await router.start({
    handle: (command) =>
      selfUpgrade.takes(command)
        ? (gate?.agentCommand(command, handOver) ?? handOver(command))
        : (gate?.nodeCommand(command, handle) ?? handle(command)),
    acknowledge: async (result) => {
      if (!(await selfUpgrade.isCarryingOut(result.attemptId))) await handler.acknowledge(result);
    },
  });
  await handler.resume(({ binaryName }) => !selfUpgrade.owns(binaryName));
  void gate?.track(handler.idle());
  await selfUpgrade.resume(host.upgradingNodeDir, signal);
  const activations = new ActivationWatch({
    orders: stagedCommands,
    components: managed,
    activate: (order) => gate?.track(handler.activate(order)) ?? handler.activate(order),
    prepareSwap: (binaryName, order) => handler.prepareSwap(binaryName, order),
    expirePrefetch: (binaryName) => handler.expirePrefetch(binaryName),
    now: Date.now,
    reportOtherPlan: (order, message) => router.onResult(otherPlan(order, message)),
    reportRefusal: (order, error) => router.onResult(notSwapped(order, error)),
    log,
  });
  const activated = activations.run(signal);
  for (const recovery of recoveries) void recovery.run(signal);
  for (const { service, inTurn } of watched) void services.follow(service, inTurn, signal);
  for (const component of components) void expireCheckpoints(environment, component, signal);
  const closeSocket = await serveLocalSocket(config.state_dir, hand, log);
  log.info({ node: credential.nodeName, components: components.map(({ binaryName }) => binaryName) }, 'agent started');
  await client.run(signal);
  await activated;
  closeSocket();
  heartbeat.end();
  await rotation.close();
  await contact.settled();
}

/** Only an upgrade or a rollback changes what runs. A confirmation or staging does not affect the health check. */
function changesNode({ operation }: CommandResult): boolean {
  return operation === Operation.UPGRADE || operation === Operation.COMPENSATE;
}
