import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { componentFor, sharedByAdapters } from '../components/component-adapters.ts';
import type { AgentConfig } from '../config/agent-config.ts';
import { lockProcess } from '../host/process-lock.ts';
import { ComponentProbes } from '../probes/component-probes.ts';
import { isOwnComponent, ownComponent } from '../self-upgrade/own-component.ts';
import { isAgentRunning } from '../state/agent-lock.ts';
import { drainLockName, NodeRotation, POLL_MS } from './node-rotation.ts';

/** Whether stopping the component takes its node away from a load balancer. */
export function needsDrain(config: AgentConfig, binaryName: string): boolean {
  return config.readiness !== undefined && ownComponent(config)?.binary_name !== binaryName;
}

/** Stands in for an agent that is not running: a balancer may keep its last answer, and drain hooks wait for the node. */
export function standInForAgent(config: AgentConfig, log: Logger): Promise<NodeRotation> {
  const shared = sharedByAdapters();
  const components = config.components
    .filter((component) => !isOwnComponent(component))
    .map((component) => ({ ...componentFor(config, component, shared), probes: new ComponentProbes(component) }));
  return NodeRotation.open({ config, components, log });
}

/** Drains the node from a process other than its agent, and keeps it drained until `stop` has ended. */
export async function whileDrained(config: AgentConfig, log: Logger, stop: () => Promise<void>): Promise<void> {
  const lock = await lockProcess(drainLockName(config.state_dir)); // null: another command is draining it too
  const standIn = (await isAgentRunning(config.state_dir)) ? null : await standInForAgent(config, log);
  try {
    await sleep((config.readiness?.drain_seconds ?? 0) * 1000 + POLL_MS);
    await stop();
  } finally {
    await standIn?.close();
    lock?.close();
  }
}
