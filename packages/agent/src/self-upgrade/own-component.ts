import { join } from 'node:path';
import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';

/** The agent's unit, as the package installs it. A component that runs in it is the agent itself. */
export const AGENT_UNIT = 'hoodcloud-agent.service';
/** Upgrades the agent from a copy of it. The package installs it, and it is started by the agent and at boot. */
export const UPGRADE_UNIT = 'hoodcloud-agent-upgrade.service';

/** Whether this component is the agent itself, which cannot continue an upgrade after stopping itself. */
export function isOwnComponent({ runtime }: ComponentConfig): boolean {
  return runtime.type === 'systemd' && runtime.unit === AGENT_UNIT;
}

/** The agent's own component; undefined if the operator has not enabled agent upgrades by rollouts. */
export function ownComponent(config: AgentConfig): ComponentConfig | undefined {
  return config.components.find(isOwnComponent);
}

/** The directory that the agent shares with its upgrade process. */
export function selfUpgradeFolder(stateDir: string): string {
  return join(stateDir, 'self-upgrade');
}
