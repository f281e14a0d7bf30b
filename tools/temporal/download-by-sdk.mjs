import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { cacheDir, isExecutable } from '../bootstrap/paths.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { step } from '../bootstrap/step.mjs';

/**
 * Downloads the `temporal` CLI through the Temporal SDK's test package. This is the last resort, because it needs
 * internet access.
 * @returns {Promise<string>} path of the CLI in the cache
 */
export async function downloadBySdk() {
  const folder = join(cacheDir(), 'temporal-cli');
  mkdirSync(folder, { recursive: true });
  if (!findCli(folder)) {
    await step('Downloading the Temporal CLI through Temporal’s SDK', '10-60 s', () => fetchCli(folder));
  }
  const found = findCli(folder);
  if (found) return found;
  throw new SetupError('The SDK’s download produced no binary.', adviceFor());
}

async function fetchCli(folder) {
  const { TestWorkflowEnvironment } = createRequire(import.meta.url)('@temporalio/testing');
  try {
    const server = { executable: { type: 'cached-download', downloadDir: folder } };
    const environment = await TestWorkflowEnvironment.createLocal({ server });
    await environment.teardown();
  } catch (error) {
    throw new SetupError(`The Temporal CLI could not be downloaded: ${error.message}`, adviceFor(), { cause: error });
  }
}

/** The SDK names the file temporal-sdk-typescript-VERSION. It is the only executable in the directory. */
function findCli(folder) {
  if (!existsSync(folder)) return undefined;
  return readdirSync(folder)
    .map((name) => join(folder, name))
    .find((path) => !path.endsWith('.downloading') && isExecutable(path));
}

function adviceFor() {
  return 'install Go 1.26 or newer (the server is then built from tools/temporal-dev-server), or put the `temporal` CLI on PATH, or set TEMPORAL_ADDRESS to a running server.';
}
