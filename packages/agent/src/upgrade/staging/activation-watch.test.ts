import { expect, it } from 'vitest';
import { pollDelay } from './activation-watch.ts';

it.each([
  ['a standby of unknown height', 2_000, 'v2', null, 'stopped', 60_000],
  ['a standby that was stopped near the height', 2_000, 'v2', 490, 'stopped', 60_000],
  ['a node that somebody is restarting', 100, 'v2', 490, 'stopped', 1_000],
  ['a node that its runtime will restart', 100, 'v2', 490, 'restarting', 60_000],
  ['a standby that will write no plan file', 100, null, 490, 'stopped', 60_000],
] as const)('polls %s every %i ms', (_, delayMs, planName, height, kind, downForMs) => {
  expect(pollDelay({ height: 500, planName }, { height, exit: { kind, downForMs, duringPause: false } })).toBe(delayMs);
});
