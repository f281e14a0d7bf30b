import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { PlanFileWatch } from '../staging/activation-watch.ts';

const HOUR_MS = 3_600_000;
let home: string;
let plans: PlanFileWatch;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'plan-watch-'));
  mkdirSync(join(home, 'data'));
  plans = new PlanFileWatch(home);
});
afterEach(() => {
  plans.close();
  rmSync(home, { recursive: true });
});

it.each(['data', '.'])('a plan file in %s ends the pause, and another file does not', async (directory) => {
  const paused = plans.pause(HOUR_MS).then(() => 'ended');
  writeFileSync(join(home, directory, 'priv_validator_state.json'), '{}');
  expect(await Promise.race([paused, sleep(30, 'waits')])).toBe('waits');
  writeFileSync(join(home, directory, 'upgrade-info.json'), '{}');
  expect(await paused).toBe('ended');
});

it('does not miss a file that is written between two pauses', async () => {
  await plans.pause(1);
  writeFileSync(join(home, 'data', 'upgrade-info.json'), '{}');
  await sleep(30);
  await expect(plans.pause(HOUR_MS)).resolves.toBeUndefined();
});

it('only sleeps where there is no directory to watch', async () => {
  await expect(new PlanFileWatch(join(home, 'absent')).pause(1)).resolves.toBeUndefined();
});
