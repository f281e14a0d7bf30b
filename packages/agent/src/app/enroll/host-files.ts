import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type AgentConfig, parseAgentConfig } from '../../config/agent-config.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { ownIds, replaceFile } from '../../host/atomic-file.ts';
import { isOwnComponent } from '../../self-upgrade/own-component.ts';

/** The address in the example that the installers put in place. */
const EXAMPLE_ADDRESS = 'gateway.example.org:9090';

/** Where the pinned CA is kept. */
export function authorityFile(configFile: string): string {
  return join(dirname(configFile), 'gateway-ca.pem');
}

/**
 * The operator's configuration; null if there is none, or only the installer's example.
 * @throws AgentError `invalid_config`
 */
export async function existingConfig(file: string): Promise<AgentConfig | null> {
  if (!existsSync(file)) return null;
  const config = parseAgentConfig(file, await readFile(file));
  const { control_plane, components, nodes = [] } = config;
  const isExample = control_plane.address === EXAMPLE_ADDRESS && nodes.length === 0 && components.every(isOwnComponent);
  return isExample ? null : config;
}

interface Wanted {
  readonly config: string;
  readonly observe: boolean;
}

/**
 * A host that allows changes must not pass for a read-only one.
 * @throws AgentError `invalid_config`
 */
export function requireAgreement({ observe }: AgentConfig, wanted: Wanted): void {
  if (!wanted.observe || observe === true) return;
  throw new AgentError(
    'invalid_config',
    `${wanted.config} allows changes, but --observe was given: add "observe: true" to the file, and restart the agent if it runs`,
  );
}

/** Writes a file durably, with its directory. */
export async function writeHostFile(path: string, content: string, mode: number): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o755 });
  await replaceFile(path, content, { mode, ...ownIds() });
}
