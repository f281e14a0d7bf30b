import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** In the npm package this code is bundled, beside the other programs. In a clone it runs from source. */
const PACKAGED = !import.meta.filename.endsWith('.ts');
const beside = (path: string): string => join(import.meta.dirname, path);

/** What a user types to run the demo with options, and to run hoodctl. */
export const DEMO_COMMAND = PACKAGED ? 'hoodcloud demo' : 'npm run demo --';
export const HOODCTL_COMMAND = PACKAGED ? 'hoodctl' : 'npx tsx packages/cli/src/bin/hoodctl.ts';

/** Node's arguments that run `hoodcloud`. */
export const HOODCLOUD: readonly string[] = PACKAGED
  ? [beside('hoodcloud.mjs')]
  : ['--import', 'tsx', beside('../../../packages/controlplane/src/bin/hoodcloud.ts')];

/**
 * The path of the agent as one file, as it is shipped.
 * @param target where to build it in a clone
 */
export async function agentProgram(target: string): Promise<string> {
  if (PACKAGED) return beside('hoodcloud-agent.mjs');
  await promisify(execFile)(process.execPath, [beside('../../build/bundle-program.mjs'), 'agent', target]);
  return target;
}
