import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type AgentConfig, parseAgentConfig } from '../../config/agent-config.ts';
import { AgentError } from '../../errors/agent-error.ts';
import { replaceFile } from '../../host/atomic-file.ts';
import { readTextIfThere } from '../../host/read-if-there.ts';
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
  readonly gateway: string;
  readonly observe: boolean;
}

/**
 * An existing file is never changed, so it must already say what the command asks for.
 * @throws AgentError `invalid_config`
 */
export function requireAgreement({ control_plane, observe }: AgentConfig, wanted: Wanted): void {
  const refuse = (problem: string): never => {
    throw new AgentError('invalid_config', `${wanted.config} ${problem}`);
  };
  if (control_plane.address !== wanted.gateway) {
    refuse(
      `names the gateway ${control_plane.address}, not ${wanted.gateway}: if they are the same, use \`hoodctl join-command --address ${control_plane.address}\`; otherwise run \`hoodcloud-agent leave\` and edit or delete the file`,
    );
  }
  if (control_plane.tls === null) refuse('has no control_plane.tls, but the gateway uses TLS: edit or delete the file');
  if (wanted.observe && observe !== true) {
    refuse(
      'allows changes, but --observe was given: add "observe: true" to the file, and restart the agent if it runs',
    );
  }
}

/** Whether the agent already trusts another CA in the file that enrollment manages. */
export async function trustsOtherAuthority(configFile: string, authority: string | null): Promise<boolean> {
  const trusted = await readTextIfThere(authorityFile(configFile));
  return authority !== null && trusted !== null && !trusted.includes(authority);
}

/** Writes a file durably, with its directory. */
export async function writeHostFile(path: string, content: string, mode: number): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o755 });
  await replaceFile(path, content, { mode, uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 });
}
