import { expect, it } from 'vitest';
import { forkCountdownText, forkReadinessText, rolloutFacts, stagedText } from './view-text.ts';

it.each([
  [{ activation: 'plan', fork: null }, /^The previous version cannot follow/],
  [{ activation: 'height', fork: {} }, /^The previous version cannot follow/],
  [{ activation: 'height', fork: null }, /^If the chain forks at this height, the previous version cannot follow/],
  [{ activation: 'rollout', fork: null }, /^None declared/],
])('says of %j only what is known about its fork', (fields, text) => {
  const rollout = { ...fields, migration_type: 'none', batch_size: 1, health_wait_ms: 1000 };
  expect(Object.fromEntries(rolloutFacts(rollout))['Data migration']).toMatch(text);
});

it('does not take the halt of our nodes for that of the chain', () => {
  expect(forkCountdownText({ phase: 'halted' }, new Date())).toBe('reached, and no later block is seen');
});

it.each([
  ['pending', 'armed', 'armed'],
  ['skipped', 'armed', 'armed'],
  ['succeeded', 'activated', 'swapped at the height'],
  ['in_progress', 'armed', null],
  ['succeeded', 'not_ready', null],
  ['failed', 'staged', null],
])('the staging of a node that is %s, last reported as %s, reads %s', (status, state, text) => {
  expect(stagedText({ status, online: true, staged: { state, goal: 'armed', error: null } })).toBe(text);
});

it.each([
  ['has passed the height', { status: 'succeeded', height: 120 }, 'crossed'],
  ['has no height to show', { status: 'succeeded', height: null }, 'crossed'],
  ['got the release while it was stopped', { status: 'succeeded', height: 80 }, 'ready'],
  ['died in its check and was replaced', { status: 'failed', height: 103 }, 'ready'],
])('after a fork, a ready node that %s is called so', (_, node, word) => {
  const nodes = [{ ready: true, stage: 'swapped', ...node }];
  const fork = { phase: 'after', height: 100, nodes, readiness: { ready: 1, total: 1 } };
  expect(forkReadinessText(fork)).toBe(`1 of 1 node ${word}`);
});
