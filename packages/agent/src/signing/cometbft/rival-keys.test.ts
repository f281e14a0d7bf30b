import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { stateFile } from '../../lifecycle/state-file.ts';
import { ComponentProbes } from '../../probes/component-probes.ts';
import { addressOf, ValidatorRpcServer } from '../../testing/validator-rpc-server.ts';
import { RivalKeys } from './rival-keys.ts';

/** The validator is on the second page of its set. */
const [STAKED, SPARE] = [addressOf('validator'), addressOf('spare')];
const SIGNER = 'priv_validator_laddr = "tcp://127.0.0.1:1"';

async function node() {
  const home = await mkdtemp(join(tmpdir(), 'rivals-'));
  const rpc = new ValidatorRpcServer();
  const server = await rpc.listen();
  for (const folder of ['config', 'data/state.db']) await mkdir(join(home, folder), { recursive: true });
  // Only its open database shows its home.
  const script = `fs.openSync('${home}/data/state.db/LOCK', 'w'); console.log(); process.stdin.resume()`;
  const child = spawn(process.execPath, ['-e', script, 'start']);
  onTestFinished(() => Promise.all([child.kill(), server.close(), rm(home, { recursive: true })]));
  await once(child.stdout, 'data');
  const give = async (address, config = '') => {
    await writeFile(join(home, 'config/config.toml'), config);
    await writeFile(join(home, 'config/priv_validator_key.json'), JSON.stringify({ address }));
  };
  const probes = new ComponentProbes({ endpoints: { rpc: { url: server.url } } });
  const rivals = new RivalKeys({ probes }, stateFile(join(home, 'rivals.json')));
  return {
    rpc,
    give,
    isStandby: () => rivals.isStandby(),
    follow: (own, newKey = null) => rivals.follow(child.pid, async () => newKey, own),
    lostKey: () => rivals.lostKey(),
    check: (mainPid = child.pid, confirmed = undefined) => rivals.startCheck(confirmed)({ mainPid }),
  };
}

it.each([
  ["a standby gets the validator's key", [SPARE], [STAKED], true],
  ['a remote signer gives way to a key file', [STAKED, SIGNER], [STAKED], true],
  ['a validator keeps its key', [STAKED], [STAKED], false],
  ['a sentry makes a new key', [SPARE], [addressOf('new')], false],
  ['a remote signer stays', [STAKED, SIGNER], [STAKED, SIGNER], false],
])('%s', async (_, before, after, isForeign) => {
  const { give, follow, check } = await node();
  await give(...before);
  await follow(before[0]);
  await give(...after);
  expect(await check()).toEqual(isForeign ? { pid: expect.any(Number), key: STAKED } : 'own');
});

it('accepts the key with which an operator has started the node, before that has answered', async () => {
  const { give, follow, check } = await node();
  await give(SPARE);
  await follow(SPARE);
  await give(STAKED);
  await follow();
  expect(await check()).toBe('own');
});

it('keeps the known validators while the node answers with an error', async () => {
  const { rpc, give, follow, check } = await node();
  await give(SPARE);
  await follow(SPARE);
  rpc.earliest = 100;
  await follow(addressOf('new'));
  await give(STAKED);
  expect(await check()).toMatchObject({ key: STAKED });
});

it('tells a standby by the key that it last ran with', async () => {
  const { give, follow, isStandby } = await node();
  const seen = [isStandby()];
  for (const [own, config] of [[STAKED], [SPARE], [STAKED, SIGNER]]) {
    await give(own, config);
    await follow(own);
    await follow();
    seen.push(isStandby());
  }
  expect(seen).toEqual([false, false, true, false]);
});

it("does not take a restart between a failed start and its undo for an operator's", async () => {
  const { give, follow, check } = await node();
  await give(SPARE);
  await follow(SPARE);
  expect(await check(null)).toBe('unknown');
  await give(STAKED);
  await follow();
  expect(await check()).toMatchObject({ key: STAKED });
});

describe.each([
  ['names another key file', SPARE],
  ['ignores its key file', STAKED],
])('a validator whose release %s', (_, inFile) => {
  async function afterRelease(confirmed = undefined) {
    const validator = await node();
    await validator.give(STAKED);
    await validator.follow(STAKED);
    await validator.give(inFile);
    await validator.check(undefined, confirmed);
    await validator.follow(SPARE);
    return validator;
  }

  it('has lost its key, also after a second such release, and needs a confirmation to get it back', async () => {
    const { give, follow, check, lostKey } = await afterRelease();
    await check(undefined, inFile === STAKED ? [STAKED] : undefined);
    await follow(SPARE);
    expect(lostKey()).toBe(STAKED);
    await give(STAKED);
    expect([await check(), await check(undefined, [STAKED])]).toMatchObject([{ key: STAKED }, 'own']);
    await follow(STAKED);
    expect(lostKey()).toBeUndefined();
  });

  it('still counts as without it after a look that gets no answer, as before a stop', async () => {
    const { follow, lostKey } = await afterRelease();
    await follow();
    expect(lostKey()).toBe(STAKED);
  });

  it('has no claim to it once its operator has given it another', async () => {
    const { give, follow, lostKey } = await afterRelease();
    await give(addressOf('new'));
    await follow(addressOf('new'));
    expect(lostKey()).toBeUndefined();
  });

  it('has a claim to it after a start by its operator only if it is still in the file', async () => {
    expect((await afterRelease([inFile])).lostKey()).toBe(inFile === STAKED ? STAKED : undefined);
  });
});

it('needs a confirmation to load a key that its operator gave it and its release has ignored', async () => {
  const { give, follow, check, lostKey } = await node();
  await give(SPARE);
  await follow(SPARE);
  await give(STAKED);
  await follow();
  await follow(addressOf('new'));
  await follow();
  expect(lostKey()).toBe(STAKED);
  expect([await check(), await check(undefined, [STAKED])]).toMatchObject([{ key: STAKED }, 'own']);
  await follow(STAKED);
  expect(lostKey()).toBeUndefined();
});

it.each([
  ['arrived after its start', STAKED, STAKED],
  ["is no validator's", addressOf('new'), null],
])('has not lost a key in its file that %s', async (_, inFile, newKey) => {
  const { give, follow, lostKey } = await node();
  await give(inFile);
  await follow(SPARE, newKey);
  expect(lostKey()).toBeUndefined();
});

it("does not count a remote signer's key as lost, because no file may bring that back", async () => {
  const { give, follow, check, lostKey } = await node();
  await give(STAKED, SIGNER);
  await follow(STAKED);
  await give(SPARE);
  await check();
  await follow(SPARE);
  expect(lostKey()).toBeUndefined();
});
