import { chmodSync, cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { servedArchitectures, writeAgentDownloads } from '../agent-package/agent-downloads.mjs';
import { ROOT } from '../bootstrap/paths.mjs';
import { installedPostgres } from '../bootstrap/postgres-binaries.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { step } from '../bootstrap/step.mjs';
import { writeCliPackage } from './build-cli-package.mjs';
import { writeControlPlane } from './build-controlplane.mjs';
import { buildDashboard } from './build-dashboard.mjs';
import { fingerprint } from './fingerprint.mjs';

/** Two levels below the root, so that bundled tools find the root as they do in a clone. */
const TARGET = join(ROOT, 'dist/package');
const RECORD = '.built-from';
const SOURCES = ['packages', 'tools', 'deploy', 'package-lock.json'];

/** Entry points that share the control plane's chunks. */
const ENTRIES = ['tools/npm-package/hoodcloud.ts'];
/** Single-file bundles → their names for bundle-program.mjs. */
const PROGRAMS = { 'hoodctl.mjs': 'cli', 'hoodcloud-agent.mjs': 'agent', 'demo.mjs': 'demo' };

/**
 * Builds `dist/package`, which is all the code of the npm package. It needs only Node, on this machine's platform.
 * @returns {Promise<string | undefined>} what went wrong
 */
export async function buildPackage() {
  const sources = `${fingerprint(SOURCES)} ${servedArchitectures().join(' ')}`;
  const isCurrent = () => existsSync(join(TARGET, RECORD)) && readFileSync(join(TARGET, RECORD), 'utf8') === sources;
  if (isCurrent()) return undefined;
  const folder = `${TARGET}.${process.pid}`;
  mkdirSync(folder, { recursive: true });
  try {
    const complaint = await step('Building the package', '1-2 min', () => assemble(folder));
    if (complaint !== undefined || isCurrent()) return complaint; // another process may have been faster
    writeFileSync(join(folder, RECORD), sources);
    rmSync(TARGET, { recursive: true, force: true });
    renameSync(folder, TARGET);
    return undefined;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function assemble(folder) {
  const native = createRequire(import.meta.url)('@temporalio/core-bridge/common').getPrebuiltPath();
  const complaints = await Promise.all([
    writeControlPlane(folder, { entries: ENTRIES, native }),
    buildDashboard(),
    ...Object.entries(PROGRAMS).map(([file, name]) => bundle(name, join(folder, file))),
  ]);
  const complaint = complaints.find((it) => it !== undefined);
  if (complaint !== undefined) return complaint;
  cpSync(join(ROOT, 'dist/dashboard'), join(folder, 'dashboard'), { recursive: true });
  cpSync(join(ROOT, 'tools/demo/stand-in/stand-in-node.mjs'), join(folder, 'stand-in-node.mjs'));
  await writeCliPackage(join(folder, 'hoodctl.mjs'), join(folder, 'hoodctl.tgz'));
  copyPostgres(join(folder, 'postgres'));
  await writeAgentDownloads(join(folder, 'agents'));
  for (const name of ['hoodcloud', 'hoodctl', 'hoodcloud-agent']) chmodSync(join(folder, `${name}.mjs`), 0o755);
  return undefined;
}

async function bundle(name, file) {
  const { code, output } = await runCollected(process.execPath, ['tools/build/bundle-program.mjs', name, file]);
  return code === 0 ? undefined : output;
}

/** A tarball holds no symbolic links, so each library is stored under the name that the loader looks for. */
function copyPostgres(target) {
  const from = installedPostgres();
  const links = JSON.parse(readFileSync(join(from, 'native/pg-symlinks.json'), 'utf8'));
  const leftOut = new Set(links.map(({ target: link }) => join(from, link)));
  if (process.platform === 'linux') for (const { source } of links) leftOut.add(join(from, source));
  const filter = (path) => !leftOut.has(path) && !/(\.a|pg-symlinks\.json)$/.test(path);
  for (const name of ['native', 'package.json', 'LICENSE.md']) {
    cpSync(join(from, name), join(target, name), { recursive: true, filter });
  }
  for (const link of links)
    if (!link.target.endsWith('.so')) cpSync(join(from, link.source), join(target, link.target));
}
