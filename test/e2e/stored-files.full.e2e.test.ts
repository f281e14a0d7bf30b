import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { manifestFor, writeChain, writeManifest } from './stack/chain-folder.ts';
import type { Child } from './stack/child.ts';
import { ControlPlane, ROLES } from './stack/control-plane.ts';
import { Stack } from './stack/stack.ts';
import { sharedStores } from './stack/stores.ts';
import type { TinyHost } from './stack/tiny-host.ts';
import { releaseOf, type TinyRelease, tinyRelease } from './stack/tiny-release.ts';

const MINUTE = 60_000;
const MB = 2 ** 20;
const FILE_MB = 200;
const OLD = tinyRelease('v1');
/** Twenty hosts on one machine share its disk and cores. */
const BUDGETS = { acquire_seconds: 1800, verify_seconds: 600, install_seconds: 600, start_seconds: 600 };
const AT_ONCE = ['--strategy', 'all_at_once'];

const builds = mkdtempSync(join(tmpdir(), 'hoodcloud-builds-'));
let origin: ArtifactServer;
let stack: Stack;
let second: ControlPlane;

beforeAll(async () => {
  origin = await ArtifactServer.listen();
  const env = { HOODCLOUD_SOURCE_PRIVATE_ORIGINS: origin.origin };
  const stores = await sharedStores();
  stack = await Stack.open(stores, env);
  second = await ControlPlane.start({ programs: stack.programs, ...stores, env, beside: stack.plane });
}, 10 * MINUTE);

afterAll(async () => {
  await second?.dispose();
  await stack?.dispose();
  await origin?.close();
  rmSync(builds, { recursive: true });
}, 5 * MINUTE);

function largeRelease(version: string): TinyRelease {
  const { content } = tinyRelease(version);
  return releaseOf(version, Buffer.concat([content, randomBytes(FILE_MB * MB), Buffer.from(`\n${version} runs\n`)]));
}

/** Every other host connects to the second gateway. */
async function fleetOnBothGateways(chain: string, size: number): Promise<TinyHost[]> {
  writeChain(stack.plane.configDir, chain, { known: [OLD], budgets: BUDGETS });
  const hosts = Array.from({ length: size }, () => stack.bareHost(chain));
  for (const [index, host] of hosts.entries()) {
    host.install(OLD);
    const settings = readFileSync(host.agentFile, 'utf8');
    if (index % 2 === 1) writeFileSync(host.agentFile, settings.replace(stack.plane.gateway, second.gateway));
    await host.join();
    host.agent.start();
  }
  for (const host of hosts) await stack.untilKnown(host, OLD);
  return hosts;
}

/** Starts to measure a process. @returns a function that reports its resident memory then, and its peak since, in MB */
function watchMemory({ pid }: Child): () => { readonly before: number; readonly peak: number } {
  const read = (field: string): number =>
    Math.round(Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024);
  const before = read('VmRSS');
  let peak = before;
  const timer = setInterval(() => {
    peak = Math.max(peak, read('VmRSS'));
  }, 50).unref();
  return () => {
    clearInterval(timer);
    return { before, peak };
  };
}

it(
  'twenty hosts on two gateways take a release of 200 MB while its origin sees one download',
  async () => {
    const hosts = await fleetOnBothGateways('twenty', 20);
    const release = largeRelease('v2');
    const manifest = manifestFor('twenty', release, origin.publish('v2', release.content));
    const gateways = [stack.plane, second].map((plane) => watchMemory(plane.role('gateway')));

    const id = await stack.create('twenty', writeManifest(stack.plane.configDir, manifest), ...AT_ONCE, '--start');
    await until('the rollout to end', async () => (await stack.rollout(id)).ended_at !== null, 20 * MINUTE);

    const downloads = origin.requestsFor('v2').filter(({ method }) => method === 'GET').length;
    const memory = gateways.map((stop) => stop());
    console.log(JSON.stringify({ hosts: hosts.length, downloads, gateway_mb: memory }));
    expect(await stack.rollout(id)).toMatchObject({ status: 'completed', succeeded_nodes: 20 });
    for (const host of hosts) expect(host.journal('starts')).toEqual(['v1 runs', 'v2 runs']);
    expect(downloads).toBe(1);
    for (const { before, peak } of memory) expect(peak - before).toBeLessThan(FILE_MB);
    await Promise.all(hosts.map((host) => host.dispose()));
  },
  30 * MINUTE,
);

it(
  'an upload of 200 MB is staged through both gateways, and swapped at its height with the control plane down',
  async () => {
    const hosts = await fleetOnBothGateways('armed', 2);
    const file = join(builds, 'tinynode');
    writeFileSync(file, largeRelease('v2').content);
    const api = watchMemory(stack.plane.role('api'));
    const height = 1_000_000;

    const staged = ['--stage', '--at-height', `${height}`, '--activate', 'height', '--no-watch', '--yes'];
    await stack.plane.hoodctl.does('upgrade', 'armed', 'v2', '--file', file, ...AT_ONCE, ...staged);

    const memory = api();
    console.log(JSON.stringify({ api_mb: memory }));
    expect(memory.peak - memory.before).toBeLessThan(FILE_MB);
    const { id } = await stack.plane.hoodctl.latestRollout();
    const isArmed = async () =>
      (await stack.nodesOf(id)).filter(({ staged }) => staged?.state === 'armed').length === 2;
    await until('both nodes to be armed', isArmed, 10 * MINUTE);
    await Promise.all([stack.plane, second].map((plane) => plane.killRoles(...ROLES)));
    for (const host of hosts) {
      expect(host.journal('starts')).toEqual(['v1 runs']);
      writeFileSync(join(host.dataDir, 'jump'), `${height}\n`);
      await until(`${host.name} to swap`, async () => host.journal('starts').at(-1) === 'v2 runs');
    }
  },
  20 * MINUTE,
);
