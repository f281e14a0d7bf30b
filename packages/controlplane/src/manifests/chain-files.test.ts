import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ChainFiles } from './chain-files.ts';

let directory: string;
const chains = () => new ChainFiles(() => directory);
const write = (name: string, content: Buffer) => writeFile(join(directory, 'coin', name), content);
const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le');

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'hoodcloud-chain-files-'));
  await mkdir(join(directory, 'coin/templates'), { recursive: true });
});
afterEach(() => rm(directory, { recursive: true }));

it.each([
  ['Latin-1', Buffer.from('moniker = "Zürich"', 'latin1')],
  ['UTF-16', utf16('moniker = "Zürich"')],
])('refuses a template in %s instead of mangling it', async (_, content) => {
  await write('templates/a.tmpl', content);
  await expect(chains().template('coin', 'a.tmpl')).rejects.toThrow('coin/templates/a.tmpl: is not UTF-8');
});

it('reads a profile and a runtime file in UTF-16', async () => {
  const health = { healthy_expression: 'true', synced_expression: 'true' };
  const profile = { chain_profile_id: 'coin', node_types: ['full'], binaries: [{ name: 'coind' }], health };
  await write('profile.yaml', utf16(JSON.stringify(profile)));
  await write('runtime.yaml', utf16('runtime: { type: systemd }\r\n'));
  expect((await chains().profile('coin')).profile).toMatchObject(profile);
  expect((await chains().runtime('coin'))?.runtime?.type).toBe('systemd');
});
