import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { addressOf } from '../../testing/validator-rpc-server.ts';
import { isLocalKey } from './local-key.ts';

const ADDRESS = addressOf('validator');
const SIGNER = 'tcp://127.0.0.1:1234';
let home: string;

const write = (name: string, text: string) => writeFile(join(home, 'config', name), text);

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'local-key-'));
  await mkdir(join(home, 'config'));
  await write('config.toml', 'priv_validator_laddr = ""\n');
  await write('priv_validator_key.json', JSON.stringify({ address: ADDRESS }));
  await write('other.json', JSON.stringify({ address: addressOf('other') }));
});
afterEach(() => rm(home, { recursive: true }));

/** Starts a process with these arguments below a wrapper. @returns the wrapper's pid */
async function wrapped(args: string, env = {}): Promise<number | null> {
  const child = spawn('/bin/sh', ['-c', `/bin/sh -c 'echo; read line' node ${args}; :`], { cwd: home, env });
  onTestFinished(() => void child.stdin.end());
  await once(child.stdout, 'data');
  return child.pid ?? null;
}

it.each([
  ['', true],
  [`# priv_validator_laddr = "${SIGNER}"\n[rpc]\nladdr = "${SIGNER}"`, true],
  [`moniker = "a"\r\n  priv_validator_laddr='${SIGNER}' # tmkms\r\n`, false],
  [`[priv-validator]\nladdr = "${SIGNER}"`, false],
  ['priv_validator_key_file = "config/other.json"', false],
  ['priv_validator_key_file = "config/missing.json"', null],
])('with the config %j, whether the key is local is %s', async (config, expected) => {
  await write('config.toml', config);
  expect(await isLocalKey(ADDRESS, null, home)).toBe(expected);
});

it('finds the home above data_dir, on the command line and in the environment', async () => {
  expect(await isLocalKey(ADDRESS, null, join(home, 'data'))).toBe(true);
  expect(await isLocalKey(ADDRESS, await wrapped(`--home ${home}`))).toBe(true);
  expect(await isLocalKey(ADDRESS, await wrapped('--home=.'))).toBe(true);
  expect(await isLocalKey(ADDRESS, await wrapped('', { CMTHOME: home }))).toBe(true);
  expect(await isLocalKey(ADDRESS, await wrapped(''))).toBeNull();
});

it('sees a remote signer that only a flag or a variable names', async () => {
  expect(await isLocalKey(ADDRESS, await wrapped(`--priv_validator_laddr ${SIGNER}`), home)).toBe(false);
  expect(await isLocalKey(ADDRESS, await wrapped('', { GAIAD_PRIV_VALIDATOR_LADDR: SIGNER }), home)).toBe(false);
});

it('takes a key for local if its file was replaced after the start', async () => {
  const pid = await wrapped('');
  await write('priv_validator_key.json', JSON.stringify({ address: addressOf('other') }));
  expect(await isLocalKey(ADDRESS, pid, home)).toBe(true);
});

it('does not open a key file that is a pipe', async () => {
  execFileSync('mkfifo', [join(home, 'pipe')]);
  await write('config.toml', 'priv_validator_key_file = "pipe"');
  expect(await isLocalKey(ADDRESS, null, home)).toBeNull();
});
