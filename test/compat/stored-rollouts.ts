import type { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { expect } from 'vitest';
import type { TinyHost } from '../e2e/stack/tiny-host.ts';
import { FORK_HEIGHT } from './api-answers.ts';
import { type Installation, poll } from './installation.ts';

export interface Place {
  readonly site: Installation;
  /** `gone` is closed before today's code starts, so rollbacks and staged upgrades have only what the release left on disk. */
  readonly releases: Record<'gone' | 'kept', ArtifactServer>;
}

/** A rollout that the release has stored. */
export interface Stored {
  readonly id: string;
  readonly hosts: TinyHost[];
}
export type Rollouts = Record<'finished' | 'paused' | 'staged', Stored>;

/** Promise.all that fails only once all have ended, so that none starts a host after the clean-up. */
export async function allEnded<T extends readonly unknown[] | []>(work: T) {
  await Promise.allSettled(work);
  return Promise.all(work);
}

export async function storeEnded(
  place: Place,
  chain: string,
  behaviour: 'runs' | 'crashes',
  ...statuses: string[]
): Promise<Stored> {
  const { site, releases } = place;
  const hosts = await site.addChain(chain, 1);
  const id = await site.rollOut(chain, releases.gone, behaviour, '--strategy', 'rolling');
  await site.untilStatus(id, ...statuses);
  await site.untilReporting(hosts, new Date());
  return { id, hosts };
}

async function storePaused(place: Place, chain: string): Promise<Stored> {
  const { site, releases } = place;
  const hosts = await site.addChain(chain, 2);
  for (const host of hosts) host.stopSlowly();
  const id = await site.rollOut(chain, releases.kept, 'runs', '--strategy', 'rolling', '--batch-size', '1');
  await poll('the first node to be stopping', async () => hosts.some((host) => host.isClosing()));
  await site.hoodctl.does('rollout', 'pause', id, '--reason', 'upgrade of the control plane');
  for (const host of hosts) host.stopAtLast();
  const rollout = await site.untilStatus(id, 'paused');
  expect(rollout, JSON.stringify(await site.nodesOf(id))).toMatchObject({ succeeded_nodes: 1 });
  return { id, hosts };
}

async function storeStaged(place: Place, chain: string): Promise<Stored> {
  const { site, releases } = place;
  const hosts = await site.addChain(chain, 1);
  const flags = ['--strategy', 'all_at_once', '--stage', '--at-height', `${FORK_HEIGHT}`, '--activate', 'height'];
  const id = await site.rollOut(chain, releases.gone, 'runs', ...flags);
  await poll('the node to be armed', async () => (await site.nodesOf(id))[0]?.staged?.state === 'armed');
  return { id, hosts };
}

export async function storeRollouts(place: Place, prefix: string): Promise<Rollouts> {
  const [finished, paused, staged] = await allEnded([
    storeEnded(place, `${prefix}-finished`, 'runs', 'completed'),
    storePaused(place, `${prefix}-paused`),
    storeStaged(place, `${prefix}-staged`),
  ]);
  return { finished, paused, staged };
}

export async function expectCompleted(site: Installation, { id, hosts }: Stored): Promise<void> {
  const rollout = await site.untilStatus(id, 'completed', 'failed', 'canceled');
  expect(rollout, JSON.stringify(await site.nodesOf(id))).toMatchObject({
    status: 'completed',
    succeeded_nodes: hosts.length,
  });
  for (const host of hosts) expect(host.journal('starts')).toEqual(['v1 runs', 'v2 runs']);
}
