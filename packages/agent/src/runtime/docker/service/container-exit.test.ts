import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { containerInspect } from '../../../testing/docker/test-inspect.ts';
import type { ContainerView, DockerApi } from '../api/docker-api.ts';
import { type ContainerEvent, ExitRecord, hasCrashed } from './container-exit.ts';

const DIED: ContainerEvent = { action: 'die', signal: null };
const signalled = (signal: number): ContainerEvent[] => [{ action: 'kill', signal }, DIED];

function exited(
  ExitCode: number,
  more: { policy?: string; retries?: number; restarts?: number; oom?: boolean } = {},
): ContainerView {
  const RestartPolicy = { Name: more.policy ?? 'no', MaximumRetryCount: more.retries ?? 0 };
  const State = { ExitCode, OOMKilled: more.oom ?? false, Error: '', StartedAt: '2026-01-01T00:00:00Z' };
  return containerInspect({ State, RestartCount: more.restarts ?? 0, HostConfig: { RestartPolicy } }) as ContainerView;
}

describe('a container that has exited', () => {
  it.each([
    ['with an error', exited(2), [DIED]],
    ['with an error long ago', exited(1), []],
    ['after a reload signal', exited(1), signalled(1)],
    ['out of memory', exited(137, { oom: true }), []],
    ['by a kill from outside Docker', exited(137), [DIED]],
    ['after its last retry', exited(1, { policy: 'on-failure', retries: 3, restarts: 3 }), []],
  ])('has crashed: %s', (_, view, events) => {
    expect(hasCrashed(view, events)).toBe(true);
  });

  it.each([
    ['without an error', exited(0), [DIED]],
    ['with an error on TERM', exited(1), signalled(15)],
    ['by TERM', exited(143), []],
    ['by a stop that timed out', exited(137), signalled(9)],
    ['by a kill long ago', exited(137), []],
    ['in a crash loop that somebody ended', exited(1, { policy: 'unless-stopped' }), [DIED]],
    ['with retries left', exited(1, { policy: 'on-failure', retries: 3, restarts: 1 }), []],
  ])('was stopped: %s', (_, view, events) => {
    expect(hasCrashed(view, events)).toBe(false);
  });
});

it.each(['', '{"run":', '\0\0\0', '7'])('classifies an exit again when its record is damaged: %j', async (damaged) => {
  const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-exit-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'exit.json');
  await writeFile(path, damaged);
  const docker = { call: async () => [DIED] } as unknown as DockerApi;
  expect(await new ExitRecord(docker, path).of(exited(137))).toEqual({ crashed: true, exited: false });
  expect(JSON.parse(await readFile(path, 'utf8'))).toMatchObject({ crashed: true });
});
