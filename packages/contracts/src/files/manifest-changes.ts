import type { UpgradeManifest } from './upgrade-manifest.ts';

/**
 * What a manifest does to a host besides installing its release, as text that can be compared.
 * @returns an empty string if it does nothing else
 */
export function changesOf({ config_changes, config_edits, container, hooks, fork }: UpgradeManifest): string {
  const changes = [config_changes, config_edits, container, hooks, fork?.halt_config].flat().filter(Boolean);
  return changes.length === 0 ? '' : JSON.stringify(changes);
}
