import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadedKeyFile } from '../../lifecycle/state-file.ts';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { addressOf, ValidatorRpcServer } from '../../testing/validator-rpc-server.ts';
import { KeyFileWatch } from './key-file-watch.ts';

const [OWN, COPIED] = [addressOf('validator'), addressOf('copied')];
const [BEFORE_THE_FILE, AFTER_THE_FILE] = [-60_000, 60_000];

async function standby({ hasDataDir = true, answers = true } = {}) {
  const home = await mkdtemp(join(tmpdir(), 'key-file-'));
  const server = await new ValidatorRpcServer().listen();
  onTestFinished(() => Promise.all([answers && server.close(), rm(home, { recursive: true })]));
  await mkdir(join(home, 'config'));
  const configure = (text) => writeFile(join(home, 'config/config.toml'), text);
  const putKey = (address, name = 'priv_validator_key.json') =>
    writeFile(join(home, 'config', name), JSON.stringify({ address }));
  await configure('');
  await putKey(OWN);
  const probes = new ComponentProbes({ endpoints: { rpc: { url: server.url } } });
  if (!answers) await server.close();
  // A new one each time, as after a restart of the agent.
  const watch = () => new KeyFileWatch({ probes, dataDir: hasDataDir ? home : undefined }, loadedKeyFile(home, 'node'));
  const seeProcess = (mainPidStartedAt, offsetMs, mainPid = process.pid) =>
    watch().follow({ state: 'running', mainPid, mainPidStartedAt, startedAtMs: Date.now() + offsetMs });
  return { home, configure, putKey, watch, seeProcess };
}

it('reports a copied key until a process has started with it', async () => {
  const { putKey, watch, seeProcess } = await standby();
  await seeProcess(1, AFTER_THE_FILE);
  expect(await watch().newKey()).toBeNull();
  await putKey(COPIED);
  await seeProcess(1, AFTER_THE_FILE);
  expect([await watch().newKey(), await watch().newKey(true)]).toEqual([COPIED, COPIED]);
  await seeProcess(2, AFTER_THE_FILE);
  expect(await watch().newKey()).toBeNull();
});

it.each([
  [COPIED, COPIED],
  [OWN, null],
])('asks a node whose key file is newer than its process (%#)', async (inFile, expected) => {
  const { putKey, watch, seeProcess } = await standby();
  await putKey(inFile);
  await seeProcess(1, BEFORE_THE_FILE);
  expect(await watch().newKey()).toBe(expected);
});

it('knows the next key of a node whose script wrote the file, and that crashed before it answered', async () => {
  const { putKey, watch, seeProcess } = await standby({ answers: false });
  await seeProcess(1, BEFORE_THE_FILE);
  await putKey(COPIED);
  expect([await watch().nextKey(), await watch().newKey()]).toEqual([COPIED, null]);
});

it('tells a config that names another key file from a replaced file', async () => {
  const { configure, putKey, watch, seeProcess } = await standby();
  await seeProcess(1, AFTER_THE_FILE);
  await putKey(COPIED, 'other.json');
  await configure('priv_validator_key_file = "config/other.json"');
  expect([await watch().newKey(), await watch().newKey(true)]).toEqual([COPIED, null]);
});

it('ignores the key file of a node with a remote signer', async () => {
  const { configure, putKey, watch, seeProcess } = await standby();
  await configure('priv_validator_laddr = "tcp://127.0.0.1:1234"');
  await seeProcess(1, AFTER_THE_FILE);
  await putKey(COPIED);
  expect(await watch().newKey()).toBeNull();
});

it('reports a switch from a remote signer to a key file, unless an undo has restored that config', async () => {
  const { configure, watch, seeProcess } = await standby();
  await configure('priv_validator_laddr = "tcp://127.0.0.1:1234"');
  await seeProcess(1, AFTER_THE_FILE);
  await configure('');
  await seeProcess(1, AFTER_THE_FILE);
  expect([await watch().newKey(), await watch().newKey(true)]).toEqual([OWN, null]);
});

async function runWith(args, env = {}) {
  const child = spawn('/bin/sh', ['-c', 'echo; read line', 'node', ...args], { env });
  onTestFinished(() => child.kill());
  await once(child.stdout, 'data'); // at `spawn`, the kernel may not show its arguments yet
  return { pid: child.pid, end: () => child.kill() && once(child, 'exit') };
}

it.each([
  ['a flag', true, () => runWith(['--priv_validator_key_file', 'config/other.json'])],
  ['a variable', true, (home) => runWith([], { GAIAD_PRIV_VALIDATOR_KEY_FILE: `${home}/config/other.json` })],
  ['flags alone', false, (home) => runWith(['--home', home, '--priv_validator_key_file=config/other.json'])],
])('follows a key file that is named by %s, also after the process has ended', async (_, hasDataDir, run) => {
  const { home, putKey, watch, seeProcess } = await standby({ hasDataDir });
  await putKey(OWN, 'other.json');
  await putKey(addressOf('unused'));
  const node = await run(home);
  await seeProcess(1, AFTER_THE_FILE, node.pid);
  expect(await watch().newKey()).toBeNull();
  await putKey(COPIED, 'other.json');
  expect(await watch().newKey()).toBe(COPIED);
  await node.end();
  expect(await watch().newKey(true)).toBe(COPIED);
});

it('ignores the key file of a stopped node whose remote signer was named by a flag', async () => {
  const { putKey, watch, seeProcess } = await standby();
  const node = await runWith(['--priv_validator_laddr', 'tcp://127.0.0.1:1234']);
  await seeProcess(1, AFTER_THE_FILE, node.pid);
  await node.end();
  await putKey(COPIED);
  expect([await watch().nextKey(), await watch().newKey()]).toEqual([null, null]);
});
