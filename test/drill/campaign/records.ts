import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { History } from '../history/history.ts';
import type { Played } from '../run/play.ts';

/**
 * Stores a run in a directory of its own. The history comes last and whole, because it marks the run as finished.
 * @returns the run's ID, with which the directory's name begins
 */
export function saveRun(campaign: string, { history, logs }: Played): string {
  const run = String(Date.now());
  const folder = join(campaign, `${run}-${history.scenario}`);
  mkdirSync(folder, { recursive: true });
  for (const [host, text] of Object.entries(logs)) writeFileSync(join(folder, `${host}.log`), text);
  writeFileSync(join(folder, 'unfinished'), JSON.stringify(history));
  renameSync(join(folder, 'unfinished'), join(folder, 'history.json'));
  return run;
}

/** Oldest first. */
export function* historiesIn(campaign: string): Generator<[run: string, history: History]> {
  for (const name of readdirSync(campaign).sort()) {
    const file = join(campaign, name, 'history.json');
    if (existsSync(file)) yield [name.replace(/-.*/, ''), JSON.parse(readFileSync(file, 'utf8'))];
  }
}
