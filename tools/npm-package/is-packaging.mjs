import { realpathSync } from 'node:fs';

/**
 * Whether npm runs `prepare` to pack or install this package, rather than to install the dependencies of a clone.
 * @param {NodeJS.ProcessEnv} env what npm passes to its scripts
 * @param {string} root the package's directory
 * @returns {boolean}
 */
export function isPackaging(env, root) {
  // An install from git runs the script twice; this first run is in the clone's own `npm install`.
  if (env._PACOTE_NO_PREPARE_) return false;
  if (['pack', 'publish', 'link'].includes(env.npm_command ?? '') || env.npm_config_global === 'true') return true;
  return env.npm_config_local_prefix !== undefined && realpathSync(env.npm_config_local_prefix) !== root;
}
