import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rename, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir, uptime } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { returningKey } from '../../lifecycle/key-check.ts';
import { loadedKeyFile, stateFile } from '../../lifecycle/state-file.ts';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { definitionInUnitFiles } from '../../runtime/systemd/unit-definition.ts';
import { KeyFileWatch } from '../cometbft/key-file-watch.ts';
import { RivalKeys } from '../cometbft/rival-keys.ts';
import { SigningStateCopy } from '../cometbft/signing-state-copy.ts';
import { ComponentKeys } from './component-keys.ts';

const [A, B] = ['a', 'b'].map((digit) => digit.repeat(16));
const keystore = (id) => JSON.stringify({ crypto: { checksum: {} }, pubkey: id?.repeat(6), version: 4 });
const definition = (enabled) =>
  `---\n- enabled: ${enabled}\n  voting_public_key: 0x${B.repeat(6)}\n  type: local_keystore\n`;
const keyPair = (publicKey) => JSON.stringify([...Buffer.alloc(32, 7), ...Buffer.from(publicKey, 'hex')]);
/** The address of Solana's vote program, in both spellings. */
const VOTE = ['0761481d357474bb7c4d7624ebd3bdb3d8355e73d11043fc0da3538000000000', `Vote${'1'.repeat(39)}`];

/** A process that was started 20 s ago, after `files` were written. `@` stands for its directory. */
async function running(command, files = {}, { needsReload = false } = {}) {
  const root = await mkdtemp(join(tmpdir(), 'keys-'));
  const at = (text) => text.replaceAll('@', root);
  const put = async (name, text) => {
    await mkdir(dirname(join(root, name)), { recursive: true });
    await writeFile(join(root, name), at(text));
    await utimes(join(root, name), new Date(), new Date());
  };
  for (const [name, text] of Object.entries({ unit: `ExecStart=/bin/node ${command}`, ...files }))
    await put(name, text);
  const child = spawn('/bin/sh', ['-c', 'echo; read line', ...at(command).split(' ')], { env: {}, argv0: '/bin/node' });
  await once(child.stdout, 'data');
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 3_600_000 });
  onTestFinished(() => {
    vi.useRealTimers();
    child.kill();
    return rm(root, { recursive: true });
  });
  const dataDir = at('@/data');
  const service = {
    name: 'vc.service',
    program: 'gaiad',
    dataDir,
    isValidatorClient: false,
    definition: () => definitionInUnitFiles([at('@/unit'), at('@/drop-in')], needsReload, at('@/launcher')),
    record: stateFile(at('@/record.json')),
  };
  const node = { probes: new ComponentProbes({}), dataDir };
  // A new one each time, as after a restart of the agent.
  const watch = () =>
    new ComponentKeys(
      new KeyFileWatch(node, loadedKeyFile(root, 'n')),
      new RivalKeys(node, stateFile(at('@/r'))),
      new SigningStateCopy(() => undefined, stateFile(at('@/s'))),
      [service],
    );
  const status = { state: 'running', wantedRunning: true, mainPid: child.pid, mainPidStartedAt: (uptime() - 20) * 100 };
  const look = async (ids) => {
    await watch().follow(status, ids && { all: ids, local: ids, isEmpty: ids.length === 0 });
    return (await watch().newKey())?.replace(`${root}/`, '') ?? null;
  };
  return { at, put, watch, look, status };
}

it.each([
  ['Lighthouse', 'vc', 'data/mainnet/validators/0xb/voting-keystore.json', keystore(B), {}],
  ['a disabled key', 'vc', 'data/validators/validator_definitions.yml', definition(true), definition(false)],
  ['Nimbus', 'nimbus_beacon_node --data-dir=@/n', 'n/validators/0xb/keystore.json', keystore(B), {}],
  ['Teku', 'teku --config-file @/t.yaml', 'k/b.json', keystore(B), { 't.yaml': 'validator-keys: "@/k:@/p"' }],
  ['Lodestar', 'validator --importKeystores @/k', 'k/b.json', keystore(B), {}],
  ['Prysm', 'validator --wallet-dir @/w', 'w/direct/accounts/all-accounts.keystore.json', keystore(), {}],
  ['Agave', 'agave-validator --identity @/id.json', 'id.json', keyPair(VOTE[0]), keyPair(A.repeat(4))],
  ['NEAR', 'neard run', 'validator_key.json', '{"public_key":"b"}', {}],
])(
  'notices a key that arrives after the start, also before the first look: %s',
  async (_, command, path, text, old) => {
    for (const hasLooked of [true, false]) {
      vi.useRealTimers();
      const { put, look, watch } = await running(command, typeof old === 'string' ? { [path]: old } : old);
      if (hasLooked) expect(await look()).toBeNull();
      await put(path, text);
      expect(await look()).toBe(path);
      expect(await watch().newKey(true)).not.toBeNull();
    }
  },
);

it('ignores a backup until it is moved into place', async () => {
  const { at, look } = await running('vc', { 'data/validator_keys/b.json': keystore(B) });
  expect(await look([])).toBeNull();
  await rename(at('@/data/validator_keys'), at('@/data/validators'));
  expect(await look([])).toBe('data/validators/b.json');
});

it('accepts a key that the client has loaded, and not one that it has given up', async () => {
  const { put, look, watch } = await running('vc', { 'data/validators/a.json': keystore(A) });
  await put('data/validators/b.json', keystore(B));
  expect([await look([A]), await watch().nextKeys()]).toEqual(['data/validators/b.json', [A, B]]);
  expect(await look([A, B])).toBeNull();
  expect([await look([B]), await watch().newKey(true)]).toEqual(['data/validators/a.json', null]);
});

describe('a client that has had two keys', () => {
  async function client(files = { 'data/validators/a.json': keystore(A), 'data/validators/b.json': keystore(B) }) {
    const node = await running('vc', files);
    await node.look([A, B]);
    const restart = (ids) => {
      node.status.mainPidStartedAt += 1;
      return node.look(ids);
    };
    const upgrade = async (ids) => {
      await node.watch().expectKeys();
      await restart(ids);
    };
    return { ...node, restart, upgrade, returning: () => returningKey({ parts: { keys: node.watch() } }) };
  }

  it.each([[[A]], [[]]])(
    'needs a confirmation after a release that loads only %j, until they are back',
    async (ids) => {
      const { upgrade, restart, returning, watch } = await client();
      await upgrade(ids);
      expect([await returning(), await watch().nextKeys()]).toEqual([ids.length ? B : A, [A, B]]);
      await restart(ids);
      await upgrade();
      expect([await returning(), await watch().nextKeys()]).toEqual([ids.length ? B : A, [A, B]]);
      await upgrade([A, B]);
      expect(await returning()).toBeUndefined();
    },
  );

  it('needs one for keys in a sealed wallet', async () => {
    const { upgrade, returning } = await client({ 'data/wallet/all-accounts.keystore.json': keystore() });
    await upgrade([]);
    expect(await returning()).toBe(A);
  });

  it('needs one although the old process answered once more after its stop', async () => {
    const { watch, look, restart, returning } = await client();
    await watch().expectKeys();
    await look([A, B]);
    await restart([A]);
    expect(await returning()).toBe(B);
  });

  it('needs none for a key whose keystore was removed since', async () => {
    const { upgrade, returning, at } = await client();
    await upgrade([]);
    await rm(at('@/data/validators/a.json'));
    expect(await returning()).toBe(B);
    await rm(at('@/data/validators/b.json'));
    expect(await returning()).toBeUndefined();
  });

  it('needs none after a release that has not answered, or for a key that its operator has disabled', async () => {
    const { upgrade, restart, look, returning } = await client();
    await upgrade();
    expect(await returning()).toBeUndefined();
    await look([A, B]);
    await restart([A]);
    await upgrade([A]);
    expect(await returning()).toBeUndefined();
  });

  it('is still watched for a third key in the start that brings one back', async () => {
    const { upgrade, put, watch, status } = await client();
    await upgrade([A]);
    const check = watch().startCheck([B]);
    expect(await check(status)).toBe('own');
    await put('data/validators/c.json', keystore('c'.repeat(16)));
    expect(await check(status)).toMatchObject({ pid: status.mainPid });
    expect(watch().startCheck([A, B], true)).toBeNull();
  });
});

it.each([
  ['a standby that ignores it', [], [], {}, B],
  ['a standby that loads it', [], [B], {}, undefined],
  ['a standby that had it already, disabled', [], [], { 'data/validators/b.json': keystore(B) }, undefined],
  ['a client that signs with another, which must not be held down', [A], [A], {}, undefined],
])('knows whether a later release may load a key that was given to %s', async (_, before, after, files, returning) => {
  const { put, look, watch, status } = await running('vc', files);
  await look(before);
  await put('data/validators/b.json', keystore(B));
  vi.setSystemTime(Date.now() + 3_600_000);
  // It may be started several times before it answers, and again afterwards.
  for (const ids of [undefined, after, after]) {
    status.mainPidStartedAt += 1;
    await look(ids);
  }
  expect(await returningKey({ parts: { keys: watch() } })).toBe(returning);
});

it('accepts an identity that Agave was switched to while it ran', async () => {
  const { put, look } = await running('agave-validator --identity @/id.json');
  await put('id.json', keyPair(VOTE[0]));
  expect([await look(), await look([VOTE[1]])]).toEqual(['id.json', null]);
});

it('sees a key that is fetched during the start, and not one that is only moved', async () => {
  const { put, look, watch, status } = await running('vc', { 'data/validators/a.json': keystore(A) });
  await look();
  const check = watch().startCheck();
  await put('data/keystores/a.json', keystore(A));
  expect(await check(status)).toBe('own');
  await put('data/keystores/b.json', keystore(B));
  expect(await check(status)).toMatchObject({ pid: status.mainPid });
});

it('can forget a process that was ended for its key, so that the key stays new', async () => {
  const { put, look, watch } = await running('vc');
  await look();
  const forget = watch().snapshot();
  await put('data/validators/b.json', keystore(B));
  expect(await look([B])).toBeNull();
  await forget();
  expect(await watch().newKey()).toContain('b.json');
});

it('has no verdict on a start while only its entrypoint runs, which may yet fetch keys', async () => {
  const { watch, status: entrypoint } = await running('vc');
  const child = spawn(process.execPath, ['-e', 'console.log(); process.stdin.resume()', 'vc']);
  onTestFinished(() => child.kill());
  await once(child.stdout, 'data');
  const client = { ...entrypoint, mainPid: child.pid };
  await watch().follow(client);
  const check = watch().startCheck();
  expect([await check(entrypoint), await check(client)]).toEqual(['unknown', 'own']);
});

it('ignores keystores in the directory of a program that loads none', async () => {
  const { put, look } = await running('bn --datadir @/validator');
  await put('data/validators/b.json', keystore(B));
  expect(await look()).toBeNull();
});

it('counts the keys of another unit unless its operator has stopped it', async () => {
  const { put, watch, status } = await running('vc');
  await put('data/validators/b.json', keystore(B));
  const keys = watch();
  const counts = async (fields) => {
    await keys.follow({ ...status, companions: [{ ...status, unit: 'vc.service', ...fields }] });
    return (await keys.newKey()) !== null;
  };
  const down = { state: 'stopped', wantedRunning: false };
  expect([await counts({}), await counts(down), await counts({ ...down, crashed: true })]).toEqual([true, false, true]);
});

const COMET = { 'config/config.toml': '', 'config/own.json': '{"address":"AA"}' };
const OWN = 'start --priv_validator_key_file config/own.json';
const SCRIPT = `#!/bin/sh\n. @/env\nexec gaiad ${OWN}`;

it.each([
  ['the unit', {}, 'unit', 'ExecStart=/bin/node start --priv_validator_key_file k', true],
  ['a drop-in without the flag', {}, 'drop-in', 'ExecStart=\nExecStart=/bin/node start', true],
  ['a file of variables', { 'drop-in': 'EnvironmentFile=-@/env' }, 'env', 'GAIAD_HOME=/other', true],
  ['the start script', { unit: 'ExecStart=@/run', run: SCRIPT }, 'run', `${SCRIPT} --home /other`, true],
  ['a file that it sources', { unit: 'ExecStart=/bin/bash @/run', run: SCRIPT }, 'env', 'export GAIAD_HOME=/b', true],
  ['other flags', {}, 'unit', `ExecStartPre=/bin/x --home /x\nExecStart=/bin/node ${OWN} --home @ --trace`, false],
  ["a release's launcher", { unit: 'ExecStart=@/launcher' }, 'launcher', '#!/bin/sh\nDATADIR=/x', false],
])('judges an edit of %s', async (_, files, path, text, isChange) => {
  const { put, look } = await running(OWN, { ...COMET, ...files });
  expect(await look()).toBeNull();
  await put(path, text);
  expect((await look()) !== null).toBe(isChange);
});

it.each([
  [OWN, false],
  [`${OWN} --home /other`, true],
  ['start', true],
])('compares a unit that was edited before the first look with the process: %s', async (command, isChange) => {
  const { look } = await running(OWN, { ...COMET, unit: `ExecStart=/bin/node ${command}` }, { needsReload: true });
  expect((await look()) !== null).toBe(isChange);
});
