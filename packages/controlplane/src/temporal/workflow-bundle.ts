import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode } from '@temporalio/worker';

const FOLDER = fileURLToPath(new URL('../workflows/', import.meta.url));
/** The bundle that `npm run build:controlplane` writes next to the built code. It is absent from the source tree. */
const BUILT = fileURLToPath(new URL('./workflow-bundle.cjs', import.meta.url));

export interface WorkflowBundle {
  readonly code: string;
}

/**
 * Loads the prebuilt workflow bundle. In the source tree it builds one, which takes seconds, so the result is cached by
 * a hash of the sources.
 * @param cacheFolder omit to disable the cache
 */
export async function loadWorkflowBundle(cacheFolder?: string): Promise<WorkflowBundle> {
  const built = await readIfThere(BUILT);
  if (built !== null) return { code: built };
  if (cacheFolder === undefined) return bundle();
  const file = join(cacheFolder, `workflows-${await sourceHash()}.js`);
  const kept = await readIfThere(file);
  if (kept !== null) return { code: kept };
  const made = await bundle();
  await mkdir(cacheFolder, { recursive: true });
  const unfinished = `${file}.${process.pid}`;
  await writeFile(unfinished, made.code);
  await rename(unfinished, file);
  return made;
}

async function readIfThere(file: string): Promise<string | null> {
  try {
    return await readFile(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

async function bundle(): Promise<WorkflowBundle> {
  const { code } = await bundleWorkflowCode({
    workflowsPath: join(FOLDER, 'workflow-entry.ts'),
    logger: SILENT,
  });
  return { code };
}

async function sourceHash(): Promise<string> {
  const hash = createHash('sha256');
  const sdk = import.meta.resolve('@temporalio/workflow');
  hash.update(await readFile(new URL('../package.json', sdk)));
  for (const name of (await readdir(FOLDER)).sort()) {
    if (name.endsWith('.test.ts')) continue;
    hash.update(`\0${name}\0`).update(await readFile(join(FOLDER, name)));
  }
  return hash.digest('hex').slice(0, 16);
}

const quiet = () => undefined;
/** Webpack's notes are of no use to operators; its errors are thrown. */
const SILENT = { log: quiet, trace: quiet, debug: quiet, info: quiet, warn: quiet, error: quiet };
