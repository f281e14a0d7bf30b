import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { expect, it } from 'vitest';
import { startService } from '../lifecycle/start-service.ts';
import { stateFile } from '../lifecycle/state-file.ts';
import { stopService } from '../lifecycle/stop-service.ts';
import { SigningStateCopy } from '../signing/cometbft/signing-state-copy.ts';
import { AT_FORK, at, validator } from '../testing/upgrade/validator-scene.ts';

const { UPGRADE, COMPENSATE } = Operation;
const RESET = '{\n  "height": "0",\n  "round": 0,\n  "step": 0\n}';
const signed = (height) =>
  JSON.stringify({ height: `${height}`, round: 2, step: 3, signature: 'c2ln', signbytes: 'AB' });

async function signer({ toml = '', file = 'data/priv_validator_state.json', given = {} } = {}) {
  const scene = await validator();
  const home = join(scene.agent.stateDir, 'home');
  const path = join(home, file);
  for (const folder of ['config', 'data']) await mkdir(join(home, folder), { recursive: true });
  await writeFile(join(home, 'config/config.toml'), toml);
  await writeFile(join(home, 'config/genesis.json'), '{"chain_id":"last"}');
  await writeFile(path, signed(405), { mode: 0o600 });
  // A new one each time, as after a restart of the agent.
  const copy = () => new SigningStateCopy(() => ({ home, root: home, ...given }), stateFile(join(home, 'copy.json')));
  scene.agent.keys = {
    follow: () => copy().dropIfOutdated(),
    keepSigningState: () => copy().keep(),
    newKey: async () => null,
    nextKeys: async () => null,
  };
  return { ...scene, home, path, write: (text) => writeFile(path, text), read: () => readFile(path, 'utf8') };
}

it.each([
  {},
  { toml: 'priv_validator_state_file = "data/votes.json"', file: 'data/votes.json' },
  { toml: '[priv-validator]\nstate-file = "/votes.json"', file: 'votes.json' },
  { given: { stateFile: 'votes.json' }, file: 'votes.json' },
])('an undo puts back the signing state that its release has reset, and says so (%j)', async (layout) => {
  const { agent, path, write, read } = await signer(layout);
  await agent.send(UPGRADE, {});
  await write(RESET);
  await agent.watch();
  const { ino, mode } = await stat(path);
  const result = await agent.send(COMPENSATE, {});
  expect(await read()).toBe(signed(405));
  expect(await stat(path)).toMatchObject({ ino, mode });
  expect(result).toMatchObject({ outcome: Outcome.ROLLED_BACK, errorMessage: expect.stringContaining('block 405') });
});

it('puts it back for a node that stays down, which a person may start later', async () => {
  const { agent, write, read, ban } = await signer();
  await agent.send(UPGRADE, {});
  await write(RESET);
  await ban();
  expect(await agent.send(COMPENSATE, {})).toMatchObject({ leftStopped: true });
  expect(await read()).toBe(signed(405));
});

it('puts it back at a later stop, because a fork is not undone', async () => {
  const { agent, write, read } = await signer();
  await agent.send(UPGRADE, AT_FORK);
  await write(RESET);
  await stopService(agent.service(), { purpose: 'upgrade', signal: AbortSignal.timeout(60_000) });
  expect(await read()).toBe(signed(405));
});

it('puts it back if a script resets it between the stop and the start', async () => {
  const { agent, write, read } = await signer();
  await agent.send(
    UPGRADE,
    {},
    at('before:start_node', () => write(RESET)),
  );
  expect(await read()).toBe(signed(405));
});

it.each([signed(406), signed(7), '', '{"height":', '{}', 'null'])('leaves %j alone', async (text) => {
  const { agent, write, read } = await signer();
  await agent.send(UPGRADE, {});
  await write(text);
  expect(await agent.send(COMPENSATE, {})).toMatchObject({ outcome: Outcome.ROLLED_BACK });
  expect(await read()).toBe(text);
});

it('does not create a missing file, without which the node refuses to start', async () => {
  const { agent, path, read } = await signer();
  await agent.send(UPGRADE, {});
  await rm(path);
  await agent.send(COMPENSATE, {});
  await expect(read()).rejects.toThrow('ENOENT');
});

it.each([
  ['has signed since', ({ write }) => write(signed(406))],
  ['has a new genesis', ({ home }) => writeFile(join(home, 'config/genesis.json'), '{"chain_id":"next"}')],
])('does not put an old state back on a node that %s', async (_, change) => {
  const scene = await signer();
  await scene.agent.send(UPGRADE, {});
  await change(scene);
  await scene.agent.watch();
  await scene.write(RESET);
  await scene.agent.send(COMPENSATE, {});
  expect(await scene.read()).toBe(RESET);
});

it('starts by hand with the state that a person has chosen', async () => {
  const { agent, write, read } = await signer();
  await stopService(agent.service(), { purpose: 'by_hand', signal: AbortSignal.timeout(60_000) });
  await write(RESET);
  const budgets = { startMs: 60_000, stableMs: 0, toleratedRestarts: 0 };
  await startService(agent.service(), { purpose: 'by_hand', wanted: null, budgets, force: true, onProgress: String });
  expect([agent.starts(), await read()]).toEqual([1, RESET]);
});

it('does not start a node whose state cannot be put back', async () => {
  const { agent } = await signer();
  await agent.send(UPGRADE, {});
  agent.keys.keepSigningState = () => Promise.reject(new Error('cannot write the state'));
  const { outcome, errorMessage } = await agent.send(COMPENSATE, {});
  expect(outcome).not.toBe(Outcome.ROLLED_BACK);
  expect([agent.starts(), errorMessage]).toEqual([1, expect.stringContaining('cannot write the state')]);
});
