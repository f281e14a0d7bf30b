import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { SIGNING_STATUSES } from '../signing/signing.ts';
import { APPLICATION_HEALTHS, NODE_STATES, SYNC_STATUSES } from '../state/node-state.ts';
import { nodeConditions } from './node-conditions.ts';
import { displayState, evaluateNodeState, healthClassOf } from './node-health.ts';

const well = {
  name: 'n',
  lastHeartbeatAt: 95_000,
  process: 'running',
  restartTimes: [],
  applicationHealth: 'ok',
  syncStatus: 'synced',
  height: 5,
  isAtHead: false,
  lag: null,
  unmetRules: null,
  probeError: null,
  signing: null,
};
const conditionsOf = (over) => nodeConditions({ ...well, ...over }, 100_000, over.isRecovering ?? false);
const judged = ({ state = 'healthy', hasProfile = true, ...over }) =>
  evaluateNodeState(state, conditionsOf(over), hasProfile);

test('whatever is not true has a reason, a false condition is never healthy, and silence makes nothing true', async () => {
  const observation = fc.record({
    lastHeartbeatAt: fc.constantFrom(null, 0, 95_000),
    process: fc.constantFrom('running', 'changing', 'stopped', 'crashed', 'unreadable', null),
    applicationHealth: fc.constantFrom(...APPLICATION_HEALTHS),
    syncStatus: fc.constantFrom(...SYNC_STATUSES),
    isAtHead: fc.boolean(),
    signing: fc.option(
      fc.constantFrom(...SIGNING_STATUSES).map((status) => ({ status, standing: 'active', turns: '' })),
    ),
  });
  const holds = (seen) => {
    for (const { status, reason } of Object.values(conditionsOf(seen))) {
      expect(reason === null).toBe(status === 'true');
      if (status === 'false') expect(judged(seen)).not.toBe('healthy');
      if (seen.lastHeartbeatAt !== 95_000) expect(status).not.toBe('true');
    }
  };
  await fc.assert(fc.property(observation, holds), { seed: 1, numRuns: 500 });
});

test.each([
  ['healthy', {}],
  ['down', { lastHeartbeatAt: 69_999 }],
  ['healthy', { lastHeartbeatAt: 70_000 }],
  ['down', { lastHeartbeatAt: null }],
  ['down', { process: 'stopped' }],
  ['healthy', { lastHeartbeatAt: 0, isRecovering: true }],
  ['healthy', { syncStatus: 'stalled', isAtHead: true }],
  ['degraded', { applicationHealth: 'critical' }],
  ['degraded', { applicationHealth: 'degraded' }],
  ['degraded', { syncStatus: 'stalled' }],
  ['syncing', { syncStatus: 'syncing' }],
  ['syncing', { syncStatus: 'unknown' }],
  ['syncing', { applicationHealth: 'unknown' }],
  ['syncing', { process: null }],
  ['healthy', { applicationHealth: 'unknown', syncStatus: 'unknown', hasProfile: false }],
])('a node is %s with %j', (state, over) => {
  expect(judged(over)).toBe(state);
});

test.each([
  ['closes in after one of its outages', 'misses_often', {}, {}],
  ['says that it is syncing', 'signing_unknown', { syncStatus: 'syncing' }, {}],
  ['cannot be read', 'signing_unknown', {}, { error: 'it does not answer' }],
  ['sees no new blocks', 'signing_unknown', {}, { currentTurn: 41 }],
])('a validator that misses often and %s has the reason %s', (_, code, over, more) => {
  const closingIn = { status: 'unknown', standing: 'active', currentTurn: null, error: null };
  const signing = { ...closingIn, turns: 'SSSSSSMMMM'.repeat(4), ...more };
  expect(conditionsOf({ ...over, signing }).Signing.reason.code).toBe(code);
});

test.each(['maintenance', 'terminating', 'terminated', 'failed'] as const)(
  'a node in %s is left alone, silent or not',
  (state) => {
    expect(judged({ state })).toBe(state);
    expect(judged({ state, lastHeartbeatAt: null })).toBe(state);
    expect(judged({ state, process: 'stopped' })).toBe(state);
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
