import { runCollected } from '../bootstrap/run-command.mjs';

/** The output file of each bundle. */
export const PROGRAM_FILES = { cli: 'dist/hoodctl.mjs', agent: 'dist/hoodcloud-agent.mjs' };

/**
 * Bundles the CLI or the agent into one file that needs only Node.
 * @param {'cli' | 'agent'} name
 * @returns {Promise<string | undefined>} what went wrong
 */
export async function buildProgram(name) {
  const file = PROGRAM_FILES[name];
  const { code, output } = await runCollected(process.execPath, ['tools/build/bundle-program.mjs', name, file]);
  return code === 0 ? undefined : output;
}
