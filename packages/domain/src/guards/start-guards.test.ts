import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { observedIntent, shouldRun, stateAtStop } from './run-intent.ts';
import { reportsDoppelganger } from './safety-stop.ts';
import { startBanOf } from './start-ban.ts';

const SEEDED = { seed: 51_204, numRuns: 500 };
const holder = (name, state, loadedAt, isReporting = true) => ({
  nodeId: name,
  name,
  binaryName: 'd',
  state,
  loadedAt,
  isReporting,
});
const anyHolder = (name) =>
  fc
    .tuple(fc.constantFrom('loaded', 'starting', 'crashed', 'stopped'), fc.nat(3), fc.boolean())
    .map((facts) => holder(name, ...facts));
const signs = ({ state, isReporting }) => state === 'loaded' && isReporting;

it('bans every node beside one that signs, and never both unless both sign', async () => {
  await fc.assert(
    fc.property(anyHolder('a'), anyHolder('b'), (a, b) => {
      const [ofA, ofB] = [startBanOf(a, [a, b]), startBanOf(b, [a, b])];
      if (signs(b)) expect(ofA).toMatchObject({ holder: 'b', holderRuns: true });
      expect(ofA !== null && ofB !== null).toBe(signs(a) && signs(b));
    }),
    SEEDED,
  );
});

it.each([
  ['restarts', holder('standby', 'starting', 2), true],
  ['has crashed', holder('standby', 'crashed', 2), false],
  ['has lost its agent', holder('standby', 'loaded', 2, false), false],
  ['was stopped', holder('standby', 'stopped', 2), undefined],
])('judges the old validator while its standby %s', (_, standby, holderRuns) => {
  const old = holder('old', 'loaded', 1, false);
  expect(startBanOf(old, [old, standby])?.holderRuns).toBe(holderRuns);
  expect(startBanOf(standby, [old, standby])).toBeNull();
});

it('keeps a node down for a safety reason through any looks and attempts, until it is seen running', async () => {
  const look = fc.record({
    state: fc.constantFrom('crashed', 'exited', 'stopped', 'masked', 'unclear'),
    isEnabled: fc.boolean(),
  });
  const stop = fc.record({ kind: fc.constantFrom('attempt', 'undo'), isDisabledValidator: fc.boolean() });
  const reason = fc.constantFrom('disabled', 'failed', 'safety_stop', 'duplicate_key', 'unconfirmed');
  await fc.assert(
    fc.property(reason, fc.array(fc.oneof(look, stop)), (state, events) => {
      let intent = { state, sinceMs: 0 };
      for (const event of events)
        intent = 'kind' in event ? { ...intent, state: stateAtStop(intent, event) } : observedIntent(intent, event, 1);
      expect(intent.state).toBe(state);
      expect(shouldRun(observedIntent(intent, { state: 'up' }, 2))).toBe(true);
    }),
    SEEDED,
  );
});

it.each([
  ['crashed', 'failed'],
  ['stopped', 'disabled'],
  ['masked', 'disabled'],
])('records whether a service that is disabled and %s has gone down by itself', (state, expected) => {
  const running = { state: 'run', sinceMs: 0, wasEnabled: true };
  expect(observedIntent(running, { state, isEnabled: false }, 1).state).toBe(expected);
});

it('records the crash of a validator that never was enabled when an attempt stops it', () => {
  expect(stateAtStop({ state: 'run' }, { kind: 'attempt', isDisabledValidator: true })).toBe('failed');
});

it.each([
  ['FATAL - Validator doppelganger detected. Public keys: a1b2c3d. Shutting down...', true],
  ['FAT Doppelganger detection triggered! It appears', true],
  ['INFO - No validator doppelganger detected. Stopping', false],
  ['INFO Found no doppelganger', false],
])('reads %j as a doppelganger: %s', (line, expected) => {
  expect(reportsDoppelganger(['started', line])).toBe(expected);
});
