/** `binary_name` of the agent itself, when a rollout upgrades it like any other component. */
export const AGENT_BINARY_NAME = 'hoodcloud-agent';

/** An agent that comes with the control plane. Checksums are `sha256:<hex>`. */
export interface ShippedAgent {
  /** Such as `linux/amd64`. */
  readonly platform: string;
  readonly version: string;
  readonly archive_checksum: string;
  readonly binary_checksum: string;
}

/** The gateway answers this URL from its own installation only, so no upload can take its place. */
export function shippedAgentUrl(archiveChecksum: string): string {
  return `hoodcloud://agents/${archiveChecksum.replace('sha256:', '')}/${AGENT_BINARY_NAME}.tar.gz`;
}

/** The programs of 0.2.0 call themselves 0.1.0, but were the first to announce capabilities. */
export function agentRelease(reported: string | null, capabilities: readonly string[]): string | null {
  return reported === '0.1.0' && capabilities.length > 0 ? '0.2.0' : reported || null;
}

/** Whether an agent is an older release than the shipped one, or another build of the same release. */
export function isAgentOutdated(version: string | null, checksum: string | null, shipped?: ShippedAgent): boolean {
  if (shipped === undefined || version === null) return false;
  const [own = '', offered = ''] = [version, shipped.version].map((text) => text.split('-')[0]);
  const order = own.localeCompare(offered, 'en', { numeric: true });
  return order < 0 || (order === 0 && checksum !== null && checksum !== shipped.binary_checksum);
}
