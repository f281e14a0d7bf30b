import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { HookPoint, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { describe, expect, it } from 'vitest';
import { checksumOf } from '../../host/file-hash.ts';
import { writeFiles } from '../../testing/chain-data.ts';
import { AT_FORK, validator } from '../../testing/upgrade/validator-scene.ts';

const { UPGRADE, COMPENSATE } = Operation;
const FORK = { ...AT_FORK, checkpoint: { mode: 'auto' } };

/** A node at its fork. Each start of the new release leaves a mark in its data. */
async function migrating() {
  const scene = await validator();
  const { agent, host } = scene;
  const old = host.process.checksum;
  writeFiles(agent.dataDir, { schema: 'old' });
  host.onStart = (checksum) => checksum === agent.target && writeFiles(agent.dataDir, { schema: 'migrated' });
  const state = async () => {
    const { installedChecksum, runningChecksum, held } = await agent.service().parts.runtime.status();
    const name = (checksum) => ({ [old]: 'old', [agent.target]: 'new' })[checksum] ?? checksum;
    const data = readFileSync(join(agent.dataDir, 'schema'), 'utf8');
    return { installed: name(installedChecksum), runs: name(runningChecksum), held, data };
  };
  return { ...scene, state, crashes: () => host.behaviours.set(agent.target, 'crashes') };
}

const KEPT = { installed: 'new', runs: null, held: false, data: 'old' };
const UNDONE = { installed: 'old', runs: 'old', held: false, data: 'old' };

describe("a fork's release that keeps crashing", () => {
  /** Its check has failed because it is down. */
  async function crashedInCheck(fields = {}) {
    const scene = await migrating();
    await scene.agent.send(UPGRADE, { ...FORK, ...fields });
    scene.fail();
    return scene;
  }

  it('stays installed after its last start, on the data of the halt', async () => {
    const { agent, crashes, state } = await migrating();
    crashes();
    expect(await agent.send(UPGRADE, FORK)).toMatchObject({
      outcome: Outcome.FAILED_ROLLBACK,
      errorCode: 'start_failed',
      errorMessage: expect.stringMatching(
        /4 starts\); the chain data was restored from its checkpoint; the new release/,
      ),
    });
    expect(await state()).toEqual(KEPT);
  });

  it('stays installed after its health check, and a retry starts it', async () => {
    const { agent, state } = await crashedInCheck();
    expect(await agent.send(COMPENSATE, FORK)).toMatchObject({ outcome: Outcome.FAILED_ROLLBACK });
    expect(await state()).toEqual(KEPT);
    expect(await agent.send(UPGRADE, { ...FORK, attemptId: 'retry' })).toMatchObject({ outcome: Outcome.COMPLETED });
    expect(await state()).toMatchObject({ runs: 'new', data: 'migrated' });
  });

  it('is not restarted by a retry once somebody has started it', async () => {
    const { agent, host } = await crashedInCheck();
    await agent.send(COMPENSATE, FORK);
    Object.assign(host, { wanted: true, gaveUp: false }).spawn();
    await agent.watch();
    const { process } = host;
    const retry = { ...FORK, attemptId: 'retry' };
    expect(await agent.send(UPGRADE, retry)).toMatchObject({ outcome: Outcome.COMPLETED, leftStopped: false });
    expect(await agent.send(Operation.CONFIRM, retry)).toMatchObject({ outcome: Outcome.COMPLETED });
    expect(host.process).toBe(process);
  });

  it('stays installed without a checkpoint too', async () => {
    const { agent, state } = await crashedInCheck({ checkpoint: undefined });
    await agent.send(COMPENSATE, AT_FORK);
    expect(await state()).toEqual({ ...KEPT, data: 'migrated' });
  });

  it.each(['before-undo', 'before-undo:start_node', 'after-outcome'])(
    'stays installed if its agent dies at %s',
    async (point) => {
      const { agent, state } = await crashedInCheck();
      await agent.crashAt(point, COMPENSATE, FORK);
      await agent.send(COMPENSATE, FORK); // a command is delivered until its result has arrived
      expect(await state()).toEqual(KEPT);
    },
  );

  it('is undone when an operator asks for that, at once or later', async () => {
    for (const wasKept of [false, true]) {
      const { agent, state } = await crashedInCheck();
      if (wasKept) await agent.send(COMPENSATE, FORK);
      await agent.send(COMPENSATE, { ...FORK, undoConfirmed: true });
      expect(await state()).toEqual(UNDONE);
    }
  });

  const hook = { name: 'migrate', point: HookPoint.AFTER_INSTALL, command: ['{binary}', 'up'], timeoutMs: 5_000 };
  const config = { path: '/etc/node.toml', content: Buffer.from('new'), checksum: checksumOf('new') };
  it.each([
    ['has run a hook', { hooks: [hook] }],
    ['has written a whole config', { configFiles: [config] }],
  ])('is undone if its upgrade %s, which a fix would meet again', async (_, fields) => {
    const { agent, state } = await crashedInCheck(fields);
    await agent.send(COMPENSATE, { ...FORK, ...fields });
    expect(await state()).toEqual(UNDONE);
  });
});

it("undoes a fork's release that runs, as after it has gained a key", async () => {
  const { agent, state } = await migrating();
  await agent.send(UPGRADE, FORK);
  await agent.send(COMPENSATE, FORK);
  expect(await state()).toEqual(UNDONE);
});
