import { setTimeout as sleep } from 'node:timers/promises';
import { pino } from 'pino';
import { componentFor, sharedByAdapters } from '../components/component-adapters.ts';
import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';
import { AgentError, isOutage } from '../errors/agent-error.ts';
import type { ManagedService } from '../lifecycle/managed-service.ts';
import { signerWarning } from '../lifecycle/signer-warning.ts';
import { startService } from '../lifecycle/start-service.ts';
import { type Stop, stopService } from '../lifecycle/stop-service.ts';
import { needsDrain, whileDrained } from '../readiness/drain-from-command.ts';
import { ProcessAdapter } from '../runtime/process/process-adapter.ts';
import { loadCredential, needsKeyCheck } from '../state/agent-credential.ts';
import { NodeMove } from '../state/node-move.ts';
import { AttemptStore } from '../upgrade/record/attempt-store.ts';
import { serviceOf } from '../upgrade/record/service-of.ts';
import { DEFAULT_BUDGETS } from '../upgrade/record/upgrade-request.ts';

/** Long enough for a start that had read the intent just before `stop-node` wrote it. */
const LATE_START_MS = 2_000;

/**
 * Starts a component at an operator's request, which calls off a move that has not finished.
 * @param force the operator knows that no other node signs with its key
 * @throws AgentError `upgrade_open` | `node_moving` | `duplicate_key` | `key_unconfirmed`
 */
export async function nodeStart(
  config: AgentConfig,
  binaryName: string,
  force = false,
  say: (line: string) => void = () => undefined,
): Promise<void> {
  const service = serviceNamed(config, binaryName);
  const { runtime } = service.parts;
  const { intent, status: before } = await service.peek();
  const open = await openAttemptOf(config, binaryName);
  if (before.held && !intent.isFenced && open !== null) {
    throw new AgentError(
      'upgrade_open',
      `attempt ${open} of ${binaryName} is unfinished: see \`hoodcloud-agent status\``,
    );
  }
  const move = new NodeMove(config.state_dir);
  if (move.hasBegun && (await loadCredential(config.state_dir)) === null) {
    throw new AgentError('node_moving', `${binaryName} has moved out, and may run on another host by now`);
  }
  await move.callOff();
  await runtime.prepare();
  // A release that has just failed here may well crash again.
  const budgets = open === null ? { ...DEFAULT_BUDGETS, stableMs: 1_000 } : DEFAULT_BUDGETS;
  await startService(service, {
    purpose: 'by_hand',
    force,
    needsKeyCheck: await needsKeyCheck(config.state_dir),
    wanted: null,
    budgets,
    before,
    onProgress: (_, note) => say(note),
  });
}

/** Stops a component at an operator's request. It stays stopped, also if an upgrade is under way. */
export async function nodeStop(
  config: AgentConfig,
  binaryName: string,
  supervisorToo: boolean,
  say: (line: string) => void = () => undefined,
): Promise<void> {
  const service = serviceNamed(config, binaryName);
  await stopComponent(config, service, { endsSupervisor: supervisorToo }, say).catch(async (error: unknown) => {
    if (!isOutage(error) || (await service.shouldRun())) throw error;
    const recorded =
      'The stop is recorded, so the agent does not start the node. But it may be running, and its service manager may start it when that is back';
    throw new AgentError(error.code, `${error.message.replace(/\.$/, '')}. ${recorded}`, { cause: error });
  });
  // A service that cannot be read must not keep the second stop from happening.
  const warning = await service.peek().then(
    (seen) => signerWarning(service, seen),
    () => null,
  );
  if (warning !== null) say(`Warning: ${warning}`);
  if ((await openAttemptOf(config, binaryName)) === null) return;
  await sleep(LATE_START_MS);
  await stopComponent(config, service, { endsSupervisor: supervisorToo }, say);
  if (await service.set('stopped')) return;
  throw new AgentError(
    'io_error',
    `${binaryName} is stopped, but ${config.state_dir} cannot be written, so its unfinished upgrade may start it again: stop the agent too`,
  );
}

/** Drains the node if it needs that, and stops the component. */
export async function stopComponent(
  config: AgentConfig,
  service: ManagedService,
  how: Pick<Stop, 'holds'> & { readonly endsSupervisor: boolean },
  say: (line: string) => void,
): Promise<void> {
  const { binaryName, runtime } = service.parts;
  const stop = async (): Promise<void> => {
    const signal = AbortSignal.timeout(DEFAULT_BUDGETS.stopMs);
    await stopService(service, { ...how, purpose: 'by_hand', signal });
    if (how.endsSupervisor && runtime instanceof ProcessAdapter) await runtime.shutDown(signal);
  };
  if (!needsDrain(config, binaryName) || (await runtime.status()).mainPid === null) return stop();
  say(`Draining for ${config.readiness?.drain_seconds} s before the stop.`);
  await whileDrained(config, pino({ level: 'warn' }, pino.destination(2)), stop);
}

/** @throws AgentError `unknown_component` */
export function serviceNamed(config: AgentConfig, binaryName: string): ManagedService {
  const component = config.components.find((one: ComponentConfig) => one.binary_name === binaryName);
  if (component === undefined) {
    const known = config.components.map((one) => one.binary_name).join(', ');
    throw new AgentError(
      'unknown_component',
      `there is no component "${binaryName}" in the configuration; known: ${known}`,
    );
  }
  // Unlike an upgrade, this concerns only the named component, even if another one shares its binary.
  const { runtime, keys } = componentFor({ ...config, components: [component] }, component, sharedByAdapters());
  return serviceOf(
    { store: AttemptStore.look(config.state_dir, () => undefined), now: Date.now },
    { binaryName, runtime, keys },
  );
}

/** A hold belongs to the attempt that is open or failed to roll back. An operator may clear any other hold. */
async function openAttemptOf(config: AgentConfig, binaryName: string): Promise<string | null> {
  const records = await AttemptStore.look(config.state_dir, () => undefined).list();
  const latest = records.find((record) => record.binaryName === binaryName && record.outcome !== 'rolled_back');
  return latest === undefined || latest.outcome === 'completed' ? null : latest.attemptId;
}
