import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ShippedAgent } from '@hoodcloud/domain/release/agent-binary';

export const ARCHITECTURES = ['x64', 'arm64'] as const;

export function archiveOf(arch: string): string {
  return `hoodcloud-agent-linux-${arch}.tar.gz`;
}

/** The archives in the gateway's directory of agents, each with the description that the build put beside it. */
export async function agentArchives(folder: string): Promise<{ path: string; agent: ShippedAgent }[]> {
  const paths = ARCHITECTURES.map((arch) => join(folder, archiveOf(arch))).filter((path) => existsSync(`${path}.json`));
  return Promise.all(paths.map(async (path) => ({ path, agent: JSON.parse(await readFile(`${path}.json`, 'utf8')) })));
}
