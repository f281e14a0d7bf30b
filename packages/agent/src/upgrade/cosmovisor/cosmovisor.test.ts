import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ArtifactKind, Operation, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { longTest } from '@hoodcloud/testkit/long-test';
import { describe, expect, test, vi } from 'vitest';
import { checksumOf } from '../../host/file-hash.ts';
import { CosmovisorHost, PLAN, release } from '../../testing/cosmovisor-host.ts';

vi.setConfig({ testTimeout: 120_000 });

const DIRECTORY = 'upgrades/v2%20final';
const BINARY = `cosmovisor/${DIRECTORY}/bin/chaind`;
const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };
const BY_COSMOVISOR = ['kill', 'backup', 'backup done', 'switch', 'start v2 old'];
const fork = { height: BigInt(PLAN.height), planName: PLAN.name };

let node: CosmovisorHost;

const upgrades = () => readdir(join(node.home, 'cosmovisor/upgrades'));

describe('at a plan', () => {
  test('Cosmovisor switches once, after a backup longer than any timeout, and the upgrade can be undone', async () => {
    node = await CosmovisorHost.start();
    const budgets = { stableMs: 1_000, stopMs: 300 };
    await node.write('slow-backup');
    expect(await node.arm('v2', { budgets })).toMatchObject(COMPLETED);
    await node.reachPlan();
    const waits = () =>
      node.host.gateway.all('commandProgress').some(({ note }) => note.includes('back up and switch'));
    await vi.waitUntil(waits, { timeout: 60_000 });
    const beats = node.host.gateway.all('heartbeat').length;
    await vi.waitUntil(() => node.host.gateway.all('heartbeat').length > beats + 4, { timeout: 60_000 });
    await rm(join(node.home, 'slow-backup'));
    expect(await node.swapOf('v2')).toMatchObject({ ...COMPLETED, runningChecksum: checksumOf(await release('v2')) });
    expect(await node.events()).toEqual(BY_COSMOVISOR);
    expect(await node.current()).toBe(DIRECTORY);

    expect(await node.send(Operation.COMPENSATE, 'v2')).toMatchObject({ outcome: Outcome.ROLLED_BACK });
    expect(await node.events()).toEqual([...BY_COSMOVISOR, 'stop v2', 'start v1 old']);
    expect([await node.current(), await upgrades()]).toEqual(['genesis', []]);
  });

  longTest('an upgrade that was not staged hands its release to a Cosmovisor that is still at its backup', async () => {
    node = await CosmovisorHost.start();
    await node.write('slow-backup');
    await node.reachPlan();
    await node.untilEvent('backup');
    const upgraded = node.send(Operation.UPGRADE, 'v2', { fork });
    await vi.waitUntil(() => node.read(BINARY), { timeout: 60_000 });
    await rm(join(node.home, 'slow-backup'));
    expect(await upgraded).toMatchObject(COMPLETED);
    expect(await node.events()).toEqual(BY_COSMOVISOR);
  });
});

describe('before the plan', () => {
  test('a patch is refused if its restart would make Cosmovisor lose a plan', async () => {
    node = await CosmovisorHost.start();
    await node.write('data/upgrade-info.json', JSON.stringify(PLAN));
    await node.write('data/upgrade-info.json.batch', JSON.stringify([{ name: 'v3', height: 900 }]));
    expect(await node.send(Operation.UPGRADE, 'v1.1')).toMatchObject({
      errorCode: 'plans_pending',
      errorMessage: expect.stringContaining('V2 Final, v3'),
    });
    expect([await node.events(), await node.read('data/upgrade-info.json')]).toEqual([[], JSON.stringify(PLAN)]);
  });

  test('a rollback goes ahead, and queues the pending plan again for its restart', async () => {
    node = await CosmovisorHost.start();
    const later = { name: 'v3', height: 900 };
    await node.write('data/upgrade-info.json', JSON.stringify(PLAN));
    await node.write('data/upgrade-info.json.batch', JSON.stringify([later]));
    expect(await node.send(Operation.UPGRADE, 'v1.1', { undoesAttemptId: 'earlier' })).toMatchObject(COMPLETED);
    const files = () => Promise.all(['', '.batch'].map((end) => node.read(`data/upgrade-info.json${end}`)));
    await expect.poll(files, { timeout: 60_000 }).toEqual([JSON.stringify(PLAN), JSON.stringify([later])]);
  });

  longTest(
    'a patch and a failed replacement leave the release in place, and an undo returns to the patch',
    async () => {
      node = await CosmovisorHost.start();
      await node.arm('v2');
      const patch = Buffer.concat([await release('patched'), Buffer.from('v1\n')]);
      const artifact = {
        kind: ArtifactKind.FILE,
        url: node.host.releases.publish('patch', patch),
        checksum: checksumOf(patch),
      };
      expect(await node.send(Operation.UPGRADE, 'v1.1', { artifact })).toMatchObject(COMPLETED);
      const wrong = { ...artifact, checksum: checksumOf('another file') };
      expect(await node.arm('v2.1', { artifact: wrong })).toMatchObject({ errorCode: 'checksum_mismatch' });
      expect(await upgrades()).toEqual(['v2%20final']);
      expect(await node.read(BINARY)).toMatch(/\nv2\n$/);

      await node.reachPlan();
      expect(await node.swapOf('v2')).toMatchObject(COMPLETED);
      const undone = await node.send(Operation.COMPENSATE, 'v2');
      expect(undone).toMatchObject({ outcome: Outcome.ROLLED_BACK, runningChecksum: checksumOf(patch) });
    },
  );

  test('disarming and unstaging remove what the agent placed, and never what the operator placed', async () => {
    node = await CosmovisorHost.start();
    await node.arm('v2');
    await node.arm('v2');
    expect(await upgrades()).toEqual(['v2%20final']);
    await node.send(Operation.STAGE, 'v2', { fork });
    expect(await upgrades()).toEqual(['.download-node']);
    await node.arm('v2');
    await node.send(Operation.UNSTAGE, 'v2');
    expect(await upgrades()).toEqual([]);

    await node.write(BINARY, await release('v2'));
    expect(await node.arm('v2')).toMatchObject(COMPLETED);
    await node.send(Operation.UNSTAGE, 'v2');
    expect(await node.arm('other')).toMatchObject({ errorCode: 'release_exists' });
    expect(await node.read(BINARY)).toMatch(/\nv2\n$/);
    expect(await node.events()).toEqual([]);
  });
});
