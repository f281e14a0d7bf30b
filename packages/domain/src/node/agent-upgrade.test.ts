import { expect, it } from 'vitest';
import { agentUpgradeObstacle, type ForkDistance, judgeNewAgent, type ServedNode } from './agent-upgrade.ts';

const HOUR = 3_600_000;
const NODE: ServedNode = {
  id: '1',
  name: 'val-1',
  chain: 'hub',
  checksum: 'new',
  online: true,
  reportingMs: HOUR,
  healthy: true,
  busy: false,
  armed: false,
  held: false,
  observeOnly: false,
};
const fork = (ms: number | null, blocks: number | null, chain = 'hub'): ForkDistance[] => [{ chain, ms, blocks }];

it.each<[string, string, Partial<ServedNode>, ForkDistance[]]>([
  ['a fork in half an hour', 'skipped', {}, fork(HOUR / 2, null)],
  ['a fork that has just passed', 'skipped', {}, fork(-60_000, -10)],
  ['a near height at an unknown block rate', 'skipped', {}, fork(null, 50)],
  ['a node that is armed for an unknown time', 'skipped', { armed: true }, []],
  ['an old agent just before a fork', 'skipped', { checksum: null }, fork(60_000, 10)],
  ['a node that is armed for tomorrow', 'free', { armed: true }, fork(24 * HOUR, 14_000)],
  ["another chain's fork", 'free', {}, fork(0, 0, 'other')],
  ['a held node', 'skipped', { held: true }, []],
  ['an agent that stays offline', 'skipped', { online: false }, []],
  ['an agent that only observes', 'manual', { observeOnly: true }, []],
])('with %s, the host is %s', (_, status, node, forks) => {
  expect(agentUpgradeObstacle([{ ...NODE, ...node }], forks, HOUR)?.status ?? 'free').toBe(status);
});

it.each<[string, string, Partial<ServedNode>, boolean]>([
  ['keeps reconnecting', 'rolling_back', { reportingMs: 5000 }, true],
  ['is another build', 'rolling_back', { checksum: 'old' }, true],
  ['finds a healthy node unhealthy', 'rolling_back', { healthy: false }, true],
  ['finds an unhealthy node unhealthy', 'upgraded', { healthy: false }, false],
])('a new agent that %s ends as %s', (_, status, node, healthy) => {
  const facts = { baseline: [{ id: '1', healthy }], nodes: new Map([['1', { ...NODE, ...node }]]), checksum: 'new' };
  expect(judgeNewAgent({ ...facts, isCanary: true, waitedMs: HOUR }).status).toBe(status);
});
