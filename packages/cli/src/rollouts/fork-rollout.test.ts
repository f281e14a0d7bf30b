import type { ForkProgress } from '@hoodcloud/contracts/http/fork';
import { expect, it } from 'vitest';
import { runWith, type SentRequest } from '../testing/cli-run.ts';
import { planView, reasonView, rolloutView } from '../testing/sample-views.ts';
import { renderRollout } from './rollout-text.ts';

const fork = { plan: 'V2 Lambda', height: 500 };
const manifests = [
  { upgrade_id: 'fork', upgrade: { fork } },
  { upgrade_id: 'patch', upgrade: {} },
];

function answer({ path }: SentRequest) {
  if (path.endsWith('/chains/demo/manifests')) return { body: { items: manifests } };
  return { body: path.endsWith('/plan') ? planView({ fork }) : rolloutView({}) };
}

const run = (verb: string, upgrade: string, ...flags: string[]) =>
  runWith(answer, 'rollout', verb, '--chain', 'demo', '--type', 'validator', '--upgrade', upgrade, ...flags);

it('needs no --strategy for a fork, and sends none', async () => {
  const { code, requests } = await run('create', 'fork');
  expect(code).toBe(0);
  expect(requests.at(-1)?.body).toEqual({ chain_profile_id: 'demo', node_type: 'validator', upgrade_id: 'fork' });
});

it('still needs --strategy for any other upgrade', async () => {
  expect(await run('create', 'patch')).toMatchObject({ code: 2, err: expect.stringContaining('--strategy') });
});

it('refuses --activate rollout for a fork', async () => {
  const { code, err } = await run('create', 'fork', '--activate', 'rollout');
  expect([code, err]).toEqual([2, expect.stringContaining('declares a fork (plan "V2 Lambda" at height 500)')]);
});

it('shows the fork in the plan', async () => {
  expect((await run('plan', 'fork')).out).toMatch(/Fork:? +plan "V2 Lambda" at height 500/);
});

it('offers no rollback after a fork', () => {
  const done = rolloutView({ status: 'completed', activation: 'plan', legal_controls: ['rollback'] });
  expect(renderRollout(done, new Date())).not.toContain('rollback');
});

it('counts the nodes of a fork once, and does not advise canceling a replacement', () => {
  const why = [
    reasonView('armed_with_earlier_release', { node: 'val-1', version: 'v2.0.0' }),
    reasonView('staging_nodes', { ready: 0, count: 2, not_ready: 0 }),
    reasonView('armed_for_height', { height: 500, armed: 0, count: 2 }),
  ];
  const progress: ForkProgress = {
    ...{ ...fork, phase: 'before', chain_height: 100, expected_at: null, voting_power: null, stages: [], nodes: [] },
    verdict: { code: 'not_ready', severity: 'warning', sentence: 'Not ready for the fork: 0 of 3 nodes armed.' },
    readiness: { all_ready: false, ready: 0, total: 3, node_types: [] },
  };
  const text = renderRollout(rolloutView({ why, fork: progress, legal_controls: [] }), new Date());
  expect(text).toContain('What to do:');
  expect(text).not.toMatch(/0 of 2|val-1|cancel/);
  expect(why[1]?.sentence).toBe('Staging: 0 of 2 nodes staged.');
});
