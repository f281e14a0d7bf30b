import { Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import type { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { type CommandOptions, sh } from './test-agent.ts';
import { docker, startRegistry } from './test-container.ts';
import { NODE, type NodeImage, nodeImage, TestNode } from './test-node.ts';

const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };
const DRY_START = { payload: { dryStart: { args: ['--version'], timeoutMs: 20_000 } } };
const WRAPPER = { 'bin/entry.sh': '#!/bin/sh\nexec noded "$@"\n' };

let registry: TestRegistry;
let node: TestNode;
let images = 0;
beforeAll(async () => {
  registry = await startRegistry();
});
afterAll(() => registry.stop());
beforeEach(async () => {
  node = await TestNode.create();
});
afterEach(() => node.dispose());

const image = (parts: NodeImage = {}) => nodeImage(registry, `v${++images}`, parts);

/** Refused before the stop, and nothing is left of the check. */
async function expectRefusal(
  artifact: WantedArtifact,
  code: string,
  message: RegExp,
  options: CommandOptions = {},
): Promise<void> {
  const { State } = await docker.getContainer(NODE).inspect();
  expect(await node.agent.upgrade(artifact, options)).toMatchObject({
    failedAction: 'verify_artifact',
    errorCode: code,
    errorMessage: expect.stringMatching(message),
  });
  expect((await docker.getContainer(NODE).inspect()).State.StartedAt).toBe(State.StartedAt);
  expect(await node.containers()).toEqual([`${NODE} running`]);
}

/** An image that no registry knows: the vendor's, with a wrapper script. */
async function buildLocally(changes: string): Promise<string> {
  const { url } = await image({ files: WRAPPER });
  await sh(`docker create --name base ${url}; docker commit ${changes} base local:${images}; docker rm base`);
  return `local:${images}`;
}

describe('the trial run of an image', () => {
  it('refuses one that cannot run, or does not answer as the chain says', async () => {
    await node.run((await image()).url);
    await expectRefusal(await image({ first: `sh -c 'kill -ILL $$' || exit` }), 'not_executable', /SIGILL/);
    const noLoader = await image({ files: { 'bin/noded': '#!/lib/no-such-loader\n' } });
    await expectRefusal(noLoader, 'not_executable', /no such file/);
    await expectRefusal(await image({ first: 'echo bad build; exit 1' }), 'dry_start_failed', /bad build/, DRY_START);
  });

  it("asks for the version in its preset's way", async () => {
    await node.run((await image()).url);
    const next = await image({ first: 'if [ "$1" = version ]; then echo v1.0.0; exit; fi' });
    const result = await node.agent.upgrade(next, { payload: { preset: 'cosmos-sdk' } });
    expect(result).toMatchObject({ ...COMPLETED, trialOutput: expect.stringContaining('v1.0.0') });
  });

  it('has no network and none of the mounts or secret variables', async () => {
    await node.run((await image()).url, '-e VALIDATOR_KEY=secret -e NETWORK=main');
    const report = await image({
      first:
        'echo $(ls /sys/class/net | grep -c eth) $(ls -d /data /config 2>/dev/null) $VALIDATOR_KEY $NETWORK end; exit 1',
    });
    await expectRefusal(report, 'dry_start_failed', /\(0 main end\)/, DRY_START);
  });

  it('passes an image that needs its mounts as the present one does', async () => {
    const needsMounts = { first: '[ -e /config/node.conf ] || exit 127' };
    await node.run((await image(needsMounts)).url);
    expect(await node.agent.upgrade(await image(needsMounts), DRY_START)).toMatchObject(COMPLETED);
  });

  it('reaches the program behind an entrypoint script', async () => {
    const scripted = {
      files: { 'bin/docker-entrypoint.sh': '#!/bin/sh\nexec "$@"\n' },
      config: { Entrypoint: ['docker-entrypoint.sh'], Cmd: ['noded'] },
    };
    await node.run((await image(scripted)).url);
    await expectRefusal(
      await image({ ...scripted, first: `sh -c 'kill -ILL $$' || exit` }),
      'not_executable',
      /SIGILL/,
    );
  });
});

describe('an upgrade that would change how the container runs', () => {
  it('is refused when the uid changes, also under the same name, but not when the operator has set the user', async () => {
    const asApp = (uid: number) =>
      image({ config: { User: 'app' }, files: { 'etc/passwd': `app:x:${uid}:1000::/:/bin/sh\n` } });
    const [present, next] = [await asApp(1000), await asApp(1001)];
    await node.run(present.url);
    await expectRefusal(next, 'user_changed', /app \(uid 1000\).*app \(uid 1001\).*--user 1000:GID/);
    await sh(`docker rm --force ${NODE}`);
    await node.run(present.url, '--user 1000:1000');
    expect(await node.agent.upgrade(next)).toMatchObject(COMPLETED);
  });

  it('is refused when the new image lacks the script that the container is started with', async () => {
    await node.run(await buildLocally(''), '--entrypoint sh', '/bin/entry.sh');
    await expectRefusal(await image(), 'wrapper_dropped', /started with \/bin\/entry.sh.*Build your image/);
    expect(await node.agent.upgrade(await image({ files: WRAPPER }))).toMatchObject(COMPLETED);
  });

  it('is refused when it drops the ENTRYPOINT and USER of a locally built image', async () => {
    await node.run(await buildLocally(`-c 'ENTRYPOINT ["entry.sh"]' -c 'USER 1000'`));
    await expectRefusal(await image(), 'wrapper_dropped', /entry.sh of the locally built image.*uid 1000.*root/);
  });

  it('goes ahead when the vendor changes its own entrypoint, or the wrapper is mounted', async () => {
    await node.run((await image({ files: WRAPPER, config: { Entrypoint: ['entry.sh'] } })).url);
    expect(await node.agent.upgrade(await image())).toMatchObject(COMPLETED);
    await sh(`docker rm --force ${NODE}; echo 'exec noded' > ${node.folder}/config/run.sh`);
    await node.run(await buildLocally(''), '--entrypoint sh', '/config/run.sh');
    expect(await node.agent.upgrade(await image())).toMatchObject(COMPLETED);
  });

  it('is never refused when it is a rollback', async () => {
    const [first, second] = [await image({ config: { User: '1000' } }), await image({ config: { User: '1000' } })];
    await node.run(first.url);
    expect(await node.agent.upgrade(second)).toMatchObject(COMPLETED);
    await sh(`docker rm --force ${NODE}`);
    await node.run(await buildLocally(`-c 'ENTRYPOINT ["entry.sh"]'`));
    expect(await node.agent.upgrade(first)).toMatchObject(COMPLETED);
  });
});
