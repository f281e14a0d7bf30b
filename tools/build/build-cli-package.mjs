import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { transform } from 'esbuild';
import { ROOT } from '../bootstrap/paths.mjs';
import { runCollected } from '../bootstrap/run-command.mjs';

/**
 * Writes an npm tarball with only `hoodctl`. It has no native code and no dependencies, so it suits every platform.
 * @param {string} bundle the built hoodctl.mjs
 * @param {string} file
 * @returns {Promise<void>}
 */
export async function writeCliPackage(bundle, file) {
  const { version, license, engines } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const description = 'The command line of hoodcloud rollout.';
  const manifest = {
    name: 'hoodctl',
    version,
    description,
    license,
    engines,
    files: ['hoodctl.mjs'],
    bin: { hoodctl: 'hoodctl.mjs' },
  };
  const { code } = await transform(readFileSync(bundle, 'utf8'), { minifyWhitespace: true, lineLimit: 200 });
  const cwd = mkdtempSync(join(tmpdir(), 'hoodctl-package-'));
  try {
    writeFileSync(join(cwd, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    writeFileSync(join(cwd, 'hoodctl.mjs'), code, { mode: 0o755 });
    copyFileSync(join(ROOT, 'LICENSE'), join(cwd, 'LICENSE'));
    // These flags override what a surrounding `npm pack` passes on in the environment.
    const args = ['pack', '--pack-destination', cwd, '--dry-run=false', '--cache', join(cwd, 'cache')];
    const packed = await runCollected('npm', args, { cwd });
    if (packed.code !== 0) throw new Error(`hoodctl could not be packed:\n${packed.output}`);
    copyFileSync(join(cwd, `hoodctl-${version}.tgz`), file);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
