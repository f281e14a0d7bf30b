import { expect, it } from 'vitest';
import { deadlineWarning } from './plan-estimate.ts';

const HOUR = 3_600_000;
const FORK = { at: 10 * HOUR, isFork: true, name: 'Fulu', readiness: '1 of 2 nodes know it' };

it.each([
  [{ startAt: 0, durationMs: 10 * HOUR }, /know it\)\. A release that knows it must be running before then\.$/],
  [{ startAt: HOUR, durationMs: 10 * HOUR }, /too late: it is estimated to end at 1970-01-01T11:00:00Z\.$/],
  [{ startAt: 10 * HOUR, durationMs: null }, /too late: it starts at 1970-01-01T10:00:00Z\.$/],
  [{ startAt: 0, durationMs: null }, /no estimate of how long this rollout takes\.$/],
  [{ startAt: null, durationMs: HOUR }, /no start time in sight/],
  [{ now: 11 * HOUR, startAt: 11 * HOUR, durationMs: HOUR }, /^Fork Fulu activated at 1970-01-01T10:00:00Z/],
])('a plan with %j says %s', (times, text) => {
  expect(deadlineWarning(FORK, { now: 0, ...times })).toMatch(text);
});
