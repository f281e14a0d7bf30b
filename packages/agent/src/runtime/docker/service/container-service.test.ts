import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { FileHashes } from '../../../host/file-hash.ts';
import { containerInspect } from '../../../testing/docker/test-inspect.ts';
import { DockerApi } from '../api/docker-api.ts';
import { DockerAdapter } from '../docker-adapter.ts';

/** Docker's answer under an AppArmor profile that forbids signals. A real daemon cannot be made to give it here. */
const REFUSAL = 'cannot stop container: node: permission denied';

async function adapterOf(State: object): Promise<DockerAdapter> {
  const stateDir = await mkdtemp(join(tmpdir(), 'hoodcloud-engine-'));
  const server = createServer(({ url = '' }, response) => {
    const isStop = url.includes('/stop');
    response.writeHead(isStop ? 500 : 200, { 'content-type': 'application/json' });
    if (url.includes('/events')) response.end();
    else if (url.includes('/containers/json')) response.end('[]');
    else response.end(JSON.stringify(isStop ? { message: REFUSAL } : { ...containerInspect(), HostConfig: {}, State }));
  });
  await once(server.listen(join(stateDir, 'docker.sock')), 'listening');
  onTestFinished(async () => {
    server.close().closeAllConnections();
    await rm(stateDir, { recursive: true });
  });
  return new DockerAdapter(
    { binaryName: 'node', container: 'node', configRoots: [], stateDir },
    { engine: new DockerApi(join(stateDir, 'docker.sock')), hashes: new FileHashes() },
  );
}

it('a stop that Docker refuses fails with Docker’s error, not as a node that ignores its signal', async () => {
  const State = { Status: 'running', Running: true, Pid: process.pid, StartedAt: '2026-01-01T00:00:00Z' };
  const adapter = await adapterOf(State);
  await expect(adapter.stop(AbortSignal.timeout(20_000))).rejects.toThrow(REFUSAL);
});

it('an operator’s stop of a crashed container counts until its next crash', async () => {
  const ranAt = (time: string) => ({ StartedAt: time, FinishedAt: time });
  const State = { Status: 'exited', Pid: 0, ExitCode: 2, Error: '', ...ranAt('2026-01-01T00:00:00Z') };
  const adapter = await adapterOf(State);
  expect((await adapter.status()).crashed).toBe(true);
  await adapter.stop(AbortSignal.timeout(20_000), true);
  expect(await adapter.status()).toMatchObject({ crashed: false, wantedRunning: false });
  Object.assign(State, ranAt('2026-01-02T00:00:00Z'));
  expect((await adapter.status()).crashed).toBe(true);
});
