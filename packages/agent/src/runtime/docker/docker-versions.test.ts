import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, globalAgent } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { containerInspect } from '../../testing/docker/test-inspect.ts';
import { DockerApi } from './api/docker-api.ts';
import { cloneNetworks } from './clone/clone-networks.ts';
import { refusalsOnHost } from './clone/refusals-on-host.ts';

const MAC = '02:42:ac:11:00:99';

interface Release {
  api: string;
  oldestApi: string;
  podman?: string;
}

interface Engine {
  readonly engine: DockerApi;
  /** The API version of each inspection. */
  readonly asked: string[];
  readonly pings: () => number;
  /** Closes the connections, as a restart does, and waits until the agent's ends have closed too. */
  readonly restart: () => Promise<void>;
}

/** Answers as the Engine API's version history says, for releases that Debian does not ship. */
async function engineOf(release: Release): Promise<Engine> {
  const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-engine-'));
  const asked: string[] = [];
  let pings = 0;
  const minor = (version: string): number => Number(version.split('.')[1]);
  const server = createServer((request, response) => {
    const [, version = release.api, path = ''] = /^(?:\/v([\d.]+))?(\/[^?]*)/.exec(request.url ?? '') ?? [];
    const accepted = minor(version) >= minor(release.oldestApi) && minor(version) <= minor(release.api);
    const Components = [{ Name: release.podman ? 'Podman Engine' : 'Engine', Version: release.podman }];
    const answers: Record<string, unknown> = {
      '/version': { ApiVersion: release.api, MinAPIVersion: release.oldestApi, Components },
      '/containers/json': [],
      '/containers/node/json': containerInspect({ Config: minor(version) < 52 ? { MacAddress: MAC } : {} }),
    };
    if (path === '/containers/node/json') asked.push(version);
    if (path === '/_ping') pings += 1;
    response.setHeader('server', release.podman ? `Libpod/${release.podman} (linux)` : 'Docker/28.0.0 (linux)');
    response.writeHead(accepted ? 200 : 400, { 'content-type': 'application/json', 'api-version': release.api });
    response.end(JSON.stringify(answers[path] ?? {}));
  });
  await once(server.listen(join(folder, 'docker.sock')), 'listening');
  onTestFinished(async () => {
    server.closeAllConnections();
    server.close();
    await rm(folder, { recursive: true });
  });
  const restart = async (): Promise<void> => {
    server.closeAllConnections();
    await vi.waitUntil(() => !Object.keys(globalAgent.freeSockets).some((name) => name.includes(folder)), {
      interval: 5,
    });
  };
  return { engine: new DockerApi(join(folder, 'docker.sock')), asked, pings: () => pings, restart };
}

it('keeps a chosen MAC address while Docker is upgraded under the agent', async () => {
  const release = { api: '', oldestApi: '' };
  const { engine, asked, restart } = await engineOf(release);
  for (const [api, oldestApi] of [
    ['1.41', '1.12'],
    ['1.51', '1.24'],
    ['1.52', '1.44'],
    ['1.100', '1.44'],
  ]) {
    Object.assign(release, { api, oldestApi });
    await restart();
    const container = await engine.container('node');
    expect(container && cloneNetworks(container).create.MacAddress).toBe(MAC);
  }
  expect(asked).toEqual(['1.41', '1.51', '1.51', '1.51']);
});

it('asks for the version once for calls that follow each other, and again after a second', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const { engine, pings } = await engineOf({ api: '1.41', oldestApi: '1.12' });
  for (let calls = 0; calls < 3; calls++) await engine.container('node');
  expect(pings()).toBe(1);
  vi.advanceTimersByTime(1_000);
  await engine.container('node');
  expect(pings()).toBe(2);
});

it('uses the oldest API of an engine that has dropped ours', async () => {
  const { engine, asked } = await engineOf({ api: '1.70', oldestApi: '1.55' });
  await engine.container('node');
  expect(asked).toEqual(['1.55']);
});

it('tells Docker from Podman without asking for its version', async () => {
  const isDocker = async (release: Release) => (await engineOf(release)).engine.isDocker(AbortSignal.timeout(60_000));
  expect(await isDocker({ api: '1.41', oldestApi: '1.12' })).toBe(true);
  expect(await isDocker({ api: '1.41', oldestApi: '1.24', podman: '4.9.3' })).toBe(false);
});

it.each([
  ['4.9.3', ['restart_policy_fixed']],
  ['5.0.3', ['restart_policy_fixed']],
  ['5.1.0-dev', []],
  ['5.10.1', []],
  ['6.0.0', []],
])('under Podman %s, a container with a restart policy is refused for %j', async (podman, codes) => {
  const { engine } = await engineOf({ api: '1.41', oldestApi: '1.24', podman });
  const container = containerInspect({ HostConfig: { RestartPolicy: { Name: 'always' } } });
  const question = { container, oldImage: { Config: null }, writableLayerLimit: null };
  const refusals = await engine.call('check', null, (docker) => refusalsOnHost(docker, question));
  expect(refusals.map(({ code }) => code)).toEqual(codes);
});
