import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '@hoodcloud/controlplane/embedded/child-server';
import { COMETBFT_ON_HOST } from '@hoodcloud/testkit/chains/cometbft-host';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CHAIN } from './cometbft-chain-files.ts';
import { type FleetNode, runningSha256 } from './cometbft-fleet.ts';
import { type LiveFleet, startLiveFleet } from './live-fleet.ts';

const LIMIT_MS = 15 * 60_000;
const { unit, home } = COMETBFT_ON_HOST;

describe.skipIf(!hostsAvailable())("three CometBFT nodes behind the manual's HAProxy", { timeout: LIMIT_MS }, () => {
  let fleet: LiveFleet;
  let pool: FleetNode[];
  let folder: string;
  let haproxy: ChildProcess;
  let url: string;
  let balancerLog = '';

  beforeAll(async () => {
    // The fourth validator keeps the chain going while one of the pool is down.
    fleet = await startLiveFleet(['alpha', 'bravo', 'charlie', 'delta'], {
      agentSettings: 'readiness: { port: 9180 }\n',
      heartbeatSeconds: 5,
      prepare: async ({ host }) => {
        await host.sh(
          `sed -i 's/^timeout_commit .*/timeout_commit = "1s"/' ${home}/config/config.toml; systemctl restart ${unit}`,
        );
      },
    });
    pool = fleet.nodes.slice(0, 3);
    await allReady();
    const address = `127.0.0.1:${await freePort()}`;
    const manual = await readFile(new URL('../../docs/guides/draining.md', import.meta.url), 'utf8');
    const config = /```haproxy\n([^`]+)/
      .exec(manual)[1]
      .replace(':8080', address)
      .replaceAll(/10\.0\.0\.1(\d)/g, (_, number) => pool[number - 1].host.ip);
    folder = await mkdtemp(join(tmpdir(), 'draining-'));
    await writeFile(join(folder, 'haproxy.cfg'), config);
    haproxy = spawn('/usr/sbin/haproxy', ['-db', '-n', '100', '-f', join(folder, 'haproxy.cfg')]);
    haproxy.stderr.on('data', (chunk) => {
      balancerLog += chunk;
    });
    url = `http://${address}`;
    await until('HAProxy to answer', () => statusOf(url));
  }, LIMIT_MS);

  afterAll(async () => {
    haproxy?.kill();
    await fleet?.dispose();
    if (folder) await rm(folder, { recursive: true, force: true });
  });

  const readiness = () =>
    Promise.all(pool.map(async ({ host }) => (await fetch(`http://${host.ip}:9180/ready`)).text()));
  const allReady = () =>
    until('the pool to be ready', async () => (await readiness()).every((one) => one === 'ready\n'));
  const allInPool = () => until('HAProxy to take the node back', async () => /3 active[^\n]*\n$/.test(balancerLog));

  /** Sends up to 20 requests a second during `work`. An answer's age counts from the highest block known before it was asked for. */
  async function underRequests(work: () => Promise<unknown>) {
    const seen = { requests: 0, failures: [], oldestBlocks: 0, blocks: new Set(), nodes: new Set() };
    const logFrom = balancerLog.length;
    let end = Date.now() + LIMIT_MS;
    let head = 0;
    const client = async () => {
      for (; Date.now() < end; await sleep(100)) {
        const known = head;
        seen.requests += 1;
        try {
          const { height, id } = await statusOf(url);
          seen.oldestBlocks = Math.max(seen.oldestBlocks, known - height);
          seen.blocks.add(height);
          seen.nodes.add(id);
          head = Math.max(head, height);
        } catch (error) {
          seen.failures.push(String(error));
        }
      }
    };
    const clients = [client(), client()];
    try {
      await work();
    } finally {
      end = 0;
      await Promise.all(clients);
    }
    const log = balancerLog.slice(logFrom);
    const leftInPool = [...log.matchAll(/is DOWN.* (\d) active/g)].map(([, count]) => Number(count));
    const result = { ...seen, blocks: seen.blocks.size, nodes: seen.nodes.size, leftInPool };
    console.log('through the balancer:', JSON.stringify(result));
    expect(result, log).toMatchObject({ failures: [], nodes: 3 });
    expect(result.oldestBlocks, log).toBeLessThanOrEqual(2);
    return result;
  }

  it('fail no request and give no old answer in a rollout and its rollback, with one node out at a time', async () => {
    const { hoodctl } = fleet.plane;
    const ends = async (status: string, sha256: string) => {
      const rollout = await until(
        `the rollout to be ${status}`,
        async () => {
          const latest = await hoodctl.latestRollout();
          return [status, 'paused', 'failed'].includes(latest.status) && latest;
        },
        LIMIT_MS,
      );
      expect(rollout.status, JSON.stringify(rollout.status_reason)).toBe(status);
      for (const node of pool) expect(await runningSha256(node)).toBe(sha256);
    };
    const seen = await underRequests(async () => {
      const flags = `--chain ${CHAIN} --type validator --upgrade ${fleet.next.release} --strategy rolling --batch-size 1`;
      await hoodctl.does(
        'rollout',
        'create',
        ...flags.split(' '),
        '--node',
        ...pool.map(({ host }) => host.name),
        '--start',
      );
      await ends('completed', fleet.next.sha256);
      await allReady();
      await hoodctl.does('rollout', 'rollback', 'latest', '--reason', 'shown to work');
      await ends('rolled_back', fleet.old.sha256);
      await allReady();
      await allInPool();
    });
    expect(Math.min(...seen.leftInPool), balancerLog).toBe(2);
    expect(seen.blocks).toBeGreaterThan(30);
  });

  it('all stay in the pool when every agent restarts while the control plane is down', async () => {
    await fleet.plane.killRoles('gateway');
    const seen = await underRequests(async () => {
      await Promise.all(pool.map(({ host }) => host.must('systemctl', 'stop', AGENT_ON_HOST.unit)));
      const { height } = await statusOf(url);
      await until('five more blocks', async () => (await statusOf(url)).height >= height + 5);
      await Promise.all(pool.map(({ host }) => host.must('systemctl', 'start', AGENT_ON_HOST.unit)));
      expect(await until('the agents to answer', readiness)).toEqual(pool.map(() => 'ready\n'));
    });
    expect(seen.leftInPool).toEqual([]);
  });

  it('are drained by stop-node, and return without the control plane', async () => {
    const seen = await underRequests(async () => {
      await pool[0].host.must('node', AGENT_ON_HOST.program, 'stop-node', 'cometbft');
      // It is a validator, and nobody can confirm that its key is unused.
      await pool[0].host.must('node', AGENT_ON_HOST.program, 'start-node', 'cometbft', '--force');
      await allInPool();
      const { height } = await statusOf(url);
      await until('another block', async () => (await statusOf(url)).height > height);
    });
    expect(seen.leftInPool).toEqual([2]);
  });
});

async function statusOf(url: string): Promise<{ height: number; id: string }> {
  const response = await fetch(`${url}/status`, { signal: AbortSignal.timeout(30_000) });
  if (!response.ok) throw new Error(`status ${response.status}`);
  const { result } = await response.json();
  return { height: Number(result.sync_info.latest_block_height), id: result.node_info.id };
}
