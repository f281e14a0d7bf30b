import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { feedFile } from '../../host/file-hash.ts';
import { cpuWaitMs } from '../../host/process-table.ts';
import { callProgram, runCommand } from '../../host/run-command.ts';
import { callTimeoutMs, noteProgress, trackStep } from '../../host/work-progress.ts';
import { newProgress } from './attempt-progress.ts';
import { execute, UNRECORDED } from './executor.ts';
import { withinBudget } from './time-limit.ts';

const BUDGET_MS = 30_000;
const TIMED_OUT = { code: 'action_timeout' };

beforeEach(
  () =>
    void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'] }),
);
afterEach(() => void vi.useRealTimers());

/** Five rounds, each of which takes most of the budget. */
function slowly(round: (index: number, signal: AbortSignal) => unknown): Promise<void> {
  return withinBudget('work', BUDGET_MS, async (signal) => {
    for (let index = 0; index < 5; index++) {
      await vi.advanceTimersByTimeAsync(20_000);
      signal.throwIfAborted();
      await round(index, signal);
    }
  });
}

it('lets a slow hash finish, also inside another budget', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'hoodcloud-budget-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, 'binary');
  await writeFile(path, Buffer.alloc(5 << 20));
  const update = vi.fn(() => vi.advanceTimersByTime(20_000));
  await withinBudget('outer', BUDGET_MS, () =>
    withinBudget('inner', BUDGET_MS, (signal) => feedFile(path, { update }, signal)),
  );
  expect(update).toHaveBeenCalledTimes(5);
});

it('counts each new call as progress, but not polling', async () => {
  await slowly((index, signal) => callProgram('echo', [String(index)], signal));
  await expect(slowly((_, signal) => callProgram('echo', ['again'], signal))).rejects.toMatchObject(TIMED_OUT);
});

it('waits while a step advances, and abandons it once it hangs', async () => {
  let bytes = 0;
  const failed = vi.fn();
  withinBudget('copy', BUDGET_MS, () => trackStep('copy', new Promise(() => undefined), () => bytes)).catch(failed);
  for (; bytes < 5; bytes++) await vi.advanceTimersByTimeAsync(20_000);
  expect(failed).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(2 * BUDGET_MS);
  expect(failed.mock.calls).toMatchObject([[TIMED_OUT]]);
});

it('does not count the progress of other work', async () => {
  const hung = withinBudget('hung', BUDGET_MS, () => new Promise(() => undefined)).catch((error) => error);
  await slowly(noteProgress);
  expect(await hung).toMatchObject(TIMED_OUT);
});

it('does not charge a trial run for the time that it waits for a processor', async () => {
  vi.useRealTimers();
  // It needs 0.1 s of a processor that it shares with nine others.
  const script = `taskset -pc $(cut -d' ' -f39 /proc/$$/stat) $$
    for i in 1 2 3 4 5 6 7 8 9; do while kill -0 $$; do :; done & done
    while read ran rest </proc/$$/schedstat && [ $ran -lt 100000000 ]; do :; done`;
  const call = { program: 'sh', args: ['-c', script], env: process.env, cwd: '/', timeoutMs: 500 };
  const { signal } = new AbortController();
  expect(await runCommand(call, signal)).toMatchObject({ timedOut: true });
  expect(await runCommand({ ...call, excludedMs: cpuWaitMs }, signal)).toMatchObject({ timedOut: false, code: 0 });
});

it('reports a slow action again and again, and lets its undo be silent for minutes', async () => {
  const phases: string[] = [];
  const action = {
    name: 'write_configs',
    timeoutMs: () => BUDGET_MS,
    isAlreadyDone: async () => false,
    execute: () => slowly(noteProgress).then(() => Promise.reject(new Error('failed'))),
    compensate: async () => {
      expect(callTimeoutMs(BUDGET_MS)).toBeGreaterThan(300_000);
      await vi.advanceTimersByTimeAsync(300_000);
    },
  };
  const outcome = await execute({
    ...UNRECORDED,
    actions: [action],
    params: { service: { whileWatched: (work) => work() } },
    progress: newProgress(),
    onProgress: ({ phase }) => phases.push(phase),
    faultPoint: async () => undefined,
    now: () => 0,
  });
  expect(outcome).toBe('rolled_back');
  expect(phases).toEqual([...Array(6).fill('MUTATING'), 'ROLLBACKING']);
  expect(callTimeoutMs(BUDGET_MS)).toBe(BUDGET_MS);
});
