import { expect, it } from 'vitest';
import { runWith } from '../testing/cli-run.ts';
import { ROLLOUT_ID, rolloutView } from '../testing/sample-views.ts';

const printed = async (body: object, command: string) =>
  (await runWith(() => ({ body }), 'rollout', command, ROLLOUT_ID)).out;

it("status shows a fork's countdown, readiness and verdict", async () => {
  const fork = {
    height: 1000,
    plan: 'v2',
    phase: 'before',
    chain_height: 880,
    expected_at: null,
    verdict: { code: 'ready', severity: 'info', sentence: 'Ready for the fork: 4 of 4 nodes armed.' },
    stages: [
      { stage: 'staged', nodes: 0 },
      { stage: 'armed', nodes: 4 },
    ],
  };
  expect(await printed({ ...rolloutView(), fork }, 'status')).toMatch(
    /Fork +plan "v2" at height 1000: 120 blocks to go\nReadiness +4 armed\nVerdict +Ready for the fork/,
  );
  expect(await printed({ ...rolloutView(), fork: undefined }, 'status')).not.toContain('Verdict');
});

it('status lists the nodes of a fork, and says how many of those left out are not ready', async () => {
  const node = { node_type: 'rpc', version: 'v1', height: 880, ready: false, sentence: 'Could not stage the release.' };
  const nodes = Array.from({ length: 40 }, (_, at) => ({
    ...node,
    node_name: `rpc-${at}`,
    detail: 'no\u001b[2J room',
  }));
  const node_types = [
    { node_type: 'rpc', ready: 0, total: 40 },
    { node_type: 'validator', ready: 1, total: 1 },
  ];
  const readiness = { all_ready: false, ready: 1, total: 41, node_types };
  const verdict = { sentence: 'Not ready.' };
  const fork = { height: 1000, plan: 'v2', phase: 'before', chain_height: 880, expected_at: null, stages: [] };
  const out = await printed(
    { ...rolloutView(), source_versions: ['v1', 'v1.1'], fork: { ...fork, verdict, readiness, nodes } },
    'status',
  );
  expect(out).toContain('noded v1, v1.1 → v2');
  expect(out).toMatch(/Readiness +1 of 41 nodes ready \(rpc 0 of 40, validator 1 of 1\)/);
  expect(out).toMatch(/rpc-0 +rpc +v1 +880 +no +Could not stage the release\. no.* room/);
  expect(out).not.toContain('\u001b');
  expect(out).toContain('And 16 more, 15 of them not ready.');
});

it('timeline shows the downtime and the time in each phase', async () => {
  const at = (seconds: number) => new Date(seconds * 1000).toISOString();
  const phases = [
    { phase: 'PREPARING', at: at(0) },
    { phase: 'STOPPED', at: at(14) },
  ];
  const node = { node_name: 'a', status: 'failed', started_at: at(0), ended_at: at(17), downtime_ms: 2100, phases };
  expect(await printed({ items: [node], next_cursor: null }, 'timeline')).toMatch(
    /a +failed +2\.1 s +preparing 14 s, stopping 3 s\n/,
  );
});

it('metrics shows what is unknown as a dash', async () => {
  const figures = { blocks_per_minute: { before: 11.98, after: null }, median_peers: { before: 40, after: 25 } };
  const series = [{ group: 'first_batch', nodes: 1, sampled_nodes: 1, ...figures }];
  expect(await printed({ times: [], series }, 'metrics')).toMatch(/first batch +1 +1 +12 +- +40 +25\n/);
});
