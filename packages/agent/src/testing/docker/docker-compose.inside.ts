import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import type { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { rulesFile } from '../../lifecycle/state-file.ts';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { DockerApi } from '../../runtime/docker/api/docker-api.ts';
import { DockerAdapter } from '../../runtime/docker/docker-adapter.ts';
import { sh } from './test-agent.ts';
import { differencesFrom, docker, startRegistry } from './test-container.ts';
import { NODE, nodeImage, TestNode } from './test-node.ts';

const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };
const ROLLED_BACK = { outcome: Outcome.ROLLED_BACK };

let registry: TestRegistry;
let node: TestNode;
let v1: WantedArtifact;
let v2: WantedArtifact;
beforeAll(async () => {
  registry = await startRegistry();
  [v1, v2] = [await nodeImage(registry, 'v1'), await nodeImage(registry, 'v2')];
});
afterAll(() => registry.stop());
beforeEach(async () => {
  node = await TestNode.create();
  await writeComposeFile('v1');
  await compose('up -d');
});
afterEach(() => node.dispose());

const compose = (words: string) => sh(`cd ${node.folder}; docker-compose -p chain ${words}`);
const newConfig = () => ({
  configFiles: [{ path: join(node.folder, 'config/node.conf'), content: Buffer.from('new\n') }],
});

function writeComposeFile(tag: string): Promise<void> {
  const service = {
    ...{ image: `${registry.address}/noded:${tag}`, container_name: NODE, restart: 'unless-stopped' },
    ...{ volumes: node.volumes, networks: ['default', 'peers'] },
  };
  const file = { version: '2.4', services: { node: service }, networks: { peers: {} } };
  return writeFile(join(node.folder, 'docker-compose.yml'), JSON.stringify(file));
}

/** One container, which runs this image with this config, on both its networks and with its restart policy. */
async function expectOnly({ checksum }: WantedArtifact, lastStart: string): Promise<void> {
  expect(await node.containers()).toEqual([`${NODE} running`]);
  expect(await node.agent.adapter().status()).toMatchObject({ runningChecksum: checksum, held: false });
  const { HostConfig, NetworkSettings } = await docker.getContainer(NODE).inspect();
  expect(HostConfig.RestartPolicy?.Name).toBe('unless-stopped');
  expect(Object.keys(NetworkSettings.Networks).sort()).toEqual(['chain_default', 'chain_peers']);
  await expect.poll(async () => (await node.starts()).at(-1), { timeout: 30_000 }).toBe(lastStart);
}

/** Starts the container once, between the hold and the stop. */
function startBeforeStop() {
  const spy = vi.spyOn(DockerAdapter.prototype, 'stop').mockImplementation(async function (
    this: DockerAdapter,
    ...args
  ) {
    spy.mockRestore();
    await startByHand();
    return this.stop(...args);
  });
  onTestFinished(() => spy.mockRestore());
}

/** Starts the container once, at the last moment before the agent asks Docker to remove it. */
function startBeforeRemoval() {
  const { call } = DockerApi.prototype;
  const spy = vi.spyOn(DockerApi.prototype, 'call').mockImplementation(async function (this: DockerApi, ...args) {
    if (args[0] === `remove the container ${NODE}`) {
      spy.mockRestore();
      await startByHand();
    }
    return call.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());
}

/** The test's node ignores a stop until it has noted its start. */
async function startByHand(): Promise<void> {
  const { length } = await node.starts();
  await sh(`docker start ${NODE}`);
  await expect.poll(() => node.starts(), { timeout: 30_000 }).toHaveLength(length + 1);
}

describe('a node of a Compose project', () => {
  it('has one container after an upgrade and after a rollback, whatever is started', async () => {
    const startEverything = async () => {
      await compose('restart');
      await sh('docker start $(docker ps --all --quiet)');
    };
    expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
    await startEverything();
    await expectOnly(v2, 'v2 old');
    expect(await node.agent.rollBackLocally()).toMatchObject(COMPLETED);
    await startEverything();
    await expectOnly(v1, 'v1 old');
  });

  it('is stopped again when it is started between the stop and the start, and gets the new config', async () => {
    const start = () => compose('start');
    const at = { 'after:stop_node': start, 'after:install_artifact': start, 'before:start_node': start };
    expect(await node.agent.upgrade(v2, { at, payload: newConfig() })).toMatchObject(COMPLETED);
    await expectOnly(v2, 'v2 new');
    const atUndo = { 'after-undo:start_node': start, 'after-undo:write_configs': start };
    expect(await node.agent.compensate(v2, { at: atUndo })).toMatchObject(ROLLED_BACK);
    await expectOnly(v1, 'v1 old');
  });

  it.each([
    ['stop', startBeforeStop],
    ['removal', startBeforeRemoval],
  ])('was stopped, and runs after its operator has started it just before its %s', async (_, interfere) => {
    await compose('stop');
    interfere();
    expect(await node.agent.upgrade(v2)).toMatchObject({ ...COMPLETED, leftStopped: false });
    await expectOnly(v2, 'v2 old');
    await compose('stop');
    interfere();
    expect(await node.agent.compensate(v2)).toMatchObject({ ...ROLLED_BACK, leftStopped: false });
    await expectOnly(v1, 'v1 old');
  });

  it.each(['after:stop_node', 'after:install_artifact', 'before:start_node'])(
    'was stopped, and runs after its operator has started it %s',
    async (point) => {
      await compose('stop');
      const result = await node.agent.upgrade(v2, { at: { [point]: startByHand }, payload: newConfig() });
      expect(result).toMatchObject({ ...COMPLETED, leftStopped: false });
      await expectOnly(v2, 'v2 new');
    },
  );

  const banned = [{ binaryName: NODE, holder: 'standby', holderRuns: true }];
  it.each([
    ['another node has its key', banned, 'standby has loaded', 'after:stop_node'],
    ['another node has its key at its start', banned, 'standby has loaded', 'before:start_node'],
    ['nobody confirms that its key is unused', [], 'has not confirmed', 'after:stop_node'],
  ])('was stopped, and is not started again if %s', async (_, bans, why, point) => {
    await compose('stop');
    const startValidator = async () => {
      await rulesFile(join(node.folder, 'state')).write({ validator: true, bans });
      await startByHand();
    };
    const result = await node.agent.upgrade(v2, { at: { [point]: startValidator } });
    expect(result).toMatchObject({ ...COMPLETED, leftStopped: true, stoppedBecause: expect.stringContaining(why) });
    expect(await node.containers()).toEqual([`${NODE} ${point === 'after:stop_node' ? 'created' : 'exited'}`]);
  });

  it.each([
    ['crash', `kill -KILL $(docker inspect -f '{{.State.Pid}}' ${NODE}); docker wait ${NODE}`],
    ['stop', `docker stop ${NODE}`],
  ])('was left stopped, and has a %s before it gets its restart policy back', async (end, script) => {
    await compose('stop');
    await node.agent.upgrade(v2);
    await startByHand();
    await sh(script);
    expect(await node.agent.adapter().status()).toMatchObject({ crashed: end === 'crash', autostart: 'enabled' });
  });

  it('is upgraded although it is taken down or pruned between the stop and the start', async () => {
    const at = {
      'after:stop_node': () => compose('down'),
      'before:start_node': () => sh('docker system prune --force'),
    };
    const keepImage = { 'after:verify_artifact': () => sh(`docker tag ${v2.url} kept`) };
    expect(await node.agent.upgrade(v2, { at: { ...at, ...keepImage } })).toMatchObject(COMPLETED);
    await expectOnly(v2, 'v2 old');
    const atUndo = { 'after-undo:install_artifact': () => sh('docker network prune --force') };
    expect(await node.agent.compensate(v2, { at: atUndo })).toMatchObject(ROLLED_BACK);
    await expectOnly(v1, 'v1 old');
  });

  it('is restored exactly and without the registry when everything is pruned after the stop', async () => {
    const old = await docker.getContainer(NODE).inspect();
    const pruneAll = async () => {
      await registry.stop();
      await sh('docker system prune --all --force');
    };
    const result = await node.agent.upgrade(v2, { at: { 'after:stop_node': pruneAll } });
    await registry.start();
    expect(result).toMatchObject({ ...ROLLED_BACK, errorCode: 'artifact_missing' });
    expect(await differencesFrom(old)).toEqual([]);
    expect((await docker.getContainer(NODE).inspect()).Config.Image).toBe(old.Config.Image);
    await expectOnly(v1, 'v1 old');
  });

  it('is rolled back when Compose has replaced the container during the health check', async () => {
    await node.agent.upgrade(v2);
    await writeComposeFile('v2');
    await compose('up -d --force-recreate');
    await expectOnly(v2, 'v2 old');
    expect(await node.agent.compensate(v2)).toMatchObject(ROLLED_BACK);
    await expectOnly(v1, 'v1 old');
  });

  it.each(['start', 'health check'])('is rolled back and stays down after compose down in its %s', async (moment) => {
    const takeDown = async () => {
      await expect.poll(async () => (await node.starts()).at(-1), { timeout: 120_000 }).toBe('v2 old');
      await sh(`docker rm --force ${NODE}`); // Compose itself may take longer than the start
    };
    const [result] = await Promise.all([
      node.agent.upgrade(v2, { payload: { budgets: { stableMs: moment === 'start' ? 25_000 : 300 } } }),
      moment === 'start' && takeDown(),
    ]);
    await compose('down');
    expect(result).toMatchObject(COMPLETED);
    expect(await node.agent.compensate(v2)).toMatchObject({ ...ROLLED_BACK, leftStopped: true });
    expect(await node.containers()).toEqual([`${NODE} created`]);
    await compose('up -d');
    await expectOnly(v1, 'v1 old');
  });

  it('keeps the new image until its file names the old one, and a rollback keeps that container', async () => {
    await node.agent.upgrade(v2);
    await compose('up -d --force-recreate');
    await expectOnly(v2, 'v2 old');
    await writeComposeFile('v1');
    await compose('up -d');
    await expectOnly(v1, 'v1 old');
    const { Id } = await docker.getContainer(NODE).inspect();
    expect(await node.agent.compensate(v2)).toMatchObject(ROLLED_BACK);
    expect((await docker.getContainer(NODE).inspect()).Id).toBe(Id);
    await expectOnly(v1, 'v1 old');
  });
});
