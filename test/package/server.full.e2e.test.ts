import { execFile } from 'node:child_process';
import type { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { connect } from 'node:tls';
import { ensureCertificate } from '@hoodcloud/controlplane/server/certificate-authority';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { createTestDatabase, type TestDatabase } from '@hoodcloud/testkit/postgres';
import { startTestTemporal, type TestTemporal } from '@hoodcloud/testkit/temporal';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Installation, poll } from '../compat/installation.ts';
import { Child } from '../e2e/stack/child.ts';
import type { TinyHost } from '../e2e/stack/tiny-host.ts';
import { type InstalledPackage, installPackage } from './installed-package.ts';

// One fleet goes from 0.1.0's `npm start` to `hoodcloud server`, to a restored copy, and to external data stores. The
// tests are the steps of that story, and each needs the one before.

const SET_UP_MS = 1_200_000;
const DAY_MS = 86_400_000;

const site = new Installation();
let installed: InstalledPackage;
let releases: ArtifactServer;
let external: { database?: TestDatabase; temporal?: TestTemporal } = {};
let env: NodeJS.ProcessEnv;
let folder: string;
let dataDir: string;
let gatewayPort: number;
let server: Child | undefined;
let hosts: TinyHost[];
let rollout: string;

function run(program: 'hoodcloud' | 'hoodctl', ...words: string[]): Promise<{ code: unknown; output: string }> {
  return new Promise((done) =>
    execFile(installed.bin(program), words, { env }, (error, stdout, stderr) =>
      done({ code: error?.code ?? 0, output: stdout + stderr }),
    ),
  );
}

const serverCommand = (...words: string[]) => run('hoodcloud', 'server', ...words, '--data-dir', dataDir);
const says = (code: number, text: string) => ({ code, output: expect.stringContaining(text) });

async function startServer(): Promise<void> {
  const command = [installed.bin('hoodcloud'), 'server', '--data-dir', dataDir, '--gateway-listen'] as const;
  const log = join(folder, `server-${Date.now()}.log`);
  const child = new Child('hoodcloud server', [...command, `127.0.0.1:${gatewayPort}`], env, log);
  server = child;
  child.start();
  await until('the server to be ready', async () => !child.running || child.log().includes('Ready.'));
  if (!child.running) throw new Error(child.log());
  await site.untilReporting(hosts, new Date());
}

/** The certificate that the gateway presents, verified against the server's CA. */
async function servedCertificate(): Promise<X509Certificate | undefined> {
  const ca = readFileSync(join(dataDir, 'tls/ca.crt'));
  const socket = connect({ host: '127.0.0.1', port: gatewayPort, ca, ALPNProtocols: ['h2'] });
  await once(socket, 'secureConnect');
  const certificate = socket.getPeerX509Certificate();
  socket.destroy();
  return certificate;
}

/** Lets the rollout upgrade one more host, and pauses it again. */
async function upgradeOneHost(start: () => Promise<unknown>): Promise<void> {
  const waiting = hosts.filter((host) => host.journal('starts').length === 1);
  for (const host of waiting) host.stopSlowly();
  await start();
  await poll('a node to be stopping', async () => waiting.some((host) => host.isClosing()));
  await site.hoodctl.does('rollout', 'pause', rollout, '--reason', 'maintenance');
  for (const host of waiting) host.stopAtLast();
  const succeeded_nodes = hosts.length - waiting.length + 1;
  expect(await site.untilStatus(rollout, 'paused')).toMatchObject({ succeeded_nodes });
}

const resume = () => site.hoodctl.does('rollout', 'resume', rollout);

beforeAll(async () => {
  releases = await ArtifactServer.listen();
  installed = await installPackage();
  await site.startRelease('0.1.0');
  hosts = await site.addChain('tiny', 4);
  await upgradeOneHost(async () => {
    rollout = await site.rollOut('tiny', releases, 'runs', '--strategy', 'rolling', '--batch-size', '1');
  });
  const { config_dir, url, gateway } = site.plane.state;
  await site.plane.stop();
  dataDir = dirname(config_dir);
  folder = dirname(dataDir);
  gatewayPort = Number(gateway.split(':')[1]);
  const { PATH, HOODCLOUD_TEMPORAL_BIN } = process.env;
  env = { PATH, HOODCLOUD_TEMPORAL_BIN, HOME: join(folder, 'home'), HOODCLOUD_API_PORT: new URL(url).port };
}, SET_UP_MS);

afterAll(async () => {
  await server?.stop();
  await site.dispose();
  await Promise.all([releases?.close(), external.database?.drop(), external.temporal?.dispose()]);
  installed?.dispose();
});

it('opens the data directory of 0.1.0, with its API key and its agents, and logs hoodctl in', async () => {
  await startServer();
  expect(await run('hoodctl', 'node', 'list')).toEqual(says(0, 'tiny-3'));
  expect(await serverCommand()).toEqual(says(1, `Another hoodcloud process is using ${dataDir}`));
});

it('serves agents over TLS, and renews a certificate that is about to expire without a restart', async () => {
  const [host] = hosts;
  const file = JSON.parse(readFileSync(host.agentFile, 'utf8'));
  writeFileSync(join(folder, 'ca.crt'), readFileSync(join(dataDir, 'tls/ca.crt')));
  file.control_plane.tls = { ca_file: join(folder, 'ca.crt') };
  writeFileSync(host.agentFile, JSON.stringify(file));
  await host.agent.stop();
  host.agent.start();
  await site.untilReporting([host], new Date());

  const first = await servedCertificate();
  await ensureCertificate(join(dataDir, 'tls'), ['127.0.0.1'], new Date(Date.now() - 80 * DAY_MS));
  await until('a renewed certificate', async () => {
    const served = await servedCertificate();
    return served?.serialNumber !== first?.serialNumber && Date.parse(served?.validTo ?? '') > Date.now() + 80 * DAY_MS;
  });
});

it('restarts Postgres and Temporal when they are killed, and the rollout goes on', async () => {
  const children = () => readFileSync(`/proc/${server?.pid}/task/${server?.pid}/children`, 'utf8').trim().split(' ');
  const killed = children();
  expect(killed).toHaveLength(2);
  for (const pid of killed) process.kill(Number(pid), 'SIGKILL');
  await until('both to run again', async () => {
    return readFileSync(join(dataDir, 'hoodcloud.log'), 'utf8').match(/is running again/g)?.length === 2;
  });
  await site.untilReporting(hosts, new Date());
  await upgradeOneHost(resume);
});

it('restores a backup of the running server elsewhere, where hosts reconnect and the rollout goes on', async () => {
  const backup = join(folder, 'running.tar.gz');
  expect(await serverCommand('backup', backup)).toEqual(says(0, backup));
  expect(statSync(backup).mode & 0o777).toBe(0o600);
  expect(await serverCommand('backup', backup)).toEqual(says(1, 'exists'));
  expect(await serverCommand('restore', backup, '--force')).toEqual(says(1, 'Stop it first'));
  await server?.stop();
  expect(await serverCommand('restore', backup)).toEqual(says(1, 'already has data'));
  const damaged = join(folder, 'damaged.tar.gz');
  writeFileSync(damaged, readFileSync(backup).subarray(0, -4));
  expect(await serverCommand('restore', damaged, '--force')).toEqual(says(1, 'cannot be read as a backup'));
  expect(existsSync(join(dataDir, 'postgres/data/PG_VERSION'))).toBe(true);

  dataDir = join(folder, 'restored');
  expect(await serverCommand('restore', backup)).toEqual(says(0, 'Restored'));
  await startServer();
  expect(await run('hoodctl', 'node', 'list')).toEqual(says(0, 'tiny-3'));
  await upgradeOneHost(resume);
});

it('moves to an external Postgres and Temporal, where the rollout finishes', async () => {
  const database = await createTestDatabase({ template: 'empty', migrate: async () => undefined });
  external = { database };
  external.temporal = await startTestTemporal();
  await server?.stop();
  const backup = join(folder, 'stopped.tar.gz');
  const settings = `DATABASE_URL: ${database.url}\nTEMPORAL_ADDRESS: ${external.temporal.address}\n`;
  writeFileSync(join(dataDir, 'settings.yaml'), settings);
  expect(await serverCommand()).toEqual(says(1, 'the data is still in the embedded Postgres'));
  expect(await serverCommand('backup', backup)).toEqual(says(0, backup));
  expect(await serverCommand('restore', backup, '--force')).toEqual(says(0, 'the external Postgres'));

  await startServer();
  expect(readFileSync(`/proc/${server?.pid}/task/${server?.pid}/children`, 'utf8')).toBe('');
  await resume();
  expect(await site.untilStatus(rollout, 'completed', 'failed')).toMatchObject({ succeeded_nodes: 4 });
  for (const host of hosts) expect(host.journal('starts')).toEqual(['v1 runs', 'v2 runs']);
});
