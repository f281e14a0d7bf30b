import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { ROOT } from '../bootstrap/paths.mjs';
import { isPackaging } from './is-packaging.mjs';

const install = { npm_command: 'install', npm_config_local_prefix: ROOT };
const global = { ...install, npm_config_global: 'true' };

it.each([
  ['npm ci', { ...install, npm_command: 'ci' }, false],
  ['npm install', install, false],
  ['npm pack', { ...install, npm_command: 'pack' }, true],
  ['npm install --global .', global, true],
  ['the npm install in the temporary clone of a git URL', { ...global, _PACOTE_NO_PREPARE_: 'git+file:///r' }, false],
  ['an install from git into another project', { ...install, npm_config_local_prefix: tmpdir() }, true],
])('%s', (_, env, builds) => {
  expect(isPackaging(env, ROOT)).toBe(builds);
});
