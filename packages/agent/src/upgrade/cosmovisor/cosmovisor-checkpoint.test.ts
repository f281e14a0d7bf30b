import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { expect, test, vi } from 'vitest';
import { signState } from '../../testing/chain-data.ts';
import { CosmovisorHost, PLAN, release } from '../../testing/cosmovisor-host.ts';

vi.setConfig({ testTimeout: 240_000 });

const DIRECTORY = 'upgrades/v2%20final';
const BINARY = `cosmovisor/${DIRECTORY}/bin/chaind`;
const SIGNED = 'data/priv_validator_state.json';
const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };
const BREAKING = { checkpoint: { mode: 'auto', paths: ['data'] } };

test('the agent crosses a breaking fork by itself, and undoes it from the checkpoint and from backup_dir', async () => {
  const node = await CosmovisorHost.start({}, 'backups');
  await node.write(SIGNED, signState(500));
  expect(await node.arm('v2', BREAKING)).toMatchObject(COMPLETED);
  expect(await node.read(BINARY)).toBeNull();
  await node.reachPlan();
  expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
  expect(await node.events()).not.toContain('switch');
  expect([await node.current(), await node.read('data/state')]).toEqual([DIRECTORY, 'v2;']);
  expect(existsSync(join(node.home, 'backups/.upgrade-backup/v2/binaries/chaind'))).toBe(true);

  await node.write(SIGNED, signState(510));
  expect(await node.send(Operation.COMPENSATE, 'v2')).toMatchObject({ outcome: Outcome.ROLLED_BACK });
  expect([await node.current(), await node.read('data/state')]).toEqual(['genesis', '']);
  expect(await node.read(SIGNED)).toBe(signState(510));
  expect(existsSync(join(node.home, '.upgrade-backup'))).toBe(false);
});

test('after a migration that crashes, a fixed binary starts from the data at the halt', async () => {
  const node = await CosmovisorHost.start({ UNSAFE_SKIP_BACKUP: 'true' });
  await node.arm('broken', BREAKING);
  await node.reachPlan();
  expect(await node.swapOf('broken')).toMatchObject({
    errorCode: 'start_failed',
    errorMessage: expect.stringContaining('restored from its checkpoint'),
  });
  expect(await node.read('.upgrade-checkpoint/broken/replaced/data/state')).toContain('broken;');
  await node.arm('v2', BREAKING);
  expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
  expect([await node.current(), await node.read('data/state')]).toEqual([DIRECTORY, 'v2;']);
});

test.each([
  ['auto', 'not staged'],
  ['required', 'staged'],
])('a node that has crossed is left alone (%s, %s)', async (mode, how) => {
  const node = await CosmovisorHost.start();
  const fields = { checkpoint: { mode, paths: ['data'] }, fork: { height: BigInt(PLAN.height), planName: PLAN.name } };
  await node.write(BINARY, await release('v2'));
  if (how === 'staged') await node.send(Operation.STAGE, 'v2', fields);
  await node.reachPlan();
  await node.untilEvent('start v2 old');
  const crossed = await node.events();
  const result = await node.send(Operation.UPGRADE, 'v2', fields);
  expect(await node.events()).toEqual(crossed);
  expect(result).toMatchObject(COMPLETED);
  expect(result.steps.map(({ errorMessage }) => errorMessage).join()).toContain('Cosmovisor had already switched');
});
