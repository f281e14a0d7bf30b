import { create } from '@bufbuild/protobuf';
import { ProbeSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { type JsonAnswer, JsonServer } from '@hoodcloud/testkit/json-server';
import { until } from '@hoodcloud/testkit/until';
import { expect, it, onTestFinished } from 'vitest';
import { type ForkReport, forkSourceOf, KnownForks } from './known-forks.ts';

const AT = 1_800_000_000;
const config = (activationTime: number) => ({ activationTime, forkId: '0x5167e2a6', chainId: '0x1' });
const result = (value: unknown): JsonAnswer => [200, { result: value }];

/** A client whose answers the test changes, and an agent whose clock it sets. */
async function watch(layer: 'execution' | 'consensus', answers: Record<string, JsonAnswer>) {
  const server = await JsonServer.listen(({ url, body }) => answers[Object(body).method ?? url] ?? [404, {}]);
  onTestFinished(() => server.close());
  const state = { now: (AT - 3600) * 1000, process: 'first' as string | null, answers: true };
  const forks = new KnownForks(() => state.now);
  const poll = () => forks.poll({ layer, endpoint: { url: server.url } }, { ...state });
  const reports = (wanted: object) =>
    until('the report', () => {
      expect(poll()).toMatchObject(wanted);
      return true;
    });
  return { server, state, forks, poll, reports };
}

const knowing = () => ({ eth_syncing: result(false), eth_config: result({ current: config(0), next: config(AT) }) });
const KNOWS: ForkReport = { layer: 'execution', next: { timeMs: BigInt(AT * 1000), id: '0x5167e2a6' } };

it('asks only a component that has an endpoint for an Ethereum probe', () => {
  const probes = [
    { method: 'status' },
    { method: 'eth_syncing' },
    { endpoint: 'beacon', path: '/eth/v1/node/syncing' },
  ];
  const layerWith = (endpoint: string, count = 3) =>
    forkSourceOf(
      probes.slice(0, count).map((probe) => create(ProbeSchema, { endpoint: 'rpc', ...probe })),
      (name) => (name === endpoint ? { url: 'http://127.0.0.1' } : null),
    )?.layer;
  expect([layerWith('rpc'), layerWith('beacon')]).toEqual(['execution', 'consensus']);
  expect([layerWith('other'), layerWith('rpc', 1)]).toEqual([undefined, undefined]);
});

it('asks once in five minutes, and keeps the answer between sessions', async () => {
  const answers = knowing();
  const { server, state, forks, poll, reports } = await watch('execution', answers);
  await reports(KNOWS);
  for (let beat = 0; beat < 29; beat += 1) {
    state.now += 10_000;
    poll();
  }
  expect(forks.poll(undefined, { ...state })).toMatchObject(KNOWS);
  answers.eth_syncing = result({ currentBlock: '0x1' });
  state.now += 10_000;
  await reports({ unknown: 'is syncing' });
  expect(server.requests.map(({ body }) => Object(body).method)).toEqual(['eth_syncing', 'eth_config', 'eth_syncing']);
});

it('forgets the answer of a process that has ended, and asks the next one at once', async () => {
  const answers = knowing();
  const { state, poll, reports } = await watch('execution', answers);
  await reports(KNOWS);
  answers.eth_config = result({ current: config(0), next: null });
  state.process = 'second';
  expect(poll()).toEqual({ layer: 'execution', unknown: 'has not answered since it started' });
  await reports({ current: { timeMs: 0n } });
  expect(poll()).not.toHaveProperty('next');
  state.process = null;
  expect(poll()).toEqual({ layer: 'execution', unknown: 'is not running' });
});

it("asks again when its probes answer again, and at the fork's time", async () => {
  const answers = knowing();
  const { state, poll, reports } = await watch('execution', answers);
  await reports(KNOWS);
  answers.eth_config = result({ current: config(0), next: config(AT - 3590) });
  state.answers = false;
  poll();
  state.answers = true;
  await reports({ next: { timeMs: BigInt((AT - 3590) * 1000) } });
  answers.eth_config = result({ current: config(AT - 3590), next: null });
  state.now += 10_000;
  await reports({ current: { timeMs: BigInt((AT - 3590) * 1000) } });
});

it('cannot tell for a client that lacks the method', async () => {
  const eth_config: JsonAnswer = [200, { error: { code: -32601, message: 'the method does not exist' } }];
  const { reports } = await watch('execution', { ...knowing(), eth_config });
  await reports({ unknown: 'did not say: eth_config answered error -32601: the method does not exist' });
});

it('reads the schedule of a beacon node', async () => {
  const data = (value: unknown): JsonAnswer => [200, { data: value }];
  const { reports } = await watch('consensus', {
    '/eth/v1/node/syncing': data({ head_slot: '5', is_syncing: false }),
    '/eth/v1/beacon/genesis': data({ genesis_time: String(AT - 768) }),
    '/eth/v1/config/spec': data({ SECONDS_PER_SLOT: '12', SLOTS_PER_EPOCH: '32', ALTAIR_FORK_VERSION: '0x01000000' }),
    '/eth/v1/config/fork_schedule': data([
      { current_version: '0x00000000', epoch: '0' },
      { current_version: '0x01000000', epoch: '2' },
    ]),
  });
  await reports({ layer: 'consensus', next: { timeMs: BigInt(AT * 1000), name: 'Altair' } });
});
