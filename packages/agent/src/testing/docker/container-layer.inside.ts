import { DriftPolicy, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import type { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { sh } from './test-agent.ts';
import { startRegistry } from './test-container.ts';
import { NODE, nodeImage, TestNode } from './test-node.ts';

const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };
const inside = (script: string) => sh(`docker exec ${NODE} sh -ec '${script}'`);
const read = async (paths: string) => (await inside(`cat ${paths}`)).split('\n');

let registry: TestRegistry;
let node: TestNode;
let v1: WantedArtifact;
let v2: WantedArtifact;
beforeAll(async () => {
  registry = await startRegistry();
  v1 = await nodeImage(registry, 'v1', { files: { 'etc/spec': '1\n', 'etc/same': 'same\n', 'old/only/file': '' } });
  v2 = await nodeImage(registry, 'v2', {
    files: { 'etc/spec': '2\n', 'etc/same': 'same\n', 'etc/node.key': 'sample\n' },
  });
});
afterAll(() => registry.stop());
beforeEach(async () => {
  node = await TestNode.create();
});
afterEach(() => node.dispose());

it('files outside the mounts are carried over, and never go backwards', async () => {
  await node.run(v1.url);
  await inside(
    'echo key >/etc/node.key; chown 7:8 /etc/node.key; chmod 600 /etc/node.key; echo edit >/etc/same; echo 1 >/old/only/votes',
  );
  const files = '/etc/node.key /etc/same /old/only/votes /etc/spec';
  expect((await node.agent.adapter().checkArtifact(v2)).join()).toContain('/etc/node.key');
  expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
  expect(await read(files)).toEqual(['key', 'edit', '1', '2']);
  expect(await inside('stat -c %u:%g:%a /etc/node.key')).toBe('7:8:600');
  await inside('echo 2 >/old/only/votes');
  expect(await node.agent.compensate(v2)).toMatchObject({ outcome: Outcome.ROLLED_BACK });
  expect(await read(files)).toEqual(['key', 'edit', '2', '1']);
});

it('a key that is written just before the stop is carried over, also in a rollback', async () => {
  await node.run(v1.url);
  const at = { 'before:stop_node': () => inside('mkdir -p /tmp/node; echo key >/tmp/node/nodekey') };
  expect(await node.agent.upgrade(v2, { at })).toMatchObject(COMPLETED);
  await node.agent.confirm(v2);
  await inside('echo 9 >/priv_validator_state.json');
  expect(await node.agent.rollBackLocally()).toMatchObject(COMPLETED);
  expect(await read('/tmp/node/nodekey /priv_validator_state.json')).toEqual(['key', '9']);
});

it('an edit of a file that the new image changes is refused, unless it may be overwritten', async () => {
  await node.run(v1.url);
  await inside('echo edit >/etc/spec');
  expect(await node.agent.upgrade(v2)).toMatchObject({ errorCode: 'writable_layer' });
  expect(await node.agent.upgrade(v2, { payload: { driftPolicy: DriftPolicy.OVERWRITE } })).toMatchObject(COMPLETED);
  expect(await read('/etc/spec')).toEqual(['2']);
  await node.agent.compensate(v2);
  expect(await read('/etc/spec')).toEqual(['edit']);
});

it.each([
  ['signing state', '/priv_validator_state.json', ''],
  ['a key under Compose', '/nodekey', '--label com.docker.compose.config-hash=1'],
])('%s is refused before the stop', async (_, path, options) => {
  await node.run(v1.url, options);
  await inside(`echo 1 >${path}`);
  expect(await node.agent.upgrade(v2)).toMatchObject({
    errorCode: 'writable_layer',
    errorMessage: expect.stringContaining(path),
  });
  expect(await node.starts()).toHaveLength(1);
});

it.each([
  [3, 'kept'],
  [20, 'dropped'],
])('a rollback goes on after the new release wrote a cache of %i MB, which is %s', async (megabytes, cache) => {
  await node.run(v1.url);
  await inside('echo 1 >/old/only/votes; mkdir /notes; echo mine >/notes/a; echo key >/notes/nodekey');
  expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
  await node.agent.confirm(v2);
  await inside(`mkdir /cache; busybox dd if=/dev/zero of=/cache/index bs=1M count=${megabytes}`);
  await inside('rm /notes/nodekey; echo 2 >/old/only/votes; echo 9 >/cache/priv_validator_state.json');
  await expect(node.agent.adapter().requireReady(v1)).rejects.toMatchObject({ code: 'writable_layer' });
  expect(await node.agent.rollBackLocally()).toMatchObject(COMPLETED);
  expect(await read('/etc/spec /old/only/votes /notes/a /cache/priv_validator_state.json')).toEqual([
    '1',
    '2',
    'mine',
    '9',
  ]);
  expect(await inside('echo /notes/*')).toBe('/notes/a');
  expect(await inside('[ -e /cache/index ] && echo kept || echo dropped')).toBe(cache);
});

it('an undo returns to the image that ran, although its tag had moved to the new one', async () => {
  await sh(`docker pull ${v1.url} && docker pull ${v2.url} && docker tag ${v1.url} moving:latest`);
  await node.run('moving:latest');
  await sh(`docker tag ${v2.url} moving:latest`);
  expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
  expect(await read('/etc/spec')).toEqual(['2']);
  expect(await node.agent.compensate(v2)).toMatchObject({ outcome: Outcome.ROLLED_BACK });
  expect(await read('/etc/spec')).toEqual(['1']);
});
