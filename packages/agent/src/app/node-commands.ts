import { pino } from 'pino';
import { adapterFor, sharedByAdapters } from '../components/component-adapters.ts';
import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';
import { AgentError } from '../errors/agent-error.ts';
import { needsDrain, whileDrained } from '../readiness/drain-from-command.ts';
import type { RuntimeAdapter } from '../runtime/contract/runtime-adapter.ts';
import { ProcessAdapter } from '../runtime/process/process-adapter.ts';
import { loadCredential } from '../state/agent-credential.ts';
import { NodeMove } from '../state/node-move.ts';
import { noteStoppedByHand } from '../upgrade/attempt/kept-down.ts';
import { AttemptStore } from '../upgrade/record/attempt-store.ts';
import { DEFAULT_BUDGETS } from '../upgrade/record/upgrade-request.ts';

/** Starts a component at an operator's request, which calls off a move that has not finished. */
export async function nodeStart(config: AgentConfig, binaryName: string): Promise<void> {
  const adapter = await idleComponent(config, binaryName);
  const move = new NodeMove(config.state_dir);
  if (move.hasBegun && (await loadCredential(config.state_dir)) === null) {
    throw new AgentError('node_moving', `${binaryName} has moved out, and may run on another host by now`);
  }
  await move.callOff();
  await adapter.prepare();
  await adapter.start({ signal: AbortSignal.timeout(DEFAULT_BUDGETS.startMs), stableMs: 1_000 });
}

/** Stops a component at an operator's request. Upgrades leave it stopped. */
export async function nodeStop(
  config: AgentConfig,
  binaryName: string,
  supervisorToo: boolean,
  say: (line: string) => void = () => undefined,
): Promise<void> {
  await stopComponent(config, binaryName, await idleComponent(config, binaryName), supervisorToo, say);
  await noteStoppedByHand(config.state_dir, binaryName);
}

/** Drains the node if it needs that, and stops the component. */
export async function stopComponent(
  config: AgentConfig,
  binaryName: string,
  adapter: RuntimeAdapter,
  supervisorToo: boolean,
  say: (line: string) => void,
): Promise<void> {
  const stop = async (): Promise<void> => {
    const signal = AbortSignal.timeout(DEFAULT_BUDGETS.stopMs);
    await adapter.stop(signal);
    if (supervisorToo && adapter instanceof ProcessAdapter) await adapter.shutDown(signal);
  };
  if (!needsDrain(config, binaryName) || (await adapter.status()).mainPid === null) return stop();
  say(`Draining for ${config.readiness?.drain_seconds} s before the stop.`);
  await whileDrained(config, pino({ level: 'warn' }, pino.destination(2)), stop);
}

/** @throws AgentError `unknown_component` | `upgrade_open` */
async function idleComponent(config: AgentConfig, binaryName: string): Promise<RuntimeAdapter> {
  const component = config.components.find((one: ComponentConfig) => one.binary_name === binaryName);
  if (component === undefined) {
    const known = config.components.map((one) => one.binary_name).join(', ');
    throw new AgentError(
      'unknown_component',
      `there is no component "${binaryName}" in the configuration; known: ${known}`,
    );
  }
  // Unlike an upgrade, this concerns only the named component, even if another one shares its binary.
  const adapter = adapterFor({ ...config, components: [component] }, component, sharedByAdapters());
  const open = await openAttemptOf(config, binaryName);
  if ((await adapter.status()).held && open !== null) {
    throw new AgentError(
      'upgrade_open',
      `attempt ${open} of ${binaryName} is unfinished: see \`hoodcloud-agent status\``,
    );
  }
  return adapter;
}

/** A hold belongs to the attempt that is open or failed to roll back. An operator may clear any other hold. */
async function openAttemptOf(config: AgentConfig, binaryName: string): Promise<string | null> {
  const records = await AttemptStore.look(config.state_dir, () => undefined).list();
  const latest = records.find((record) => record.binaryName === binaryName && record.outcome !== 'rolled_back');
  return latest === undefined || latest.outcome === 'completed' ? null : latest.attemptId;
}
