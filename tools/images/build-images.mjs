import { copyFileSync, cpSync, linkSync, mkdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ensureLockedPackages } from '../bootstrap/locked-packages.mjs';
import { ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';
import { SetupError } from '../bootstrap/setup-error.mjs';
import { buildControlPlane } from '../build/build-controlplane.mjs';
import { ensureTemporal } from '../temporal/ensure.mjs';
import { baseLayer } from './base-layers.mjs';

const SOURCE = join(ROOT, 'deploy/images');
const CONTEXTS = join(ROOT, 'dist/images');

export const IMAGES = { controlplane: 'hoodcloud-controlplane:0.4.0', 'stand-ins': 'hoodcloud-stand-ins:0.4.0' };

/**
 * Builds images on DOCKER_HOST without a registry: the base layers come from Debian packages, and Node from npm.
 * @param {('controlplane' | 'stand-ins')[]} names
 * @param {NodeJS.ProcessEnv} env
 */
export async function buildImages(names, env = process.env) {
  if (names.includes('controlplane')) await buildOne('controlplane', await controlPlaneFiles(), env);
  if (names.includes('stand-ins')) await buildOne('stand-ins', await standInFiles(), env);
}

/** The files of the build context, by name. */
export async function controlPlaneFiles() {
  const complaint = await buildControlPlane();
  if (complaint !== undefined) throw new SetupError(complaint, 'fix the errors above.');
  return {
    Dockerfile: join(SOURCE, 'Dockerfile.debian'),
    'rootfs.tar': await baseLayer('controlplane'),
    node: await imageNode(),
    controlplane: join(ROOT, 'dist/controlplane'),
    'ready.mjs': join(SOURCE, 'ready.mjs'),
  };
}

/** @returns {Promise<string>} the path of the Node that the control plane's image holds */
export async function imageNode() {
  const modules = await ensureLockedPackages('tools/images', process.arch, 'Node for the image');
  return join(modules, `node-linux-${process.arch}/bin/node`);
}

async function standInFiles() {
  const temporal = await ensureTemporal();
  if (temporal.kind !== 'program' || basename(temporal.path) !== 'temporal-dev-server') {
    throw new SetupError(
      'The Temporal image needs the server built from tools/temporal-dev-server.',
      'install Go 1.27 or newer, and unset TEMPORAL_ADDRESS.',
    );
  }
  return {
    Dockerfile: join(SOURCE, 'stand-ins/Dockerfile'),
    'rootfs.tar': await baseLayer('stand-ins'),
    'temporal-dev-server': temporal.path,
    'postgres.sh': join(SOURCE, 'stand-ins/postgres.sh'),
    'temporal.sh': join(SOURCE, 'stand-ins/temporal.sh'),
  };
}

async function buildOne(name, files, env) {
  const context = join(CONTEXTS, name);
  rmSync(context, { recursive: true, force: true });
  mkdirSync(context, { recursive: true });
  try {
    for (const [as, from] of Object.entries(files)) place(from, join(context, as));
    const { code, output } = await runCollected('docker', ['build', '-q', '-t', IMAGES[name], context], { env });
    if (code !== 0)
      throw new SetupError(
        `docker build of ${name} failed:\n${output.trimEnd()}`,
        'check that Docker is running: docker version',
      );
  } finally {
    rmSync(context, { recursive: true, force: true });
  }
}

/** Large files are linked where that is possible. */
function place(from, to) {
  try {
    linkSync(from, to);
  } catch (error) {
    if (error.code === 'EPERM') return void cpSync(from, to, { recursive: true }); // a directory
    if (error.code !== 'EXDEV') throw error;
    copyFileSync(from, to);
  }
}
