import { mkdir, readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import type { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { FileHashes } from '../../host/file-hash.ts';
import { backUpFiles } from '../../runtime/backup/file-backup.ts';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { DockerApi } from '../../runtime/docker/api/docker-api.ts';
import { writeContainerBackup } from '../../runtime/docker/backup/container-backup.ts';
import { removeStagedImage, stageImage } from '../../runtime/docker/backup/saved-image.ts';
import { ATTEMPT_LABEL, SERVICE_LABEL } from '../../runtime/docker/service/instances.ts';
import { sh } from './test-agent.ts';
import { differencesFrom, docker, SOCKET, startRegistry } from './test-container.ts';
import { NODE, nodeImage, TestNode } from './test-node.ts';

const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };
const ALONE = [`${NODE} running`];
const soon = () => AbortSignal.timeout(60_000);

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
});
afterEach(() => node.dispose());

const runningChecksum = async () => (await node.agent.adapter().status()).runningChecksum;
const backupDir = (attempt: string) => join(node.folder, 'data', '.upgrade-backup', attempt);

async function withoutRegistry(work: () => Promise<void>): Promise<void> {
  await registry.stop();
  try {
    await work();
  } finally {
    await registry.start();
  }
}

describe('the backup of a container', () => {
  it('brings the old image back after a prune, without the registry and under its own digest', async () => {
    await node.run(v1.url);
    expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
    await node.agent.confirm(v2);
    await withoutRegistry(async () => {
      await sh('docker system prune --all --force');
      expect(await new DockerApi(SOCKET).image(v1.url)).toBeNull();
      expect(await node.agent.rollBackLocally()).toMatchObject(COMPLETED);
    });
    expect(await runningChecksum()).toBe(v1.checksum);
    expect(await node.containers()).toEqual(ALONE);
  });

  it('does not make an image that ran before pass for a pull that a power loss cut short', async () => {
    await node.run(v2.url);
    expect(await node.agent.upgrade(v1)).toMatchObject(COMPLETED);
    await node.agent.confirm(v1);
    const saved = join(node.folder, 'v2.tar');
    await sh(`docker save -o ${saved} "$(docker inspect -f '{{.Id}}' ${v2.url})"; docker rmi ${v2.url}`);
    const killed = new AbortController();
    const options = { signal: soon(), backupDirs: [], onProgress: () => undefined };
    await withoutRegistry(async () => {
      const first = node.agent.adapter().acquireArtifact(v2, { ...options, signal: killed.signal });
      const cutShort = first.catch(() => undefined);
      await expect.poll(() => sh(`cat ${node.folder}/state/*/*/images.json`), { timeout: 30_000 }).toContain(v2.url);
      // A power loss ends the pull and leaves its record as it is. A pull that lived on would race with the next one.
      await sh(`cp -a ${node.folder}/state ${node.folder}/state-at-the-loss`);
      killed.abort();
      await cutShort;
      await sh(`cp -a ${node.folder}/state-at-the-loss/. ${node.folder}/state`);
      await sh(`docker load -i ${saved}`); // Docker stores an image before it gives it its name
      expect(await node.agent.adapter().findAcquiredArtifact(v2)).toBeNull();
    });
    expect(await node.agent.adapter().acquireArtifact(v2, options)).toMatchObject({ location: v2.url });
  });

  it('is prepared for each of two containers that share a data directory', async () => {
    await sh(`docker pull ${v1.url}; docker pull ${v2.url}`);
    const engine = new DockerApi(SOCKET);
    const [first = '', second = ''] = [(await engine.image(v1.url))?.Id, (await engine.image(v2.url))?.Id];
    const exports = async () => (await readdir(join(node.folder, 'data'))).filter((name) => name.endsWith('.tar'));
    await stageImage(engine, backupDir(''), first, soon(), 'beacon');
    await stageImage(engine, backupDir(''), second, soon(), 'beacon-validator');
    expect(await exports()).toHaveLength(2);
    await removeStagedImage(backupDir(''), 'beacon');
    expect(await exports()).toEqual([expect.stringContaining(second.slice(-64))]);
  });

  it('restores the files that were in the container itself, and none of its volumes', async () => {
    await node.run(v1.url, '-v /srv/node/chain');
    const inside = (script: string) => sh(`docker exec ${NODE} sh -c '${script}'`);
    await inside('mkdir -m 700 /srv/node/keys; echo secret > /srv/node/keys/key; echo added:x:7: >> /etc/group');
    await inside('echo 1 > /srv/node/chain/height');
    const lastWrite = { 'before:stop_node': () => inside('echo final > /srv/node/keys/state') };
    expect(await node.agent.upgrade(v2, { at: lastWrite })).toMatchObject(COMPLETED);
    await inside('echo 2 > /srv/node/chain/height');
    expect(await node.agent.compensate(v2)).toMatchObject({ outcome: Outcome.ROLLED_BACK });
    const found = await inside(
      'cd /srv/node; stat -c %a keys; cat keys/key keys/state chain/height; tail -n1 /etc/group',
    );
    expect(found.split('\n')).toEqual(['700', 'secret', 'final', '2', 'added:x:7:']);
  });

  it('keeps one copy of an image for all attempts, and says so when that is damaged', async () => {
    await node.run(v1.url);
    await node.agent.upgrade(await nodeImage(registry, 'bad', { first: '[ "$1" = --version ] || exit 3' }));
    await node.agent.upgrade(v2);
    const archive = join(backupDir('attempt-2'), 'image.tar');
    expect(await stat(archive)).toMatchObject({ nlink: 2, mode: 0o100600 });
    await writeFile(archive, 'x'.repeat(4096));
    await sh('docker image prune --all --force');
    expect(await node.agent.rollBackLocally()).toMatchObject({ errorCode: 'backup_corrupt' });
    expect(await node.starts()).toHaveLength(3);
    expect(await runningChecksum()).toBe(v2.checksum);
  });

  it('takes over the export that was made when the upgrade was staged', async () => {
    await node.run(v1.url);
    const data = join(node.folder, 'data');
    const exports = async () => (await readdir(data)).filter((name) => name.endsWith('.tar'));
    const adapter = node.agent.adapter();
    const stage = () => adapter.acquireArtifact(v2, { signal: soon(), backupDirs: [], onProgress: () => undefined });
    await stage();
    await adapter.discardArtifact(v2);
    expect(await exports()).toEqual([]);
    await stage();
    const { ino } = await stat(join(data, (await exports())[0] ?? 'none'));
    await adapter.backupState(backupDir('staged'), [], soon());
    expect(await stat(join(backupDir('staged'), 'image.tar'))).toMatchObject({ ino, nlink: 1 });
  });

  it('leaves somebody else’s stopped .bak alone', async () => {
    await node.run(v1.url);
    await sh(`docker create --name ${NODE}.bak ${v1.url}`);
    expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
    await node.agent.confirm(v2);
    expect(await node.containers()).toEqual([...ALONE, `${NODE}.bak created`]);
  });
});

describe('what release 0.1.0 left', () => {
  /** Its backup, and its swap as far as the rename of the old container. */
  async function setAsideAsOfOld(): Promise<void> {
    const engine = new DockerApi(SOCKET);
    const container = (await engine.container(NODE)) ?? expect.unreachable();
    const image = (await engine.image(container.Image)) ?? expect.unreachable();
    const dir = backupDir('old');
    await mkdir(dir, { recursive: true });
    await writeContainerBackup(dir, { format: 1, container, image, imageChecksum: v1.checksum });
    await backUpFiles({
      backupDir: dir,
      artifactPath: null,
      configPaths: [],
      hashes: new FileHashes(),
      signal: soon(),
    });
    await sh(`docker update --restart no ${NODE}; docker stop ${NODE}; docker rename ${NODE} ${NODE}.bak`);
  }
  const LABELS = `--label ${ATTEMPT_LABEL}=old --label ${SERVICE_LABEL}=${NODE}`;

  it('loses its .bak container when the agent starts, and still restores after a prune', async () => {
    await node.run(v1.url, '--restart always --env KEY=1');
    const old = await docker.getContainer(NODE).inspect();
    await setAsideAsOfOld();
    await node.run(v2.url, LABELS);
    const { mtimeMs } = await stat(backupDir('old'));
    const adapter = node.agent.adapter();
    await adapter.prepare();
    expect(await node.containers()).toEqual(ALONE);
    expect((await stat(backupDir('old'))).mtimeMs).toBeCloseTo(mtimeMs, -1);
    await withoutRegistry(async () => {
      await sh('docker system prune --all --force');
      await adapter.restoreArtifact(backupDir('old'), soon());
      await adapter.start({ signal: soon(), stableMs: 100 });
    });
    expect(await differencesFrom(old)).toEqual([]);
    expect((await docker.getContainer(NODE).inspect()).HostConfig.RestartPolicy?.Name).toBe('always');
    expect(await runningChecksum()).toBe(v1.checksum);
  });

  it('gets the old container back when the swap was interrupted', async () => {
    await node.run(v1.url);
    const { Id } = await docker.getContainer(NODE).inspect();
    await setAsideAsOfOld();
    await sh(`docker create --name ${NODE}.new ${LABELS} ${v2.url}`);
    const adapter = node.agent.adapter();
    await adapter.prepare();
    await adapter.restoreArtifact(backupDir('old'), soon());
    expect(await node.containers()).toEqual([`${NODE} exited`]);
    expect((await docker.getContainer(NODE).inspect()).Id).toBe(Id);
  });

  it('reports a .bak that runs, and removes it with its backup once it is stopped', async () => {
    await node.run(v1.url);
    await setAsideAsOfOld();
    await node.run(v2.url, LABELS);
    await sh(`docker start ${NODE}.bak`);
    const adapter = node.agent.adapter();
    await adapter.prepare();
    expect((await adapter.status()).otherInstances).toEqual([`${NODE}.bak`]);
    await sh(`docker stop ${NODE}.bak`);
    await adapter.removeBackup(backupDir('old'));
    expect(await node.containers()).toEqual(ALONE);
    expect(await readdir(backupDir(''))).toEqual([]);
  });
});
