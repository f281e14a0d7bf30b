import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { TinyHost } from '../e2e/stack/tiny-host.ts';
import { type Answers, FORK_HEIGHT, lostAnswers, readAnswers } from './api-answers.ts';
import { Installation, poll } from './installation.ts';

const ENDS = ['completed', 'failed', 'canceled'];
const SET_UP_MS = 900_000;

interface Stored {
  readonly id: string;
  readonly hosts: TinyHost[];
}
type Rollouts = Record<'finished' | 'paused' | 'staged', Stored>;

const site = new Installation();
/** `gone` is closed before today's code starts, so rollbacks and staged upgrades have only what 0.1.0 left on disk. */
let releases: Record<'gone' | 'kept', ArtifactServer>;
let stored: Record<'old' | 'new', Rollouts>;
let answers: Answers;
let columns: string[];

/** Promise.all that fails only once all have ended, so that none starts a host after the clean-up. */
async function allEnded<T extends readonly unknown[] | []>(work: T) {
  await Promise.allSettled(work);
  return Promise.all(work);
}

async function storeEnded(chain: string, behaviour: 'runs' | 'crashes', ...statuses: string[]): Promise<Stored> {
  const hosts = await site.addChain(chain, 1);
  const id = await site.rollOut(chain, releases.gone, behaviour, '--strategy', 'rolling');
  await site.untilStatus(id, ...statuses);
  await site.untilReporting(hosts, new Date());
  return { id, hosts };
}

async function storePaused(chain: string): Promise<Stored> {
  const hosts = await site.addChain(chain, 2);
  for (const host of hosts) host.stopSlowly();
  const id = await site.rollOut(chain, releases.kept, 'runs', '--strategy', 'rolling', '--batch-size', '1');
  await poll('the first node to be stopping', async () => hosts.some((host) => host.isClosing()));
  await site.hoodctl.does('rollout', 'pause', id, '--reason', 'upgrade of the control plane');
  for (const host of hosts) host.stopAtLast();
  expect(await site.untilStatus(id, 'paused')).toMatchObject({ succeeded_nodes: 1 });
  return { id, hosts };
}

async function storeStaged(chain: string): Promise<Stored> {
  const hosts = await site.addChain(chain, 1);
  const flags = ['--strategy', 'all_at_once', '--stage', '--at-height', `${FORK_HEIGHT}`, '--activate', 'height'];
  const id = await site.rollOut(chain, releases.gone, 'runs', ...flags);
  await poll('the node to be armed', async () => (await site.nodesOf(id))[0]?.staged?.state === 'armed');
  return { id, hosts };
}

async function storeRollouts(prefix: string): Promise<Rollouts> {
  const [finished, paused, staged] = await allEnded([
    storeEnded(`${prefix}-finished`, 'runs', 'completed'),
    storePaused(`${prefix}-paused`),
    storeStaged(`${prefix}-staged`),
  ]);
  return { finished, paused, staged };
}

const hostsOf = (rollouts: Rollouts) => Object.values(rollouts).flatMap(({ hosts }) => hosts);

beforeAll(async () => {
  releases = { gone: await ArtifactServer.listen(), kept: await ArtifactServer.listen() };
  await site.startRelease();
  const [old, next, failed] = await allEnded([
    storeRollouts('old'),
    storeRollouts('new'),
    storeEnded('failing', 'crashes', 'paused', 'failed'),
  ]);
  stored = { old, new: next };
  // A node that has just been upgraded is `syncing` until its next heartbeat, and that change is an event too.
  await poll('every node to be healthy and the answers to settle', async () => {
    const { items } = await site.hoodctl.get<{ items: { state: string }[] }>('/nodes');
    if (items.some(({ state }) => state !== 'healthy')) return false;
    answers = await readAnswers(site.hoodctl);
    return (await lostAnswers(answers, site.hoodctl)).length === 0;
  });
  columns = await site.plane.columns();
  await releases.gone.close();
  await site.upgradeControlPlane();
  await site.untilReporting([...hostsOf(old), ...hostsOf(next), ...failed.hosts], new Date());
}, SET_UP_MS);

afterAll(async () => {
  await site.dispose();
  await Promise.all(Object.values(releases).map((server) => server.close()));
});

describe('today’s control plane on the data directory of 0.1.0', () => {
  it('keeps every column', async () => {
    const now = await site.plane.columns();
    expect(columns).toContain('rollouts.status');
    expect(columns.filter((column) => !now.includes(column))).toEqual([]);
  });

  it('returns every field that 0.1.0 returned, with the same value', async () => {
    expect(await lostAnswers(answers, site.hoodctl)).toEqual([]);
  });
});

describe.each(['old', 'new'] as const)('with %s agents', (agents) => {
  beforeAll(async () => {
    if (agents === 'new') await site.upgradeAgents(hostsOf(stored.new));
  }, SET_UP_MS);

  async function expectCompleted({ id, hosts }: Stored): Promise<void> {
    const rollout = await site.untilStatus(id, ...ENDS);
    expect(rollout, JSON.stringify(await site.nodesOf(id))).toMatchObject({
      status: 'completed',
      succeeded_nodes: hosts.length,
    });
    for (const host of hosts) expect(host.journal('starts')).toEqual(['v1 runs', 'v2 runs']);
  }

  it.concurrent('the paused rollout finishes', async () => {
    const { paused } = stored[agents];
    await site.hoodctl.does('rollout', 'resume', paused.id);
    await expectCompleted(paused);
  });

  it.concurrent('the staged rollout swaps at its height, from the download that 0.1.0 staged', async () => {
    const { staged } = stored[agents];
    for (const host of staged.hosts) {
      expect(host.journal('starts')).toEqual(['v1 runs']);
      site.exporter.skipBlocks(host.dataDir, FORK_HEIGHT);
    }
    await expectCompleted(staged);
  });

  it.concurrent('the finished rollout is rolled back from the backup that 0.1.0 made', async () => {
    const { id, hosts } = stored[agents].finished;
    await site.hoodctl.does('rollout', 'rollback', id, '--reason', 'v2 is withdrawn');
    await site.untilStatus(id, 'rolled_back');
    expect((await site.nodesOf(id)).map(({ status }) => status)).toEqual(['rolled_back']);
    for (const host of hosts) expect(host.journal('starts')).toEqual(['v1 runs', 'v2 runs', 'v1 runs']);
  });
});
