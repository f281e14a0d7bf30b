import { expect, it } from 'vitest';
import { runWith, type SentRequest } from '../testing/cli-run.ts';
import { planView, rolloutView } from '../testing/sample-views.ts';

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
