import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { HealthProbesSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { type JsonAnswer, JsonServer } from '@hoodcloud/testkit/json-server';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ComponentProbes } from '../../probes/component-probes.ts';
import type { ActionParams } from '../executor/action.ts';
import { backupState } from './backup-state.ts';
import { checkProbes, type ProbeCheck, withProbeCheck } from './early-checks.ts';

const RUNNING = {
  wantedRunning: true,
  mainPid: 1,
  mainPidStartedAt: 1,
  installedChecksum: null,
  runningChecksum: null,
};

let server: JsonServer;
let rpc: JsonAnswer;
let probes: ComponentProbes;

beforeEach(async () => {
  rpc = [200, { result: { blocks: 5 } }];
  server = await JsonServer.listen(({ url }) => (url === '/metrics' ? [200, 'peers{state="up"} 3\n'] : rpc));
  probes = new ComponentProbes({ metrics_url: `${server.url}/metrics`, endpoints: { rpc: { url: server.url } } });
});
afterEach(() => server.close());

function height(path: string, request: { method?: string; endpoint?: string } = {}) {
  const values = [{ name: 'height', path, type: 'number' }];
  return { probes: [{ endpoint: 'rpc', method: 'getblockchaininfo', values, ...request }], requiredSeries: ['height'] };
}

function check(wanted: MessageInitShape<typeof HealthProbesSchema>, changes: Partial<ProbeCheck> = {}) {
  const healthProbes = create(HealthProbesSchema, wanted);
  return checkProbes({ probes, healthProbes, before: RUNNING, purpose: 'upgrade', ...changes });
}

it.each([
  ['a wrong path', height('result.block'), 'gave no height: there is no result.block'],
  ['a method that is not allowed', height('result', { method: 'stop' }), 'stop on endpoint rpc is not allowed'],
  ['an unknown endpoint', height('result', { endpoint: 'rest' }), 'has no endpoints.rest in agent.yaml'],
])('refuses %s by name', async (_, wanted, cause) => {
  await expect(check(wanted)).rejects.toMatchObject({
    code: 'probe_unmatched',
    message: expect.stringContaining(cause),
  });
});

it('lets a node be upgraded whose probe has stopped working, unless the profile now reads something else', async () => {
  expect(await check({ ...height('result.blocks'), requiredSeries: ['height', 'peers{state="up"}'] })).toEqual([]);
  rpc = [503, ''];
  expect(await check(height('result.blocks'))).toEqual([]);
  await expect(check(height('result.headers'))).rejects.toThrow('answered 503');
});

it.each([{ mainPid: null }, { crashed: true }])('only notes the problem for a node with %o', async (state) => {
  rpc = [503, ''];
  const notes = await check(height('result.blocks'), { before: { ...RUNNING, ...state } });
  expect(notes).toEqual([
    expect.stringMatching(/needs height, which cannot be read while the node is down.*answered 503/),
  ]);
});

it.each(['peer', 'peers{state="on"}'])('only notes the missing Prometheus series %s', async (selector) => {
  expect(await check({ requiredSeries: [selector] })).toEqual([expect.stringContaining(`has no series ${selector}`)]);
});

it('gives a node that is just starting a moment to answer before the first action runs', async () => {
  const [answer, executed] = [rpc, [] as number[]];
  rpc = [503, ''];
  const action = withProbeCheck({ ...backupState, execute: async () => void executed.push(server.requests.length) });
  const healthProbes = create(HealthProbesSchema, height('result.blocks'));
  const params: ProbeCheck = { probes, healthProbes, before: RUNNING };
  const running = action.execute(params as ActionParams);
  await expect.poll(() => server.requests.length).toBeGreaterThan(0);
  rpc = answer;
  await running;
  expect(executed[0]).toBeGreaterThan(1);
});

it('never holds up the swap at a fork', async () => {
  expect(await check(height('result.block'), { purpose: 'fork' })).toEqual([]);
  expect(server.requests).toEqual([]);
});
