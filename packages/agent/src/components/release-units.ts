import type { AgentConfig, ComponentConfig } from '../config/agent-config.ts';
import type { Systemctl } from '../runtime/systemd/systemctl.ts';
import type { ReleaseUnit } from '../runtime/systemd/systemd-adapter.ts';

/**
 * The units that run a component's release, in start order: its own and its `additional_units`, and those of the
 * node's other components with the same `install_path`. Replacing the file upgrades them all, whichever was named.
 */
export function unitsOfRelease(
  { components }: AgentConfig,
  component: ComponentConfig,
  system: Systemctl,
): ReleaseUnit[] {
  const sharing = components.filter(({ install_path }) => install_path === component.install_path);
  const units = (sharing.includes(component) ? sharing : [component]).flatMap(({ runtime, data_dir }) => {
    if (runtime.type !== 'systemd') return [];
    const systemctl = system.forUser(runtime.user);
    const listed = [{ unit: runtime.unit, data_dir }, ...(runtime.additional_units ?? [])];
    return listed.map((entry) => ({ unit: entry.unit, systemctl, dataDir: entry.data_dir ?? data_dir }));
  });
  return units.filter(
    (one) => units.find(({ unit, systemctl }) => unit === one.unit && systemctl === one.systemctl) === one,
  );
}
