import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { writeAgentDownloads } from '../agent-package/agent-downloads.mjs';
import { cacheDir, ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { step } from '../bootstrap/step.mjs';
import { buildDashboard } from './build-dashboard.mjs';
import { fingerprint } from './fingerprint.mjs';
import { lazyLibraries } from './lazy-libraries.mjs';
import { NATIVE_NAME, temporalWorker } from './temporal-worker.mjs';

const SOURCE = join(ROOT, 'packages/controlplane/src');
const SDK = join(ROOT, 'node_modules/@temporalio');
/** What a build depends on. */
const SOURCES = [
  'packages/controlplane/src',
  'packages/controlplane/package.json',
  'packages/agent/src',
  'packages/contracts/src',
  'packages/domain/src',
  'package-lock.json',
  'tools/build',
];

/** Temporal's platform names for its native module. */
const NATIVE_TARGETS = { x64: 'x86_64-unknown-linux-gnu', arm64: 'aarch64-unknown-linux-gnu' };

/** Files that the bundle reads at run time → their source paths. */
const BESIDE = {
  migrations: join(SOURCE, 'db/migrations'),
  'go-template-worker.mjs': join(SOURCE, 'config-rendering/go-template-worker.mjs'),
  'go-template.wasm.gz': join(SOURCE, 'config-rendering/go-template.wasm.gz'),
  'mappings.wasm': join(ROOT, 'node_modules/source-map/lib/mappings.wasm'), // for workflow stack traces
  LICENSE: join(ROOT, 'LICENSE'),
};

const COMMON = {
  absWorkingDir: ROOT,
  bundle: true,
  platform: 'node',
  target: 'node26',
  minifySyntax: true,
  minifyWhitespace: true, // names are kept for stack traces and logs
  legalComments: 'none',
  external: ['pg-native'], // optional for pg
  plugins: [temporalWorker],
  logLevel: 'warning',
  logOverride: { 'require-resolve-not-external': 'silent' }, // from the SDK's debugger, which is never started
};

/**
 * Builds `dist/controlplane`: the control plane and its dashboard in one directory that needs only Node.
 * @param {'x64' | 'arm64'} arch the target architecture
 * @returns {Promise<string | undefined>} what went wrong
 */
export async function buildControlPlane(arch = process.arch) {
  const complaint = await buildDashboard();
  if (complaint !== undefined) return complaint;
  const target = join(ROOT, 'dist/controlplane');
  const unfinished = `${target}.${process.pid}`;
  cpSync(await controlPlaneProgram(arch), unfinished, { recursive: true });
  cpSync(join(ROOT, 'dist/dashboard'), join(unfinished, 'dashboard'), { recursive: true });
  await writeAgentDownloads(join(unfinished, 'agents'));
  // The agent for a namespace runs from the same image.
  const agent = ['tools/build/bundle-program.mjs', 'kubernetes-agent', join(unfinished, 'kubernetes-agent.mjs')];
  const { code, output } = await runCollected(process.execPath, agent);
  if (code !== 0) return output;
  rmSync(target, { recursive: true, force: true });
  renameSync(unfinished, target);
  return undefined;
}

/**
 * Builds the control plane without the dashboard, cached by the hash of its sources: the bundle, Temporal's native
 * module and worker thread, the workflow bundle, the migrations and the template engine. No `node_modules`.
 * @param {'x64' | 'arm64'} arch
 * @returns {Promise<string>} path of the directory; its entry point is `hoodcloud.mjs`
 */
export async function controlPlaneProgram(arch = process.arch) {
  const target = join(cacheDir(), `controlplane-${arch}-${fingerprint(SOURCES).slice(0, 16)}`);
  if (!existsSync(target)) {
    await step(`Building the control plane for linux ${arch}`, '5-20 s', () => assemble(target, arch));
  }
  return target;
}

/** The build gets its final name only when it is complete. */
async function assemble(target, arch) {
  const unfinished = `${target}.${process.pid}`;
  mkdirSync(unfinished, { recursive: true });
  try {
    const native = join(SDK, 'core-bridge/releases', NATIVE_TARGETS[arch], 'index.node');
    await writeControlPlane(unfinished, { entries: [join(SOURCE, 'bin/hoodcloud.ts')], native });
    mkdirSync(dirname(target), { recursive: true });
    if (!existsSync(target)) renameSync(unfinished, target); // another process may have been faster
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
}

/**
 * Writes the bundle, and the files that it reads at run time, into an existing directory.
 * @param {string} folder
 * @param {{ entries: string[], native: string }} parts the entry points, and Temporal's native module for the target
 * @returns {Promise<void>}
 */
export async function writeControlPlane(folder, { entries, native }) {
  await Promise.all([bundlePrograms(folder, entries), bundleWorkflows(join(folder, 'workflow-bundle.cjs'))]);
  for (const [name, from] of Object.entries(BESIDE)) cpSync(from, join(folder, name), { recursive: true });
  cpSync(native, join(folder, NATIVE_NAME));
  writeFileSync(join(folder, 'package.json'), manifest());
}

/**
 * @param {string} folder
 * @param {string[]} entryPoints
 * @returns {Promise<void>}
 */
export async function bundlePrograms(folder, entryPoints) {
  await build({
    ...COMMON,
    entryPoints,
    entryNames: '[name]',
    // Split, so that each role loads only the code that it needs.
    splitting: true,
    plugins: [...COMMON.plugins, lazyLibraries],
    outdir: folder,
    outExtension: { '.js': '.mjs' },
    format: 'esm',
    // Bundled CommonJS libraries need `require`. The alias avoids a clash with their own imports.
    banner: {
      js: "import { createRequire as hoodcloudRequire } from 'node:module'; const require = hoodcloudRequire(import.meta.url);",
    },
  });
  // The SDK starts this thread by a path relative to itself, which is now the bundle's directory.
  await build({
    ...COMMON,
    entryPoints: [join(SDK, 'worker/lib/workflow/workflow-worker-thread.js')],
    outfile: join(folder, 'workflow-worker-thread.js'),
    format: 'cjs',
  });
}

async function bundleWorkflows(file) {
  const program = ['--import', 'tsx', 'tools/build/workflow-bundle.ts', file];
  const { code, output } = await runCollected(process.execPath, program);
  if (code === 0) return;
  throw new SetupError(
    `workflow code could not be bundled:\n${output.trimEnd()}`,
    'fix the errors above, then run this again.',
  );
}

/** Without `type`: the thread of the SDK is CommonJS. */
function manifest() {
  const { version, license, engines } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  return `${JSON.stringify({ name: 'hoodcloud-controlplane', version, license, private: true, engines }, null, 2)}\n`;
}
