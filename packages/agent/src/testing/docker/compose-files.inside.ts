import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import type { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { sh } from './test-agent.ts';
import { docker, startRegistry } from './test-container.ts';
import { NODE, nodeImage, TestNode } from './test-node.ts';

const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };
const ROLLED_BACK = { outcome: Outcome.ROLLED_BACK };
const FLAGS = { containerArgs: { set: [{ name: '--cache', value: '$4' }], remove: ['--old'] } };

let registry: TestRegistry;
let repository: string;
let node: TestNode;
let v1: WantedArtifact;
let v2: WantedArtifact;
let v3: WantedArtifact;
let crashing: WantedArtifact;
beforeAll(async () => {
  registry = await startRegistry();
  repository = `${registry.address}/noded`;
  [v1, v2, v3] = [await nodeImage(registry, 'v1'), await nodeImage(registry, 'v2'), await nodeImage(registry, 'v3')];
  crashing = await nodeImage(registry, 'bad', { first: '[ "$1" = --version ] || exit 1' });
});
afterAll(() => registry.stop());
beforeEach(async () => {
  node = await TestNode.create();
});
afterEach(() => node.dispose());

const compose = (words: string) => sh(`cd ${node.folder}/project; docker-compose -p chain ${words}`);
const inspect = () => docker.getContainer(NODE).inspect();
const downAndUp = () => compose('down && docker-compose -p chain up -d');

/** Writes the project and starts it. @param lines of the node's service @returns its files */
async function up(lines: readonly string[], files: Readonly<Record<string, string>> = {}): Promise<object> {
  const all = [...lines, `container_name: ${NODE}`, 'restart: unless-stopped', `volumes: [${node.volumes.join(', ')}]`];
  const main = `version: "2.4"\n# Ours.\nservices:\n  node:\n${all.map((line) => `    ${line}\n`).join('')}`;
  await sh(`mkdir ${node.folder}/project`);
  for (const [name, text] of Object.entries({ 'docker-compose.yml': main, ...files }))
    await writeFile(join(node.folder, 'project', name), text);
  await compose('up -d');
  return projectFiles();
}

async function projectFiles(): Promise<Record<string, string>> {
  const folder = join(node.folder, 'project');
  return Object.fromEntries(
    await Promise.all((await readdir(folder)).map(async (name) => [name, await readFile(join(folder, name), 'utf8')])),
  );
}

async function expectRunning(checksum: string, version: string): Promise<void> {
  expect(await node.containers()).toEqual([`${NODE} running`]);
  expect(await node.agent.adapter().status()).toMatchObject({ runningChecksum: checksum, held: false });
  expect(await sh(`docker exec ${NODE} noded --version`)).toBe(`noded ${version}`);
}

describe('the files of a Compose project', () => {
  const withEnv = () => up([`image: ${repository}:\${TAG}`], { '.env': 'TAG=v1 # why\n' });

  it('keep the new version through down and up without the registry, and the old one after a rollback', async () => {
    const before = await withEnv();
    expect(await node.agent.upgrade(v2, { payload: { targetVersion: 'v2' } })).toMatchObject(COMPLETED);
    expect(await projectFiles()).toEqual({ ...before, '.env': `TAG=v2@${v2.checksum} # why\n` });
    await registry.stop();
    try {
      await downAndUp();
      await expectRunning(v2.checksum, 'v2');
      expect(await node.agent.rollBackLocally()).toMatchObject(COMPLETED);
      expect(await projectFiles()).toEqual(before);
      await downAndUp();
      await expectRunning(v1.checksum, 'v1');
    } finally {
      await registry.start();
    }
  });

  it('are restored after a bad release, wherever the agent is killed', async () => {
    const before = await withEnv();
    for (const point of [
      'after:install_artifact',
      'after:write_configs',
      'before-undo:write_configs',
      'after-undo:write_configs',
    ]) {
      expect(await node.agent.upgradeWithCrash(crashing, point), point).toMatchObject({
        ...ROLLED_BACK,
        errorCode: 'start_failed',
      });
      expect(await projectFiles(), point).toEqual(before);
      await expectRunning(v1.checksum, 'v1');
    }
  });

  it('get an override file instead, if they are to stay', async () => {
    const before = await withEnv();
    node.agent.settings = { compose: 'override' };
    expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
    expect(await projectFiles()).toEqual({
      ...before,
      'docker-compose.override.yml': expect.stringContaining(v2.checksum),
    });
    await downAndUp();
    await expectRunning(v2.checksum, 'v2');
    expect(await node.agent.compensate(v2)).toMatchObject(ROLLED_BACK);
    expect(await projectFiles()).toEqual(before);
  });
});

describe("a container's arguments", () => {
  const OLD = ['--port=1', '--old', 'x'];
  const NEW = ['--port=1', '--cache=$4'];
  const args = async () => (await inspect()).Config.Cmd;

  it.each(['a new image', 'the same image'])('change with %s, stay after up, and are rolled back', async (kind) => {
    const before = await up([`image: ${repository}:v1`, `command: --port=\${PORT} --old x`], { '.env': 'PORT=1\n' });
    const release = kind === 'a new image' ? v2 : v1;
    expect(await node.agent.upgrade(release, { payload: FLAGS })).toMatchObject(COMPLETED);
    expect(await args()).toEqual(NEW);
    await downAndUp();
    expect(await args()).toEqual(NEW);
    expect(await node.agent.compensate(release)).toMatchObject(ROLLED_BACK);
    expect([await args(), await projectFiles()]).toEqual([OLD, before]);

    expect(await node.agent.upgradeWithCrash(release, 'after:write_configs', { payload: FLAGS })).toMatchObject(
      COMPLETED,
    );
    expect(await node.agent.rollBackLocally()).toMatchObject(COMPLETED);
    expect([await args(), await projectFiles()]).toEqual([OLD, before]);
    await expectRunning(v1.checksum, 'v1');
  });

  it('stay changed when the container is pruned before its start', async () => {
    await node.run(v1.url, '', OLD.join(' '));
    const at = { 'before:start_node': () => sh('docker container prune --force') };
    expect(await node.agent.upgrade(v2, { payload: FLAGS, at })).toMatchObject(COMPLETED);
    expect(await args()).toEqual(NEW);
  });
});

describe('a locally built wrapper', () => {
  const dockerfile = (from: string, more = '') =>
    `${from}\nCOPY entry.sh /bin/\nRUN ["/bin/sh", "-c", "${more}busybox chmod +x /bin/entry.sh"]\nUSER 1000\nENTRYPOINT ["entry.sh"]\n`;
  const ENTRY = { 'entry.sh': '#!/bin/sh\nexec noded "$@"\n' };
  const wrapped = (more = '') =>
    up(['image: mine:local', 'build:', '  context: .', '  args:', `    - TAG=\${TAG}`], {
      ...{ ...ENTRY, '.env': 'TAG=v1\n' },
      Dockerfile: dockerfile(`ARG TAG\nFROM ${repository}:\${TAG}`, more),
    });

  async function expectWrapped(checksum: string, version: string): Promise<void> {
    await expectRunning(checksum, version);
    expect((await inspect()).Config).toMatchObject({ Image: 'mine:local', User: '1000', Entrypoint: ['entry.sh'] });
  }

  it('is rebuilt before the stop, and stays through up and the next build', async () => {
    const before = await wrapped();
    const { Image: first } = await inspect();
    const at = { 'before:stop_node': () => sh('docker images hoodcloud-build | grep hoodcloud-build') };
    expect(await node.agent.upgrade(v2, { at })).toMatchObject(COMPLETED);
    await node.agent.confirm(v2);
    await expectWrapped(v2.checksum, 'v2');
    await downAndUp();
    await expectWrapped(v2.checksum, 'v2');
    await compose('up -d --build');
    await expectWrapped(v2.checksum, 'v2');

    await sh('docker image prune --all --force');
    expect(await node.agent.rollBackLocally()).toMatchObject(COMPLETED);
    expect(await projectFiles()).toEqual(before);
    await downAndUp();
    await expectWrapped(first, 'v1');
  });

  it('returns to the earlier build after a bad release and after a rollback', async () => {
    await wrapped();
    await node.agent.upgrade(v2);
    await node.agent.confirm(v2);
    const [{ Image: built }, files] = [await inspect(), await projectFiles()];
    expect(await node.agent.upgradeWithCrash(crashing, 'after:install_artifact')).toMatchObject({
      ...ROLLED_BACK,
      errorCode: 'start_failed',
    });
    await expectWrapped(v2.checksum, 'v2');
    expect(await node.agent.upgrade(v3)).toMatchObject(COMPLETED);
    await expectWrapped(v3.checksum, 'v3');
    expect(await node.agent.rollBackLocally()).toMatchObject(COMPLETED);
    await downAndUp();
    await expectWrapped(v2.checksum, 'v2');
    expect([(await inspect()).Image, await projectFiles()]).toEqual([built, files]);
  });

  it('that does not build leaves the node running', async () => {
    const before = await wrapped('noded --version | busybox grep -q v1 && ');
    const { Id } = await inspect();
    expect(await node.agent.upgrade(v2)).toMatchObject({ errorCode: 'build_failed', failedAction: 'acquire_artifact' });
    expect([(await inspect()).Id, await projectFiles(), await node.starts()]).toEqual([Id, before, ['v1 old']]);
  });

  it('is rebuilt without Compose from the context in agent.yaml', async () => {
    const context = join(node.folder, 'config');
    await writeFile(join(context, 'Dockerfile'), dockerfile(`FROM ${repository}:v1`));
    await writeFile(join(context, 'entry.sh'), ENTRY['entry.sh']);
    await sh(`docker build -q -t mine:local ${context}`);
    await node.run('mine:local');
    expect(await node.agent.upgrade(v2)).toMatchObject({ errorCode: 'wrapper_dropped' });
    node.agent.settings = { build: { context } };
    expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
    await expectWrapped(v2.checksum, 'v2');
  });
});
