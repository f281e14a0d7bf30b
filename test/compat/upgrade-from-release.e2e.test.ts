import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { byRun } from '@hoodcloud/testkit/full-run';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RELEASES } from '../../tools/compat/release-tree.ts';
import type { TinyHost } from '../e2e/stack/tiny-host.ts';
import { type Answers, FORK_HEIGHT, lostAnswers, readAnswers } from './api-answers.ts';
import { Installation, poll } from './installation.ts';
import { expectForkCrossed, type StoredFork, storeFork } from './stored-fork.ts';
import { allEnded, expectCompleted, type Place, type Rollouts, storeEnded, storeRollouts } from './stored-rollouts.ts';

const SET_UP_MS = 900_000;
const AGENTS = ['old', 'new'] as const;
type Agents = (typeof AGENTS)[number];
const IN_ORDER = { concurrent: false };

// The full run has many more hosts, and an overloaded old server takes no pause before a stop times out.
const concurrent = byRun({ sample: true, full: false });

describe.each(RELEASES)('what %s stored', { concurrent }, (release) => {
  // In `npm test`, a release stores only what it added. The calendar and server backups came with 0.2.0.
  const isFirst = release === '0.1.0';
  const hasRollouts = byRun({ sample: isFirst, full: true });
  const from = byRun({ sample: false, full: !isFirst }) ? 'backup' : 'data directory';

  let place: Place;
  let site: Installation;
  const rollouts = {} as Record<Agents, Rollouts>;
  const forks = {} as Record<Agents, StoredFork>;
  const hosts: Record<Agents, TinyHost[]> = { old: [], new: [] };
  let answers: Answers;
  let columns: string[];

  async function addRollouts(agents: Agents): Promise<void> {
    rollouts[agents] = await storeRollouts(place, agents);
    hosts[agents].push(...Object.values(rollouts[agents]).flatMap((stored) => stored.hosts));
  }

  async function addFailure(): Promise<void> {
    hosts.old.push(...(await storeEnded(place, 'failing', 'crashes', 'paused', 'failed')).hosts);
  }

  async function addFork(agents: Agents): Promise<void> {
    forks[agents] = await storeFork(place, `${agents}-fork`);
    hosts[agents].push(forks[agents].validator, forks[agents].rpc);
  }

  beforeAll(async () => {
    site = new Installation();
    place = { site, releases: { gone: await ArtifactServer.listen(), kept: await ArtifactServer.listen() } };
    await site.startRelease(release);
    await allEnded([
      ...(hasRollouts ? [...AGENTS.map(addRollouts), addFailure()] : []),
      ...(isFirst ? [] : AGENTS.map(addFork)),
    ]);
    // A node that has just been upgraded is `syncing` until its next heartbeat, and that change is an event too.
    await poll('every node to be healthy and the answers to settle', async () => {
      const { items } = await site.hoodctl.get<{ items: { state: string }[] }>('/nodes');
      if (items.some(({ state }) => state !== 'healthy')) return false;
      answers = await readAnswers(site.hoodctl, release);
      const changing = await lostAnswers(answers, site.hoodctl);
      if (changing.length > 0) throw new Error(changing.join('\n'));
      return true;
    });
    columns = await site.plane.columns();
    await place.releases.gone.close();
    await site.upgradeControlPlane(from);
    await site.untilReporting([...hosts.old, ...hosts.new], new Date());
  }, SET_UP_MS);

  afterAll(async () => {
    await site.dispose();
    await Promise.all(Object.values(place.releases).map((server) => server.close()));
  });

  describe(`today’s control plane on its ${from}`, IN_ORDER, () => {
    it('keeps every column', async () => {
      const now = await site.plane.columns();
      expect(columns).toContain('rollouts.status');
      expect(columns.filter((column) => !now.includes(column))).toEqual([]);
    });

    it('returns every field that the release returned, with the same value', async () => {
      // One late probe makes a node's health unknown until the next. On a busy machine a round takes half a minute.
      await expect.poll(() => lostAnswers(answers, site.hoodctl), { timeout: 180_000, interval: 2_000 }).toEqual([]);
    });
  });

  describe.each(AGENTS)('with %s agents', IN_ORDER, (agents) => {
    // biome-ignore lint/suspicious/noDuplicateTestHooks: the rule does not see a `describe.each` that has options
    beforeAll(async () => {
      if (agents === 'new') await site.upgradeAgents(hosts.new);
    }, SET_UP_MS);

    if (!isFirst) {
      it.concurrent('the armed fork is crossed, and the other node type follows by its adopted manifest', () =>
        expectForkCrossed(site, forks[agents]));
    }
    if (!hasRollouts) return;

    it.concurrent('the paused rollout finishes', async () => {
      const { paused } = rollouts[agents];
      await site.hoodctl.does('rollout', 'resume', paused.id);
      await expectCompleted(site, paused);
    });

    it.concurrent('the staged rollout swaps at its height, from the download that the release staged', async () => {
      const { staged } = rollouts[agents];
      for (const host of staged.hosts) {
        expect(host.journal('starts')).toEqual(['v1 runs']);
        site.exporter.skipBlocks(host.dataDir, FORK_HEIGHT);
      }
      await expectCompleted(site, staged);
    });

    it.concurrent('the finished rollout is rolled back from the backup that the release made', async () => {
      const { finished } = rollouts[agents];
      await site.hoodctl.does('rollout', 'rollback', finished.id, '--reason', 'v2 is withdrawn');
      await site.untilStatus(finished.id, 'rolled_back');
      expect((await site.nodesOf(finished.id)).map(({ status }) => status)).toEqual(['rolled_back']);
      for (const host of finished.hosts) expect(host.journal('starts')).toEqual(['v1 runs', 'v2 runs', 'v1 runs']);
    });
  });
});
