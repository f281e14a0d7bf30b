import { readFileSync } from 'node:fs';
import { ArtifactKind, CommandType, Operation } from '@hoodcloud/contracts/wire/agent-v1';
import { pino } from 'pino';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { checksumOf } from '../host/file-hash.ts';
import { bootId } from '../host/process-table.ts';
import { oneAtATime } from '../host/timers.ts';
import { ProcessHost } from '../testing/process-host.ts';
import { AT_FORK, at, NAMED, STAYED_DOWN, validator } from '../testing/upgrade/validator-scene.ts';
import { ServiceWatch } from './service-watch.ts';
import { intentFile } from './state-file.ts';

vi.setConfig({ testTimeout: 90_000 });

const { STAGE, UPGRADE } = Operation;
const PATIENT = { timeout: 20_000, interval: 20 };

/** A validator whose agent takes no look between commands, so that only one within a command can count. */
async function watched() {
  const scene = await validator();
  const { agent } = scene;
  const service = agent.service();
  await service.parts.intent.write({ state: 'run', sinceMs: 0, wasEnabled: true, bootId: await bootId() });
  const watch = new ServiceWatch(agent.stateDir, pino({ level: 'silent' }));
  await watch.checkBoot(service, oneAtATime());
  agent.watchDuring = watch.during;
  const hear = (holderRuns, holderSeenMsAgo = 0) =>
    watch.onRules({ validator: true, bans: [{ binaryName: 'node', holder: 'other', holderRuns, holderSeenMsAgo }] });
  return { ...scene, service, hear };
}

describe('while a command waits for its download', () => {
  it('a standby takes over, and later exits for its fork, which starts it', async () => {
    const { agent, host, service, hear, fail } = await watched();
    const takeOver = async () => {
      const uptimeMs = Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]) * 1000;
      host.shows = { ...host.shows, mainPidStartedAt: Math.round((uptimeMs - 5_000) / 10) };
      hear(false, 20_000);
      await vi.waitFor(() => expect(service.ban?.isOutdated).toBe(true), PATIENT).finally(fail);
    };
    await agent.send(STAGE, AT_FORK, at('before:acquire_artifact', takeOver));
    expect(await agent.send(UPGRADE, AT_FORK)).toMatchObject({ runningChecksum: agent.target });
  });

  it.each([
    ['staging', STAGE, {}],
    ['an upgrade', UPGRADE, STAYED_DOWN],
  ])('a validator that fails and is replaced is locked at once: %s', async (_, operation, result) => {
    const { agent, host, hear, fail } = await watched();
    let wasLocked = false;
    const failOver = async () => {
      fail();
      hear(true);
      await vi.waitFor(() => expect(host.held).toBe(true), PATIENT);
      wasLocked = true;
    };
    expect(await agent.send(operation, NAMED, at('before:acquire_artifact', failOver))).toMatchObject(result);
    expect([wasLocked, host.held, agent.starts()]).toEqual([true, true, 0]);
  });

  it('the running agent notices that its node was started', async () => {
    const host = await ProcessHost.make();
    onTestFinished(() => host.dispose());
    await host.startAgent();
    const content = 'a release that never arrives';
    const url = host.releases.publish('slow', content, { kind: 'stall', afterBytes: 1 });
    const artifact = { kind: ArtifactKind.FILE, url, checksum: checksumOf(content) };
    const upgrade = { attemptId: 'slow', operation: STAGE, binaryName: 'node', artifact };
    host.gateway.command({ commandId: 'slow', type: CommandType.UPGRADE, expiresInMs: 120_000, upgrade });
    await vi.waitFor(() => expect(host.releases.requestsFor('slow')).toHaveLength(1), PATIENT);

    const intent = intentFile(host.config.state_dir, 'node');
    await intent.write({ state: 'stopped', sinceMs: 0 });
    await vi.waitFor(() => expect(intent.read()?.state).toBe('run'), PATIENT);
    expect(host.gateway.all('commandResult')).toEqual([]);
  });
});

it('no look is taken between the stop and the start of an upgrade', async () => {
  const { agent } = await validator();
  let isWatched = false;
  agent.watchDuring = async (_, work) => {
    isWatched = true;
    return work().finally(() => {
      isWatched = false;
    });
  };
  const unwatched = [];
  await agent.send(UPGRADE, {}, async (point) => {
    if (point.startsWith('during:') && !isWatched) unwatched.push(point.slice('during:'.length));
  });
  expect(unwatched).toEqual(['stop_node', 'install_artifact', 'reload_daemon', 'start_node']);
});
