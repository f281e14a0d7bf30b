import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { defaultCacheDir } from '@hoodcloud/testkit/chains/go-binaries';
import { appToml } from '@hoodcloud/testkit/chains/sdk-chain-network';
import { createLab, type HostLab, hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { PresetNode } from './read-health.ts';
import { addressesOf, type ClientSite, createSdkNode, REAL_CLIENTS } from './real-clients.ts';

const PATIENT = { timeout: 240_000, interval: 500 };

describe.runIf(hostsAvailable())('a preset reads its real client', () => {
  let lab: HostLab;
  let host: Host;
  let shared: string;
  let site: ClientSite;

  beforeAll(async () => {
    shared = await mkdtemp(join(tmpdir(), 'hoodcloud-presets-'));
    lab = await createLab();
    const cache = dirname(defaultCacheDir());
    await mkdir(cache, { recursive: true });
    const binds = [
      { source: shared, target: shared, writable: true },
      { source: cache, target: cache },
    ];
    host = await lab.up('clients', { binds });
  });
  afterAll(async () => {
    await lab?.clean();
    await rm(shared, { recursive: true, force: true });
  });

  beforeEach(async () => {
    const dir = await mkdtemp(join(shared, 'client-'));
    const run = async (...command: readonly string[]) => {
      await host.must('systemd-run', '--collect', `--unit=${basename(dir)}`, `--setenv=HOME=${dir}`, ...command);
    };
    site = { host, dir, run };
  });
  afterEach(async ({ task }) => {
    const unit = basename(site.dir);
    if (task.result?.state === 'fail') console.error((await host.exec('journalctl', '-n30', '-u', unit)).stdout);
    await host.exec('systemctl', 'stop', unit, 'litecoin-miner', 'litecoind');
  });

  it.each(REAL_CLIENTS)('$preset: $client', async ({ preset, start }) => {
    const node = new PresetNode(preset);
    const addresses = await start(site);
    const well = { application_health: 'ok', sync_status: 'synced', ready: expect.toBeOneOf([true, null]) };
    await expect.poll(() => node.read(addresses), PATIENT).toEqual({ ...well, height: expect.any(Number) });
    const { height } = await node.read(addresses);
    await expect.poll(async () => (await node.read(addresses)).height, PATIENT).toBeGreaterThan(height ?? Infinity);
    expect(await node.referenceHeight(addresses)).toBeGreaterThan(height ?? Infinity);
  });

  it('cosmos-sdk: a halted node reports its last applied block, which forks depend on', async () => {
    const { binary, node } = await createSdkNode(site);
    await writeFile(join(node.home, 'config/app.toml'), appToml(3));
    await site.run(binary, 'start', '--home', node.home);
    const preset = new PresetNode('cosmos-sdk');
    await expect.poll(() => host.must('journalctl', '-u', basename(site.dir)), PATIENT).toContain('CONSENSUS FAILURE');
    expect(await preset.referenceHeight(addressesOf(node))).toBe(3);
    expect(await preset.read(addressesOf(node))).toMatchObject({ height: 2 });
  });
});
