import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ArtifactKind, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { expect, test } from 'vitest';
import { checksumOf } from '../../host/file-hash.ts';
import { CosmovisorHost, release } from '../../testing/cosmovisor-host.ts';

const DIRECTORY = 'upgrades/v2%20final';
const LIBRARY = 'cosmovisor/current/lib/libvm.so';
const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };

async function withLibrary(node: CosmovisorHost, version: string) {
  const publish = (name: string, content: Buffer | string) => ({
    url: node.host.releases.publish(name, content),
    checksum: checksumOf(content),
  });
  const files = [{ path: '../lib/libvm.so', ...publish(`${version}.so`, version) }];
  return { artifact: { kind: ArtifactKind.FILE, ...publish(version, await release(version)), files } };
}

async function start(): Promise<CosmovisorHost> {
  const node = await CosmovisorHost.start();
  await node.write(LIBRARY, 'v1');
  return node;
}

test('Cosmovisor switches to a binary and its library, and a rollback returns to both old ones', async () => {
  const node = await start();
  const v2 = await withLibrary(node, 'v2');
  expect(await node.arm('v2', v2)).toMatchObject(COMPLETED);
  expect(await node.arm('v2', v2)).toMatchObject(COMPLETED);
  await node.reachPlan();
  expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
  expect([await node.current(), await node.read(LIBRARY)]).toEqual([DIRECTORY, 'v2']);
  expect(await node.events()).toEqual(['kill', 'backup', 'backup done', 'switch', 'start v2 old']);
  expect(await readdir(join(node.home, 'cosmovisor/upgrades'))).toEqual(['v2%20final']);

  expect(await node.send(Operation.UPGRADE, 'v1')).toMatchObject(COMPLETED);
  expect([await node.current(), await node.read(LIBRARY)]).toEqual(['genesis', 'v1']);
});

test('a broken release stays installed, and a fixed one with another library follows', async () => {
  const node = await start();
  await node.arm('broken', await withLibrary(node, 'broken'));
  await node.reachPlan();
  expect(await node.swapOf('broken')).toMatchObject({ outcome: Outcome.FAILED_ROLLBACK, errorCode: 'start_failed' });
  expect([await node.current(), await node.read(LIBRARY)]).toEqual([DIRECTORY, 'broken']);
  await node.arm('v2', await withLibrary(node, 'v2'));
  expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
  expect([await node.current(), await node.read(LIBRARY)]).toEqual([DIRECTORY, 'v2']);
});

test("unstaging takes all of the release away, and none of the operator's files", async () => {
  const node = await start();
  await node.write(`cosmovisor/${DIRECTORY}/lib/mine.so`, 'mine');
  const v2 = await withLibrary(node, 'v2');
  expect(await node.arm('v2', v2)).toMatchObject(COMPLETED);
  expect(await node.send(Operation.UNSTAGE, 'v2', v2)).toMatchObject(COMPLETED);
  const left = await readdir(join(node.home, 'cosmovisor/upgrades'), { recursive: true });
  expect(left.sort()).toEqual(['v2%20final', 'v2%20final/lib', 'v2%20final/lib/mine.so']);
});
