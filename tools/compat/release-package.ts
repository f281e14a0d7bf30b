import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { mustRun } from './must-run.ts';
import { cached } from './release-libraries.ts';
import { checkOutRelease, type Release } from './release-tree.ts';

const TARBALL = 'hoodcloud-rollout.tgz';
const BUILD = `
  process.env.HOODCLOUD_AGENT_ARCHES = process.arch;
  const complaint = await (await import('./tools/build/build-package.mjs')).buildPackage();
  if (complaint !== undefined) throw new Error(complaint);`;

/**
 * The npm package of a release, with the agent for this machine only. The release's own tools build it once per machine.
 * @returns the path of the tarball
 * @throws SetupError
 */
export async function releasePackage(release: Exclude<Release, '0.1.0'>): Promise<string> {
  const folder = await cached(`release-package-${release}`, async (target) => {
    const { root, dispose } = await checkOutRelease(release);
    try {
      // The release's `prepare` would first install its libraries again, over the links to the cached ones.
      await mustRun(process.execPath, ['--input-type=module', '--eval', BUILD], root);
      await mustRun('npm', ['pkg', 'delete', 'scripts.prepare'], root);
      const flags = ['--silent', '--pack-destination', target, `--cache=${join(root, 'npm-cache')}`];
      renameSync(join(target, (await mustRun('npm', ['pack', ...flags], root)).trim()), join(target, TARBALL));
    } finally {
      dispose();
    }
  });
  return join(folder, TARBALL);
}
