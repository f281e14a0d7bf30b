import { writeFileSync } from 'node:fs';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { manifestFor, writeManifest } from '../e2e/stack/chain-folder.ts';
import type { TinyHost } from '../e2e/stack/tiny-host.ts';
import { tinyRelease } from '../e2e/stack/tiny-release.ts';
import { Installation } from './installation.ts';

const SET_UP_MS = 600_000;
const site = new Installation();
let releases: ArtifactServer;
let hosts: TinyHost[];

beforeAll(async () => {
  releases = await ArtifactServer.listen();
  await site.startRelease('0.1.0');
  hosts = await site.addChain('mixed', 2);
  await site.upgradeControlPlane();
  await site.upgradeAgents(hosts.slice(1));
  await site.untilReporting(hosts, new Date());
}, SET_UP_MS);

afterAll(async () => {
  await site.dispose();
  await releases.close();
});

function offer(fields: object): string[] {
  const release = tinyRelease('v2');
  const manifest = manifestFor('mixed', release, releases.publish('v2', release.content));
  const upgrade = writeManifest(site.plane.state.config_dir, { ...manifest, ...fields });
  return ['--chain', 'mixed', '--type', 'validator', '--upgrade', upgrade, '--strategy', 'rolling'];
}

it('a plan says that it could not ask the agent of 0.1.0', async () => {
  const plan = await site.hoodctl.asks<RolloutPlanView>('rollout', 'plan', ...offer({}));
  expect(plan.host_checks).toMatchObject({
    passed: 1,
    unchecked: [{ reason: 'agent_outdated', nodes: [{ node_name: 'mixed-0' }] }],
  });
});

it('an upgrade with a config edit skips the agent of 0.1.0, which would ignore the edit', async () => {
  const [old, current] = hosts as [TinyHost, TinyHost];
  writeFileSync(current.configFile, 'peers = 10\n');
  const words = offer({ config_edits: [{ path: current.configFile, format: 'toml', set: { peers: 40 } }] });
  const { id } = await site.hoodctl.asks<{ id: string }>('rollout', 'create', ...words);
  await site.hoodctl.does('rollout', 'start', id);
  await site.untilStatus(id, 'completed', 'paused', 'failed');
  const nodes = (await site.nodesOf(id)).toSorted((a, b) => a.node_name.localeCompare(b.node_name));
  expect(nodes).toMatchObject([
    {
      status: 'skipped',
      status_reason: { code: 'agent_outdated', sentence: expect.stringContaining('Upgrade the agent') },
    },
    { status: 'succeeded' },
  ]);
  expect(old.journal('starts')).toEqual(['v1 runs']);
});
