import { describe, expect, test } from 'vitest';
import { APPLICATION_HEALTHS, NODE_STATES, SYNC_STATUSES } from '../state/node-state.ts';
import { displayState, evaluateNodeState, healthClassOf, type NodeHealthFacts } from './node-health.ts';

const facts: NodeHealthFacts = {
  state: 'healthy',
  now: 100_000,
  lastHeartbeatAt: 95_000,
  offlineAfterMs: 30_000,
  running: true,
  applicationHealth: 'ok',
  syncStatus: 'synced',
  checksApplication: true,
  checksSync: true,
};
const judged = (over: Partial<NodeHealthFacts>) => evaluateNodeState({ ...facts, ...over });

test.each([
  ['healthy', {}],
  ['down', { lastHeartbeatAt: 69_999 }],
  ['healthy', { lastHeartbeatAt: 70_000 }],
  ['down', { lastHeartbeatAt: null }],
  ['down', { running: false }],
  ['degraded', { applicationHealth: 'critical' }],
  ['degraded', { applicationHealth: 'degraded' }],
  ['degraded', { syncStatus: 'stalled' }],
  ['syncing', { syncStatus: 'syncing' }],
  ['syncing', { syncStatus: 'unknown' }],
  ['syncing', { applicationHealth: 'unknown' }],
  ['syncing', { running: null }],
  ['healthy', { applicationHealth: 'unknown', syncStatus: 'unknown', checksApplication: false, checksSync: false }],
] as [string, Partial<NodeHealthFacts>][])('a node is %s with %j', (state, over) => {
  expect(judged(over)).toBe(state);
});

test.each(['maintenance', 'terminating', 'terminated', 'failed'] as const)(
  'a node in %s is left alone, silent or not',
  (state) => {
    expect(judged({ state })).toBe(state);
    expect(judged({ state, lastHeartbeatAt: null })).toBe(state);
    expect(judged({ state, running: false })).toBe(state);
  },
);

test('a node whose agent never came stays provisioning, and comes alive with its first heartbeat', () => {
  expect(judged({ state: 'provisioning', lastHeartbeatAt: null })).toBe('provisioning');
  expect(judged({ state: 'provisioning' })).toBe('healthy');
});

describe('what is shown', () => {
  test('state wins over application_health, which wins over sync_status', () => {
    expect(displayState('down', 'critical', 'stalled')).toEqual({ text: 'down', from: 'state' });
    expect(displayState('healthy', 'critical', 'stalled')).toEqual({ text: 'critical', from: 'application_health' });
    expect(displayState('healthy', 'ok', 'stalled')).toEqual({ text: 'stalled', from: 'sync_status' });
    expect(displayState('healthy', 'ok', 'synced')).toEqual({ text: 'healthy', from: 'state' });
  });

  test('a node is shown and counted as syncing only if it says so', () => {
    const facts = { online: true, state: 'syncing', applicationHealth: 'unknown' } as const;
    for (const syncStatus of SYNC_STATUSES) {
      const expected = syncStatus === 'syncing' ? 'syncing' : 'unknown';
      expect(displayState('syncing', 'unknown', syncStatus).text).toBe(expected);
      expect(healthClassOf({ ...facts, syncStatus })).toBe(expected);
    }
  });

  test('any other state but healthy is shown as it is', () => {
    for (const state of NODE_STATES.filter((name) => name !== 'healthy' && name !== 'syncing')) {
      for (const application of APPLICATION_HEALTHS) {
        for (const sync of SYNC_STATUSES) expect(displayState(state, application, sync).text).toBe(state);
      }
    }
  });
});
