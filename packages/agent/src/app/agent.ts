import { randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { hostname } from 'node:os';
import type { MessageInitShape } from '@bufbuild/protobuf';
import { type CommandResult, type HelloSchema, Operation } from '@hoodcloud/contracts/wire/agent-v1';
import type { Logger } from 'pino';
import { adapterFor, sharedByAdapters } from '../components/component-adapters.ts';
import type { AgentConfig } from '../config/agent-config.ts';
import { AGENT_VERSION } from '../connection/agent-version.ts';
import { CommandRouter } from '../connection/command-router.ts';
import { openChannel, platform } from '../connection/gateway-channel.ts';
import { GatewayClient } from '../connection/gateway-client.ts';
import { Heartbeat } from '../connection/heartbeat.ts';
import { AgentError } from '../errors/agent-error.ts';
import { faultPointFromEnvironment } from '../host/fault-point.ts';
import { bootId } from '../host/process-table.ts';
import { LocalRollback } from '../local-cli/rollback/local-rollback.ts';
import { SocketServer } from '../local-cli/rollback/socket-server.ts';
import { ownComponent } from '../self-upgrade/own-component.ts';
import { SelfUpgrade } from '../self-upgrade/self-upgrade.ts';
import { markSession } from '../self-upgrade/session-mark.ts';
import { type AgentCredential, loadCredential } from '../state/agent-credential.ts';
import { lockAgent } from '../state/agent-lock.ts';
import { ContactLog } from '../state/gateway-contact.ts';
import { haltNoticeReader } from '../upgrade/fork/halt-notice.ts';
import { AttemptStore } from '../upgrade/record/attempt-store.ts';
import { ActivationWatch } from '../upgrade/staging/activation-watch.ts';
import { StagedCommands } from '../upgrade/staging/staged-commands.ts';
import { notSwapped, otherPlan, Staging } from '../upgrade/staging/staging.ts';
import { type HandlerReports, UpgradeHandler } from '../upgrade/upgrade-handler.ts';

/**
 * Runs the agent until the signal aborts. It prepares the components, resumes interrupted work and stays connected to
 * the gateway. An upgrade that is in progress at shutdown is finished at the next start.
 * @throws AgentError when it can't run at all: not joined, already running, a component that can't be prepared
 */
export async function runAgent(config: AgentConfig, log: Logger, signal: AbortSignal): Promise<void> {
  const credential = await loadCredential(config.state_dir);
  if (credential === null) {
    throw new AgentError('not_joined', 'this host has not joined: run `hoodcloud-agent join --token TOKEN` first');
  }
  await mkdir(config.state_dir, { recursive: true, mode: 0o700 });
  const lock = await lockAgent(config.state_dir);
  if (lock === null) {
    throw new AgentError('already_running', `an agent with the state_dir ${config.state_dir} is already running`);
  }
  try {
    await serve(config, credential, log, signal);
  } finally {
    lock.close();
  }
}

async function serve(
  config: AgentConfig,
  credential: AgentCredential,
  log: Logger,
  signal: AbortSignal,
): Promise<void> {
  const shared = sharedByAdapters();
  const components = config.components.map((component) => {
    const node = { dataDir: component.data_dir, runtime: adapterFor(config, component, shared) };
    const { binary_name: binaryName, metrics_url: metricsUrl } = component;
    return { ...node, binaryName, metricsUrl, haltNotice: haltNoticeReader(node) };
  });
  for (const { binaryName, runtime } of components) {
    await runtime.prepare();
    for (const warning of await runtime.warnings()) log.warn({ component: binaryName }, warning);
  }

  const store = await AttemptStore.open(config.state_dir, (path, error) =>
    log.error({ err: error, path }, 'could not read an attempt record; it was quarantined'),
  );
  const router = new CommandRouter({ store, log, send: (message) => client.send(message), now: Date.now });
  const environment = { store, log, faultPoint: faultPointFromEnvironment(process.env), now: Date.now };
  const reports: HandlerReports = {
    onProgress: (commandId, attemptId, progress) => {
      router.onProgress(commandId, attemptId, progress);
      hand.onProgress(attemptId, progress);
    },
    onResult: (result) => router.onResult(result),
  };
  const stagedCommands = await StagedCommands.open(config.state_dir);
  const staging = new Staging(environment, stagedCommands, reports.onProgress);
  const handler: UpgradeHandler = new UpgradeHandler(environment, components, reports, staging);
  const selfUpgrade = new SelfUpgrade({
    stateDir: config.state_dir,
    binaryName: ownComponent(config)?.binary_name ?? null,
    store,
    systemctl: shared.systemctl,
    reports,
    log,
    now: Date.now,
  });
  const hand: LocalRollback = new LocalRollback({
    store,
    handler,
    now: Date.now,
    requireOther: (binaryName) => selfUpgrade.requireOther(binaryName),
  });
  const heartbeat = new Heartbeat({ components, configPathsOf: (name) => handler.configPathsOf(name), log });
  const nonce = randomUUID();
  const contact = await ContactLog.open(config.state_dir, log, Date.now);
  const client = new GatewayClient({
    openChannel: () => openChannel(config.control_plane),
    credential: credential.credential,
    log,
    listener: {
      hello: () => hello(nonce, heartbeat, router),
      onWelcome: (welcome) => {
        contact.connected();
        router.onSession();
        markSession(config.state_dir).catch((error) => log.warn({ err: error }, 'could not record the session'));
        heartbeat.begin(welcome, (value) => {
          if (client.send({ case: 'heartbeat', value })) contact.connected();
        });
      },
      onCommand: (command) => router.onCommand(command),
      onResultAck: (commandId) => {
        const result = router.onResultAck(commandId);
        if (result !== null && changesNode(result)) heartbeat.hasten();
      },
      onLost: () => heartbeat.end(),
      onAway: (reason) => contact.away(reason),
    },
  });
  await router.start({
    handle: (command) => (selfUpgrade.takes(command) ? selfUpgrade.handle(command, signal) : handler.handle(command)),
    acknowledge: async (result) => {
      if (!(await selfUpgrade.isCarryingOut(result.attemptId))) await handler.acknowledge(result);
    },
  });
  await handler.resume(({ binaryName }) => !selfUpgrade.owns(binaryName));
  await selfUpgrade.resume(signal);
  const activations = new ActivationWatch({
    orders: stagedCommands,
    components: components.filter(({ binaryName }) => !selfUpgrade.owns(binaryName)),
    activate: (order) => handler.activate(order),
    now: Date.now,
    reportOtherPlan: (order, message) => router.onResult(otherPlan(order, message)),
    reportRefusal: (order, error) => router.onResult(notSwapped(order, error)),
    log,
  });
  const activated = activations.run(signal);
  const byHand = await SocketServer.open(config.state_dir, hand, log);
  log.info({ node: credential.nodeName, components: components.map(({ binaryName }) => binaryName) }, 'agent started');
  await client.run(signal);
  await activated;
  byHand.close();
  heartbeat.end();
  await contact.settled();
}

/** Only an upgrade or a rollback changes what runs. A confirmation or staging does not affect the health check. */
function changesNode({ operation }: CommandResult): boolean {
  return operation === Operation.UPGRADE || operation === Operation.COMPENSATE;
}

async function hello(
  instanceNonce: string,
  heartbeat: Heartbeat,
  router: CommandRouter,
): Promise<MessageInitShape<typeof HelloSchema>> {
  return {
    instanceNonce,
    bootId: await bootId(),
    agentVersion: AGENT_VERSION,
    hostname: hostname(),
    platform: platform(),
    components: await heartbeat.reports(),
    openAttemptIds: router.openAttemptIds(),
  };
}
