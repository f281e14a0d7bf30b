import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { dueReminder, isUnready, type ReminderFacts } from './reminder.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DUE = 100 * HOUR;
const noBinary: ReminderFacts = {
  state: 'needs_binary',
  prepared: false,
  dated: true,
  hasBinary: false,
  expectedAt: DUE,
  changedAt: 0,
  stateChangedAt: 0,
};
const unstaged = { ...noBinary, state: 'ready', hasBinary: true } as const;

/** `hours left: severity` of each reminder, when the rule runs every 20 minutes. */
function remindersOf(factsAt: (tick: number) => ReminderFacts, open = true): string[] {
  const raised = [];
  let last = null;
  for (let tick = 0; tick < 300; tick += 1) {
    const step = dueReminder(factsAt(tick), last, tick * 20 * MINUTE);
    if (step === null) continue;
    raised.push(`${100 - tick / 3}: ${step.severity}`);
    last = { level: step.level, open, clearedAt: null };
  }
  return raised;
}

const ALL = ['100: warning', '24: warning', '6: critical', '1: critical'];

it.each([
  ['without a binary', noBinary, ALL],
  ['that is not staged', unstaged, ALL.slice(1)],
  ['that is proposed without a binary', { ...noBinary, state: 'proposed' }, ['24: warning']],
  ['whose time is unknown', { ...noBinary, expectedAt: null }, ['100: warning']],
  ['that is first seen late', { ...noBinary, expectedAt: HOUR / 2 }, ['100: critical']],
  ['that is missed', { ...noBinary, state: 'missed' }, []],
])('reminds of an upgrade %s', (_, facts, expected) => {
  expect(remindersOf(() => facts)).toEqual(expected);
});

it.each([
  { prepared: true },
  { state: 'done' },
  { state: 'cancelled' },
  { dated: false },
  { state: 'proposed', hasBinary: true },
])('nothing is missing with %j', (change) => {
  expect(isUnready({ ...noBinary, ...change })).toBe(false);
  expect(remindersOf(() => ({ ...noBinary, ...change }))).toEqual([]);
});

it('raises each step once however the estimate jitters, also after a person resolved the last', async () => {
  const jitter = fc.array(fc.integer({ min: -30 * MINUTE, max: 30 * MINUTE }), { minLength: 7, maxLength: 23 });
  const property = fc.property(jitter, fc.boolean(), (errors, open) => {
    const raised = remindersOf((tick) => ({ ...noBinary, expectedAt: DUE + errors[tick % errors.length] }), open);
    expect(raised.map((line) => line.split(' ')[1])).toEqual(['warning', 'warning', 'critical', 'critical']);
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
});

it('gives staging two minutes, but does not wait for a flapping node in the last hour', () => {
  const now = DUE - HOUR;
  const fresh = { ...unstaged, changedAt: now, stateChangedAt: now };
  expect(dueReminder(fresh, null, now + MINUTE)).toBeNull();
  expect(dueReminder(fresh, null, now + 2 * MINUTE)?.level).toBe(3);
  expect(dueReminder({ ...fresh, stateChangedAt: 0 }, null, now)?.level).toBe(3);
});

it('reminds again, after ten minutes, of an upgrade that is no longer ready', () => {
  const now = DUE - 3 * HOUR;
  const cleared = { level: 2, open: false, clearedAt: now };
  expect(dueReminder(unstaged, cleared, now + 9 * MINUTE)).toBeNull();
  expect(dueReminder(unstaged, cleared, now + 10 * MINUTE)?.level).toBe(2);
});

it.each([
  ['days ahead', { expectedAt: DUE }, 'warning'],
  ['a minute ahead', { expectedAt: MINUTE }, 'critical'],
  ['at an unknown time', { expectedAt: null }, 'critical'],
])('reports a broken staging %s at once', (_, time, severity) => {
  expect(dueReminder({ ...unstaged, ...time, brokeAt: 0 }, null, 0)?.severity).toBe(severity);
});

it('reports what breaks just after a reminder has ended, unless a person has silenced that very cause', () => {
  const broken = { ...unstaged, brokeAt: MINUTE };
  const ended = { level: 0, open: false, clearedAt: null };
  expect(dueReminder(broken, { ...ended, clearedAt: 0 }, MINUTE)?.level).toBe(0);
  expect(dueReminder(broken, { ...ended, silencedAt: 0 }, HOUR)?.level).toBe(0);
  expect(dueReminder(broken, { ...ended, silencedAt: 2 * MINUTE }, HOUR)).toBeNull();
});

it('pages before the height, however late the upgrade is first seen', async () => {
  const property = fc.property(fc.integer({ min: 10_000, max: 6 * HOUR }), (expectedAt) => {
    expect(dueReminder({ ...unstaged, expectedAt }, null, expectedAt / 2)?.severity).toBe('critical');
  });
  await fc.assert(property, { seed: 1 });
  expect(dueReminder({ ...unstaged, expectedAt: null, mayBeNear: true }, null, HOUR)?.severity).toBe('critical');
});
