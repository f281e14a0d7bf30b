import { join } from 'node:path';
import { ensureLockedPackages } from '../bootstrap/locked-packages.mjs';

export const TOOLCHAIN = 'tools/agent-package';

/**
 * The Node that ships inside the agent, and postject, which embeds the agent in it. It is Node 24, because later ones
 * need libatomic, and the agent must start on every host where an earlier agent runs.
 * @param {'x64' | 'arm64'} arch the target architecture
 * @returns {Promise<{ node: string, postject: string }>} paths
 */
export async function ensureToolchain(arch) {
  const modules = await ensureLockedPackages(TOOLCHAIN, arch, 'Node for the agent');
  return { node: join(modules, `node-linux-${arch}/bin/node`), postject: join(modules, 'postject/dist/cli.js') };
}
