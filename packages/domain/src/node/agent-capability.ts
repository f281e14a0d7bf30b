/**
 * What an agent can do beyond release 0.1.0, with the words for messages. An agent ignores fields that it does not
 * know, so it announces these names and gets no work that needs another. A name never changes its meaning.
 */
const CAPABILITIES = {
  preflight: 'checks for a plan',
  logs: 'reading the log of a running node',
  release_layouts: 'releases of several files, directories and packages',
  config_edits: 'config edits by key',
  typed_values: 'config values and keys as they are typed, such as 1.10, 0x1f or true in a .conf file',
  relative_configs: 'config paths that start at the data directory',
  container_args: "changes to a container's arguments",
  free_space: 'checks of the free space for a migration',
  openpgp: 'OpenPGP signatures and signed checksum lists',
  json_probes: 'HTTP JSON and JSON-RPC probes',
  beacon_duties: 'duty checks by the Beacon API',
  hook_exit_codes: 'accepted exit codes of hooks',
  rollback_hooks: 'hooks in a requested rollback',
  uploads: 'files that were uploaded to the control plane',
  checkpoints: 'checkpoints of chain data',
  prefetch: 'downloads ahead of a batch',
  stays_armed: 'staying armed during a patch or a replacement',
  start_rules: 'keeping a node down while another one uses its key',
  restart: 'restarting a node that has lost its sentries',
  governance: 'reading governance proposals and plans',
} as const;

export type AgentCapability = keyof typeof CAPABILITIES;

/** The capabilities of this release's agent. */
export const AGENT_CAPABILITIES = Object.keys(CAPABILITIES) as readonly AgentCapability[];

/**
 * What an agent lacks for some work, in words; null if it can do it.
 * @param needed may contain names from a newer control plane process, which are shown as they are
 */
export function missingFeatures(needed: readonly string[], announced: readonly string[]): string | null {
  const missing = needed.filter((name) => !announced.includes(name));
  if (missing.length === 0) return null;
  return missing
    .map((name) => (Object.hasOwn(CAPABILITIES, name) ? CAPABILITIES[name as AgentCapability] : name))
    .join('; ');
}
