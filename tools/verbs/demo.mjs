import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { ROOT, reachableByAll, sharedCacheDir } from '../bootstrap/paths.mjs';
import { runTypeScript } from '../bootstrap/run-typescript.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { giveGoHeadStart } from '../demo/chain/head-start.mjs';
import { storedTemporalData } from '../temporal/stored-data.mjs';

/** `demo [--exit] [--report FILE] [--reset]`: runs rollouts on a live local chain. */
export async function run(args) {
  process.env.HOODCLOUD_DEMO_FOLDER ??= demoFolder();
  const stopGo = args.includes('--stand-in') ? undefined : giveGoHeadStart();
  await setUp({
    stores: true,
    data: await storedTemporalData(join(process.env.HOODCLOUD_DEMO_FOLDER, 'control-plane')),
  });
  stopGo?.();
  return runTypeScript('tools/demo/demo.ts', args);
}

/** `.demo` in the work tree, unless we are root and the Postgres user cannot reach it. */
function demoFolder() {
  if (process.getuid?.() !== 0 || reachableByAll(ROOT)) return join(ROOT, '.demo');
  return join(sharedCacheDir(), `demo-${createHash('sha256').update(ROOT).digest('hex').slice(0, 12)}`);
}
