import { Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import type { TestRegistry } from '@hoodcloud/testkit/docker-lab/test-registry';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { stopService } from '../../lifecycle/stop-service.ts';
import type { WantedArtifact } from '../../runtime/contract/runtime-adapter.ts';
import { servicesInMemory } from '../fake/service-in-memory.ts';
import { sh } from './test-agent.ts';
import { docker, startRegistry } from './test-container.ts';
import { NODE, nodeImage, TestNode } from './test-node.ts';

const PATIENT = { timeout: 60_000 };
const COMPLETED = { outcome: Outcome.COMPLETED, errorMessage: '' };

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

const status = () => node.agent.adapter().status();
const untilStarted = () => expect.poll(() => node.starts(), PATIENT).toEqual(['v1 old']);
const policy = async () => (await docker.getContainer(NODE).inspect()).HostConfig.RestartPolicy?.Name;

describe('a container that is down', () => {
  it('has crashed when it exited with an error, and an upgrade starts it', async () => {
    await node.run(v1.url);
    await sh(`touch ${node.folder}/data/exit-2; docker wait ${NODE}`);
    expect(await status()).toMatchObject({ state: 'stopped', crashed: true, wantedRunning: true });
    expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
    expect(await status()).toMatchObject({ state: 'running', crashed: false, runningChecksum: v2.checksum });
  });

  it('stays stopped after stop-node, although it had crashed and was locked', async () => {
    await node.run(v1.url);
    await sh(`touch ${node.folder}/data/exit-2; docker wait ${NODE}`);
    const [adapter, signal] = [node.agent.adapter(), AbortSignal.timeout(PATIENT.timeout)];
    const service = servicesInMemory()(adapter);
    await stopService(service, { purpose: 'ban', signal });
    await stopService(service, { purpose: 'by_hand', signal });
    await adapter.release();
    expect(await service.observe()).toMatchObject({ intent: { state: 'stopped' }, status: { crashed: false } });
  });

  it('has not started, although a busy Docker still reports it as running', async () => {
    await node.run(v1.url);
    const { Pid } = (await docker.getContainer(NODE).inspect()).State;
    const shim = (await sh(`ps -o ppid= -p ${Pid}`)).trim();
    await sh(`kill -STOP ${shim}; kill -KILL ${Pid}`);
    try {
      const start = node.agent.adapter().start({ stableMs: 200, signal: AbortSignal.timeout(2_000) });
      await expect(start).rejects.toMatchObject({ code: 'start_failed' });
      expect((await docker.getContainer(NODE).inspect()).State.Running).toBe(true);
    } finally {
      await sh(`kill -CONT ${shim}`);
    }
  });

  it('stays stopped after a manual stop, even with an error code and after Docker lost the events', async () => {
    await node.run(v1.url, '--env TERM_STATUS=1');
    await untilStarted();
    await sh(`docker stop ${NODE}`);
    expect(await status()).toMatchObject({ state: 'stopped', crashed: false, wantedRunning: false });
    await sh('systemctl restart docker.service');
    expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
    expect(await status()).toMatchObject({ state: 'stopped', crashed: false, installedChecksum: v2.checksum });
  });

  it('was stopped when Docker killed it, and has crashed when something else did', async () => {
    await node.run(v1.url);
    await sh(`docker kill ${NODE}; docker wait ${NODE}`);
    expect(await status()).toMatchObject({ state: 'stopped', crashed: false });
    await sh(`docker start ${NODE}; kill -KILL $(docker inspect -f '{{.State.Pid}}' ${NODE}); docker wait ${NODE}`);
    expect(await status()).toMatchObject({ state: 'stopped', crashed: true });
  });
});

describe('a container that runs', () => {
  it('shows its health check, and one that is still starting is upgraded', async () => {
    await node.run(v1.url, `--health-cmd 'test -e /data/ready' --health-interval 200ms --health-start-period 10m`);
    expect(await node.agent.upgrade(v2)).toMatchObject(COMPLETED);
    expect((await status()).healthCheck).toEqual({ status: 'starting', startPeriodMs: 600_000 });
    await sh(`touch ${node.folder}/data/ready`);
    await expect.poll(async () => (await status()).healthCheck?.status, PATIENT).toBe('healthy');
  });

  it('names its copy but not its sidecar, and is not upgraded beside the copy', async () => {
    await node.run(v1.url, '', 'start');
    await node.run(v1.url, '--entrypoint sleep', '9999', 'sidecar');
    expect(await status()).toMatchObject({ otherInstances: [] });
    expect(await status()).not.toHaveProperty('healthCheck');
    await node.run(v2.url, '', 'start --port 2', 'copy');
    expect(await status()).toMatchObject({ otherInstances: ['copy'] });
    expect(await node.agent.upgrade(v2)).toMatchObject({
      errorCode: 'fence_violated',
      failedAction: 'verify_artifact',
    });
    await sh('docker stop copy');
    expect(await status()).toMatchObject({ otherInstances: [], runningChecksum: v1.checksum });
  });

  it('keeps its restart policy while it ignores the stop signal, and returns once the operator stops it', async () => {
    await node.run(v1.url, '--restart unless-stopped --entrypoint sh', `-c 'noded; true'`);
    await untilStarted();
    let overran = false;
    const at = { 'before-undo': async () => (overran = true) };
    const result = node.agent.upgrade(v2, { at, payload: { budgets: { stopMs: 5_000, stableMs: 300 } } });
    await expect.poll(() => overran, PATIENT).toBe(true);
    expect(await policy()).toBe('unless-stopped');
    expect((await status()).state).toBe('stopping');
    await sh(`docker restart -t 0 ${NODE}`);
    expect(await result).toMatchObject({
      outcome: Outcome.ROLLED_BACK,
      errorCode: 'stop_overrun',
      errorMessage: expect.stringMatching(/PID 1 \(sh\) ignores SIGTERM.*docker top validator/),
    });
    expect(await status()).toMatchObject({ state: 'running', held: false, runningChecksum: v1.checksum });
    expect(await policy()).toBe('unless-stopped');
  });
});

describe("a container's image", () => {
  it('is named only if it came from that repository', async () => {
    await node.run(v1.url);
    expect((await status()).image).toBe(v1.url);
    await sh(`docker rm -f ${NODE}; docker tag ${v1.url} local/node:1.0`);
    await node.run('local/node:1.0');
    expect((await status()).image).toBeUndefined();
    await sh(`docker rm -f ${NODE}; docker rmi local/node:1.0`);
  });
});
