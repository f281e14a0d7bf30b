import { runCollected } from '../../tools/bootstrap/run-command.mjs';

const SCRIPT = `await (await import('@hoodcloud/testkit/cached-workflow-bundle')).cachedWorkflowBundle()`;

/**
 * vitest's global set-up: bundles the workflows once, so that files that start together do not each bundle them. It
 * takes a process of its own, because a global set-up has no `import.meta.resolve`.
 */
export async function setup(): Promise<void> {
  const { code, output } = await runCollected(process.execPath, [
    '--import',
    'tsx',
    '--input-type=module',
    '-e',
    SCRIPT,
  ]);
  if (code !== 0) throw new Error(`the workflows could not be bundled:\n${output}`);
}
