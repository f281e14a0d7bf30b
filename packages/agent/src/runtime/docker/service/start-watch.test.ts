import { describe, expect, it } from 'vitest';
import { StartEvaluator, watchStart } from './start-watch.ts';

const RUNNING = {
  Status: 'running',
  Running: true,
  Paused: false,
  Restarting: false,
  OOMKilled: false,
  Dead: false,
  Pid: 4711,
  ExitCode: 0,
  Error: '',
  StartedAt: '2026-01-01T00:00:00Z',
  FinishedAt: '0001-01-01T00:00:00Z',
};

describe('the start of a container', () => {
  it('fails with the exit code while Docker is about to restart it', () => {
    const look = { State: { ...RUNNING, Restarting: true, ExitCode: 2 }, RestartCount: 0 };
    const cause = 'it exited with code 2, and Docker restarted it';
    expect(new StartEvaluator(1000).evaluate(look, 0)).toEqual({ kind: 'failed', cause });
  });

  it('fails without a code once it runs again, because Docker then shows 0', () => {
    const verdict = new StartEvaluator(1000).evaluate({ State: RUNNING, RestartCount: 1 }, 0);
    expect(verdict).toEqual({ kind: 'failed', cause: 'it exited, and Docker restarted it' });
  });

  it('is polled once more when its stable time ends', () => {
    const evaluate = new StartEvaluator(500);
    evaluate.evaluate({ State: RUNNING, RestartCount: 0 }, 1000);
    expect([1000, 1400, 1500].map((nowMs) => evaluate.pauseMs(nowMs))).toEqual([200, 100, 200]);
  });

  it('is stable once it has run since the same moment for long enough', () => {
    const evaluate = new StartEvaluator(1000);
    expect(evaluate.evaluate({ State: RUNNING, RestartCount: 0 }, 0)).toEqual({ kind: 'wait' });
    expect(evaluate.evaluate({ State: RUNNING, RestartCount: 0 }, 1000)).toEqual({ kind: 'stable' });
  });
});

describe('a container that has ended during its start', () => {
  const AGAIN = { ...RUNNING, StartedAt: '2026-01-01T00:00:20Z' };

  it.each([
    ['stays down has failed', 143, null, 'start_failed'],
    ['is restarted by its policy has failed', 143, { State: AGAIN, RestartCount: 1 }, 'start_failed'],
    ['is started by somebody after a crash has failed', 2, { State: AGAIN, RestartCount: 0 }, 'start_failed'],
    ['comes back with Docker has not failed', 143, { State: AGAIN, RestartCount: 0 }, 'engine_unreachable'],
  ])('and %s', async (_, ExitCode, next, code) => {
    const ended = { State: { ...RUNNING, Running: false, ExitCode }, RestartCount: 0 };
    const samples = [ended, next ?? ended];
    const options = { stableMs: 1000, toleratedRestarts: 0, restartsBefore: 0, signal: AbortSignal.timeout(20_000) };
    const [look, errorLine, hasProcess] = [async () => samples.shift(), async () => undefined, async () => true];
    await expect(watchStart('node', look, options, errorLine, hasProcess)).rejects.toMatchObject({ code });
  });
});
