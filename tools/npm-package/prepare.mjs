// npm's `prepare` script. npm runs it to pack the package and to install it from git, where it must build, but also
// after `npm ci` and `npm install` in a clone, where it must not. It has no dependencies, because it installs them.
import { lstatSync, mkdirSync, readFileSync, realpathSync, unlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';
import { isPackaging } from './is-packaging.mjs';

/** Options of the running npm that would reach our own `npm ci` through the environment. */
const INHERITED = /^npm_config_(global|location|dry_run|omit|production|json|allow_scripts)$/;

if (isPackaging(process.env, ROOT)) {
  undoLinkToTemporaryClone();
  for (const name of Object.keys(process.env)) if (INHERITED.test(name)) delete process.env[name];
  process.env.npm_config_include = 'dev';
  process.argv = [...process.argv.slice(0, 2), 'build', 'package'];
  console.log = console.error; // scripts read the tarball's name from the output of `npm pack`
  await import('../bootstrap.mjs');
}

/**
 * To install from git, npm runs `npm install` in a temporary clone, and passes `--global` on to it by mistake. That
 * replaces the package's new directory with a link to the clone. npm would unpack through the link, and then delete the
 * clone. It may also discard dependencies that were already unpacked, which is why the package has none.
 */
function undoLinkToTemporaryClone() {
  const prefix = process.env.npm_config_global_prefix;
  if (!prefix || !basename(ROOT).startsWith('git-clone')) return;
  const { name } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const installed = join(prefix, 'lib/node_modules', name);
  if (!lstatSync(installed, { throwIfNoEntry: false })?.isSymbolicLink() || realpathSync(installed) !== ROOT) return;
  unlinkSync(installed);
  mkdirSync(installed);
}
