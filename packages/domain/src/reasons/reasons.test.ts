import { expect, test } from 'vitest';
import { MAX_NAMED_NODES, messageOf, REASONS, type ReasonCode, reason } from './reasons.ts';

test('every reason has a severity and a complete sentence', () => {
  for (const [code, { severity, sentence }] of Object.entries(REASONS)) {
    expect(['info', 'warning', 'critical'], code).toContain(severity);
    expect(sentence, code).toMatch(/[.}?]$/);
    expect(code).toMatch(/^[a-z][a-z_]*$/);
    expect(code.length, `${code} fits its column`).toBeLessThanOrEqual(50);
  }
});

test('a sentence is filled from the parameters, and a missing one shows', () => {
  expect(messageOf(reason('max_failures_exceeded', { failed: 3, limit: 2 }))).toBe(
    '3 nodes failed, more than the limit of 2.',
  );
  expect(messageOf(reason('max_failures_exceeded', { failed: 3 }))).toContain('more than the limit of ?.');
  expect(messageOf(reason('max_failures_exceeded', { failed: 1, limit: 0 }))).toContain('1 node failed');
});

test('at most fifty nodes are named: a reason is stored with every decision', () => {
  const ids = Array.from({ length: 10_000 }, (_, index) => `n${index}`);
  expect(reason('nodes_in_flight', { count: ids.length }, ids).nodeIds).toEqual(ids.slice(0, MAX_NAMED_NODES));
});

test('nodes are named only when they are given', () => {
  expect(reason('all_nodes_ended' satisfies ReasonCode)).toEqual({ code: 'all_nodes_ended', params: {} });
  expect(reason('canary_failed', { node: 'a' }, ['a'])).toHaveProperty('nodeIds', ['a']);
});

test('says that an agent without a heartbeat has never reported', () => {
  expect(messageOf(reason('agent_offline', { node: 'val-1', since: 'ever' }))).toBe(
    'The agent of val-1 has never reported.',
  );
});

test('a failed rollback is not worded as a failed upgrade', () => {
  expect(messageOf(reason('upgrade_rolled_back', { error: 'it panics', direction: 'rollback' }))).toBe(
    'The previous version could not be restored: it panics',
  );
});
