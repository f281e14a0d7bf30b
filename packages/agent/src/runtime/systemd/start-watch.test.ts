import { describe, expect, it } from 'vitest';
import { StartEvaluator, type StartSample } from './start-watch.ts';
import { parseUnit } from './unit-properties.ts';

const MAIN = { pid: 10, startedAt: 100 };
const look = (values: Record<string, string>, more: Partial<StartSample> = {}): StartSample => ({
  view: parseUnit(
    Object.entries({ ActiveState: 'active', SubState: 'running', ...values })
      .map(([key, value]) => `${key}=${value}`)
      .join('\n'),
  ),
  main: MAIN,
  worker: null,
  ...more,
});

describe('a start', () => {
  it('is good when the same process stays up for the whole time', () => {
    const evaluate = new StartEvaluator(1000);
    expect(evaluate.evaluate(look({}), 0).kind).toBe('wait');
    expect(evaluate.evaluate(look({}), 999).kind).toBe('wait');
    expect(evaluate.evaluate(look({}), 1000).kind).toBe('stable');
  });

  it('is polled once more when its stable time ends', () => {
    const evaluate = new StartEvaluator(500);
    evaluate.evaluate(look({}), 1000);
    expect([1000, 1400, 1500].map((nowMs) => evaluate.pauseMs(nowMs))).toEqual([200, 100, 200]);
  });

  it('counts from the moment the unit is active', () => {
    const evaluate = new StartEvaluator(1000);
    evaluate.evaluate(look({ ActiveState: 'activating', SubState: 'start' }), 0);
    evaluate.evaluate(look({}), 800);
    expect(evaluate.evaluate(look({}), 1000).kind).toBe('wait');
    expect(evaluate.evaluate(look({}), 1800).kind).toBe('stable');
  });

  it('counts from the moment that a script has become the node by exec', () => {
    const evaluate = new StartEvaluator(1000);
    evaluate.evaluate(look({}, { checksum: null }), 0);
    evaluate.evaluate(look({}, { checksum: 'sha256:a' }), 800);
    expect(evaluate.evaluate(look({}, { checksum: 'sha256:a' }), 1000).kind).toBe('wait');
    expect(evaluate.evaluate(look({}, { checksum: 'sha256:a' }), 1800).kind).toBe('stable');
  });

  it('failed at the first restart, though the unit is active again', () => {
    const evaluate = new StartEvaluator(1000);
    evaluate.evaluate(look({}), 0);
    const verdict = evaluate.evaluate(look({ NRestarts: '1', ExecMainCode: '1', ExecMainStatus: '2' }), 200);
    expect(verdict).toEqual({ kind: 'failed', cause: 'it exited with code 2, and systemd restarted it' });
  });

  it('failed when the crash and the restart happened before the first poll', () => {
    expect(new StartEvaluator(1000).evaluate(look({ NRestarts: '1' }), 0).kind).toBe('failed');
  });

  it('failed while the unit waits in auto-restart', () => {
    const waiting = look({
      ActiveState: 'activating',
      SubState: 'auto-restart',
      ExecMainStatus: '203',
      ExecMainCode: '1',
    });
    expect(new StartEvaluator(0).evaluate(waiting, 0)).toMatchObject({
      kind: 'failed',
      cause: expect.stringContaining('203/EXEC'),
    });
  });

  it('failed when a condition keeps the unit down though start returned 0', () => {
    const verdict = new StartEvaluator(0).evaluate(look({ ActiveState: 'inactive', ConditionResult: 'no' }), 0);
    expect(verdict).toMatchObject({ kind: 'failed', cause: expect.stringContaining('condition') });
  });

  it('is never stable while a wrapper restarts its child', () => {
    const evaluate = new StartEvaluator(500);
    for (let now = 0; now < 10_000; now += 400) {
      expect(evaluate.evaluate(look({}, { worker: { pid: 20 + now, startedAt: now } }), now).kind).toBe('wait');
    }
  });
});

describe('restarts that a chain tolerates', () => {
  const restarts = (count: number, more: Record<string, string> = {}) =>
    look({ NRestarts: String(count), ExecMainCode: '1', ExecMainStatus: '1', Restart: 'always', ...more });

  it('are waited for, and the stable time restarts after each', () => {
    const evaluate = new StartEvaluator(1000, 2);
    expect(evaluate.evaluate(restarts(0), 0).kind).toBe('wait');
    expect(evaluate.evaluate(restarts(1, { ActiveState: 'activating', SubState: 'auto-restart' }), 900).kind).toBe(
      'wait',
    );
    expect(evaluate.evaluate(restarts(2), 1200).kind).toBe('wait');
    expect(evaluate.evaluate(restarts(2), 2199).kind).toBe('wait');
    expect(evaluate.evaluate(restarts(2), 2200).kind).toBe('stable');
  });

  it('are counted once, while the next one is awaited and when it is queued', () => {
    const evaluate = new StartEvaluator(1000, 1);
    const waits = { ActiveState: 'activating', SubState: 'auto-restart' };
    expect(evaluate.evaluate(restarts(0, waits), 0).kind).toBe('wait');
    expect(evaluate.evaluate(restarts(1, { ...waits, Job: '77' }), 200).kind).toBe('wait');
    expect(evaluate.evaluate(restarts(1, waits), 400).kind).toBe('failed');
  });

  it('fail the start beyond the limit', () => {
    const verdict = new StartEvaluator(1000, 2).evaluate(restarts(3), 0);
    expect(verdict).toMatchObject({ kind: 'failed', cause: expect.stringContaining('(the limit is 2)') });
  });

  it('continue after systemd has given up, and keep being counted', () => {
    const evaluate = new StartEvaluator(0, 3);
    expect(evaluate.evaluate(restarts(1, { ActiveState: 'failed' }), 0).kind).toBe('start_again');
    expect(evaluate.evaluate(restarts(1), 100).kind).toBe('stable');
    expect(evaluate.evaluate(restarts(1, { ActiveState: 'failed' }), 200)).toMatchObject({ kind: 'failed' });
  });

  it('are none for a unit that systemd does not restart', () => {
    expect(new StartEvaluator(0, 3).evaluate(look({ ActiveState: 'failed', Restart: 'no' }), 0).kind).toBe('failed');
  });
});
