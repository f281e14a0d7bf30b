import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';

/** A systemd unit as agent.yaml describes it. */
export interface ConfiguredUnit {
  readonly unit: string;
  /** Whose service manager runs it; null for the system's. */
  readonly user: string | null;
  readonly dataDir: string;
}

/**
 * The units that run a component's release, in start order: its own and its `additional_units`, and those of the
 * node's other components with the same `install_path`. Replacing the file upgrades them all, whichever was named.
 */
export function unitsOfRelease({ components }: AgentConfig, component: ComponentConfig): ConfiguredUnit[] {
  const sharing = components.filter(({ install_path }) => install_path === component.install_path);
  const units = (sharing.includes(component) ? sharing : [component]).flatMap(unitsOf);
  return units.filter(
    ({ unit, user }, index) => units.findIndex((other) => other.unit === unit && other.user === user) === index,
  );
}

function unitsOf({ runtime, data_dir }: ComponentConfig): ConfiguredUnit[] {
  if (runtime.type !== 'systemd') return [];
  const listed = [{ unit: runtime.unit, data_dir }, ...(runtime.additional_units ?? [])];
  return listed.map((entry) => ({ unit: entry.unit, user: runtime.user, dataDir: entry.data_dir ?? data_dir }));
}
