import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { moveOut } from '../../app/enroll/move-out.ts';
import { sh } from './test-agent.ts';
import { SOCKET, startRegistry } from './test-container.ts';
import { NODE, nodeImage, TestNode } from './test-node.ts';

const nothing = async (): Promise<void> => undefined;
const service = { install: nothing, stop: nothing, restart: nothing, isRunning: async () => true };

let registry: TestRegistry;
let node: TestNode;
let image: string;
beforeAll(async () => {
  registry = await startRegistry();
  image = (await nodeImage(registry, 'v1')).url;
});
afterAll(() => registry.stop());
beforeEach(async () => {
  node = await TestNode.create();
  const runtime = { type: 'docker', container: NODE, socket: SOCKET };
  const components = [{ binary_name: NODE, data_dir: at('data'), runtime }];
  const config = { control_plane: { address: '127.0.0.1:1' }, state_dir: at('state'), components };
  await writeFile(at('agent.yaml'), JSON.stringify(config));
});
afterEach(() => node.dispose());

const at = (name: string): string => join(node.folder, name);
const compose = (words: string) => sh(`cd ${node.folder}; docker-compose -p chain ${words}`);
const move = (isDeleted = false) =>
  moveOut(at('agent.yaml'), undefined, { service, say: () => undefined }, isDeleted).then(
    () => 'moved',
    ({ message }) => message,
  );
const writeServices = (services: object) =>
  writeFile(at('docker-compose.yml'), JSON.stringify({ version: '2.4', services }));

async function composeUp(): Promise<void> {
  await writeServices({ node: { image, container_name: NODE, restart: 'always', volumes: node.volumes } });
  await compose('up -d');
}

it('moves a Compose service out only when neither its container nor its definition is left', async () => {
  await composeUp();
  expect(await move()).toMatch(/docker rm validator.*service "node" from \S+docker-compose.yml/s);
  expect(await node.containers()).toEqual([`${NODE} exited`]);
  await compose('down');
  expect(await move(true)).toMatch(/service "node" from \S+docker-compose.yml/);
  await compose('up -d');
  await writeServices({});
  expect(await move()).toContain('docker rm validator');
  await sh(`docker rm ${NODE}`);
  expect(await move()).toBe('moved');
  expect(await node.starts()).toHaveLength(2);
});

it("needs the operator's word for a container that was removed before it could be examined", async () => {
  await composeUp();
  await compose('down');
  expect(await move()).toContain('--definition-deleted');
  expect(await move(true)).toBe('moved');
});

it('finds a stopped copy of a container that was started by hand', async () => {
  await node.run(image, '', '', 'spare');
  await sh('docker stop spare');
  await node.run(image);
  expect(await move(true)).toContain('docker rm validator spare');
  await sh(`docker rm ${NODE}`);
  expect(await move(true)).toContain('docker rm spare');
  await sh('docker rm spare');
  expect(await move()).toContain('--definition-deleted');
  expect(await move(true)).toBe('moved');
});
