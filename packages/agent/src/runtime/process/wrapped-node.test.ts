import { copyFile, mkdir, mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { bundledProgram } from '@hoodcloud/testkit/bundled-program';
import { afterAll, beforeAll, expect, it, type TestContext, vi } from 'vitest';
import { FileHashes } from '../../host/file-hash.ts';
import { ageMs } from '../../host/process-table.ts';
import type { ArtifactBehaviour } from '../../testing/conformance/contract-case.ts';
import { layFileReleases } from '../../testing/runtime/file-releases.ts';
import { runUpgrade } from '../../testing/upgrade/run-upgrade.ts';
import { ProcessAdapter } from './process-adapter.ts';

vi.setConfig({ testTimeout: 90_000, hookTimeout: 60_000 });
const PATIENT = { timeout: 60_000 };
const STABLE_MS = 1_200;

let server: ArtifactServer;
let root: string;
beforeAll(async () => {
  server = await ArtifactServer.listen();
  root = await mkdtemp(join(tmpdir(), 'hoodcloud-wrapped-'));
  await writeFile(join(root, 'supervisor.mjs'), await bundledProgram(new URL('./supervisor-main.ts', import.meta.url)));
});
afterAll(async () => {
  await server.close();
  await rm(root, { recursive: true });
});

/** A started service whose main process is a shell. `$NODE` runs the installed binary, and `$COPY` a copy of it. */
async function wrappedBy({ onTestFinished }: TestContext, wrapper: string) {
  const folder = await mkdtemp(join(root, 'service-'));
  const { installPath, script, offer, installedChecksum } = await layFileReleases(folder, server);
  const dataDir = join(folder, 'data');
  await mkdir(dataDir);
  await copyFile(installPath, `${installPath}.old`);
  const adapter = new ProcessAdapter(
    {
      binaryName: 'node',
      installPath,
      dataDir,
      configRoots: [],
      allowHttpHosts: ['127.0.0.1'],
      stateDir: join(folder, 'state'),
      runtime: {
        type: 'process',
        command: ['/bin/bash', '-c', `${wrapper}; exit 1`],
        cwd: folder,
        env: { NODE: `${installPath} ${script}`, COPY: `${installPath}.old ${script}` },
        user: null,
        stop_signal: 'SIGTERM',
        restart_delay_ms: 200,
        autostart: true,
      },
    },
    { hashes: new FileHashes(), supervisorCommand: [process.execPath, join(root, 'supervisor.mjs')] },
  );
  onTestFinished(() => adapter.shutDown(AbortSignal.timeout(PATIENT.timeout)));
  await adapter.prepare();
  const upgrade = async (behaviour: ArtifactBehaviour, startMs = PATIENT.timeout) => {
    const artifact = await offer(behaviour);
    const backupDir = join(dataDir, '.upgrade-backup', behaviour);
    return { artifact, ...(await runUpgrade(adapter, artifact, backupDir, { stableMs: STABLE_MS, startMs })) };
  };
  /** Resolves with the status in which the node has run for its stable time. */
  const settled = () =>
    vi.waitUntil(async () => {
      const status = await adapter.status();
      return status.nodeProcess && (await ageMs(status.nodeProcess)) >= STABLE_MS && adapter.status();
    }, PATIENT);
  return { adapter, folder, installedChecksum, upgrade, settled };
}

it.concurrent('waits for the node behind a slow script, in the undo and in the upgrade', async (context) => {
  const { adapter, installedChecksum, upgrade, settled } = await wrappedBy(context, 'sleep 2; $NODE');
  await settled();
  expect(await upgrade('crashes')).toMatchObject({ outcome: 'rolled_back', failure: { code: 'start_failed' } });
  expect((await adapter.status()).runningChecksum).toBe(installedChecksum);

  const { outcome, artifact } = await upgrade('runs');
  const { runningChecksum, nodeProcess } = await adapter.status();
  expect([outcome, runningChecksum]).toEqual(['completed', artifact.checksum]);
  expect(nodeProcess && (await ageMs(nodeProcess))).toBeGreaterThanOrEqual(STABLE_MS);
});

it.concurrent('reports no checksum while only the wrapper runs, and a node that dies behind it', async (context) => {
  const { adapter, folder, settled } = await wrappedBy(
    context,
    'while true; do until rm go 2>/dev/null; do sleep 0.05; done; $NODE; done',
  );
  await context.expect.poll(() => adapter.status(), PATIENT).toMatchObject({ state: 'running' });
  expect(await adapter.status()).toMatchObject({ runningChecksum: null, nodeProcess: null, crashed: false });

  await writeFile(join(folder, 'go'), '');
  const { nodeProcess, mainPid } = await settled();
  if (!nodeProcess) throw new Error('the node has exited');
  process.kill(nodeProcess.pid, 'SIGTERM');
  await context.expect
    .poll(() => adapter.status(), PATIENT)
    .toMatchObject({ runningChecksum: null, crashed: true, mainPid });

  await writeFile(join(folder, 'go'), '');
  expect(await settled()).toMatchObject({ restarts: 1, crashed: false, mainPid });
});

it.concurrent('undoes a release that dies behind a wrapper that lives on', async (context) => {
  const { upgrade, settled } = await wrappedBy(context, '$NODE; sleep 3600');
  await settled();
  expect(await upgrade('crashes', 6_000)).toMatchObject({
    outcome: 'rolled_back',
    failure: { code: 'start_failed', message: expect.stringContaining('panic: bad data') },
  });
});

it.concurrent('counts the stable time from the exec of a script, not from its start', async (context) => {
  const { upgrade, settled, folder } = await wrappedBy(context, 'sleep 4; touch about-to-exec; exec $NODE');
  await settled();
  expect(await upgrade('runs')).toMatchObject({ outcome: 'completed' });
  expect(Date.now() - (await stat(join(folder, 'about-to-exec'))).mtimeMs).toBeGreaterThanOrEqual(STABLE_MS);
});

it.concurrent('says that a script runs another copy of the node', async (context) => {
  const { installedChecksum, upgrade, settled } = await wrappedBy(context, '$COPY');
  expect((await settled()).runningChecksum).toBe(installedChecksum);
  expect(await upgrade('runs')).toMatchObject({ outcome: 'rolled_back', failure: { code: 'wrong_artifact_running' } });
});
