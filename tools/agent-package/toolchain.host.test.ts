import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { ensureToolchain } from './toolchain.mjs';

it.runIf(process.platform === 'linux')('the agent needs no library that the agent of 0.1.0 did not need', async () => {
  const { node } = await ensureToolchain(process.arch);
  const needed = [...execFileSync('ldd', [node], { encoding: 'utf8' }).matchAll(/^\s*lib(\S+?)\.so/gm)];
  expect(needed.map(([, name]) => name).sort()).toEqual(['c', 'dl', 'gcc_s', 'm', 'pthread', 'stdc++']);
});
