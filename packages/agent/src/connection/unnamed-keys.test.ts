import { expect, it, vi } from 'vitest';
import { bootId } from '../host/process-table.ts';
import { reportOn } from './component-report.ts';

const MINUTE = 60_000;

async function reportOf(state, { newKey = null, answer = {}, follow = async () => undefined, ...intent } = {}) {
  const stored = { state: 'run', sinceMs: Date.now() - 9 * MINUTE, bootId: await bootId(), ...intent };
  const component = {
    runtime: { status: async () => ({ state, mainPid: null }), configChecksums: async () => ({}) },
    probes: { read: async () => ({ samples: [] }), knownForks: () => undefined },
    keys: { follow, nextKeys: async () => ['AA'], newKey: async () => newKey },
    intent: { read: () => stored },
    signing: {
      areKeysDue: () => true,
      report: async (_, __, ids) => ({ signing: { ...(ids && { localKeys: { ids } }), ...answer } }),
    },
  };
  return (await reportOn(component, [], null)).report;
}

/** @returns the local keys of the report, and how many minutes ago it says that the node was started with them */
async function reported(state, facts?) {
  const { signing, startedWithKeysMsAgo: ago } = await reportOf(state, facts);
  return [signing.localKeys?.ids, ago && Math.floor(Number(ago) / MINUTE)];
}

it.each(['waiting_restart', 'running'])('reports the start of a silent node that is %s', async (state) => {
  expect(await reported(state)).toEqual([['AA'], 9]);
  expect(await reported(state, { startedAtMs: Date.now() - 2 * MINUTE })).toEqual([['AA'], 2]);
});

it.each([
  ['must stay down', { state: 'duplicate_key' }],
  ['the agent is starting, and may yet stop for its key', { state: 'restart' }],
  ['its host has started at boot', { bootId: 'earlier' }],
])('reports no start for a node that %s', async (_, facts) => {
  expect(await reported('waiting_restart', facts)).toEqual([['AA'], undefined]);
  expect(await reported('running', facts)).toEqual([undefined, undefined]);
});

it.each([
  ['running', [undefined, undefined]],
  ['stopped', [['AA'], undefined]],
  ['waiting_restart', [['AA'], 9]],
])('counts a key that no process was seen with only if a restart will load it: %s', async (state, expected) => {
  expect(await reported(state, { newKey: 'AA', startedAtMs: 1 })).toEqual(expected);
});

it('reports only a start that was seen for a node that is down for good', async () => {
  expect(await reported('stopped')).toEqual([['AA'], undefined]);
  expect(await reported('stopped', { startedAtMs: Date.now() - 20 * MINUTE })).toEqual([['AA'], 20]);
});

it('reports a container that waits for its restart as crashed, so that its key does not count as free', async () => {
  expect(await reportOf('waiting_restart')).toMatchObject({ active: false, crashed: true });
});

it.each([
  ['starting', true],
  ['stopping', true],
  ['stopped', false],
])('says whether a service that is %s may sign without a further start', async (state, inTransition) => {
  expect(await reportOf(state)).toMatchObject({ active: false, inTransition });
});

it('believes a node that names its key', async () => {
  const answer = { keys: { identity: 'BB', count: 1 }, localKeys: { ids: ['BB'] } };
  expect(await reported('running', { answer })).toEqual([['BB'], undefined]);
});

it.each([
  [0, true],
  [3, false],
])('tells an idle client from one whose %d keys are all remote', async (count, isEmpty) => {
  const follow = vi.fn(async () => undefined);
  await reportOf('running', { follow, answer: { unit: 'epoch', keys: { count }, localKeys: { ids: [] } } });
  expect(follow).toHaveBeenCalledWith(expect.anything(), { all: [], local: [], isEmpty });
});
