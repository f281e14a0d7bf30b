import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { History } from '../history/history.ts';
import type { Played } from '../run/play.ts';

/** Stores a run in a directory of its own. The history comes last and whole, because it marks the run as finished. */
export function saveRun(campaign: string, { history, logs }: Played): void {
  const folder = join(campaign, `${Date.now()}-${history.scenario}`);
  mkdirSync(folder, { recursive: true });
  for (const [host, text] of Object.entries(logs)) writeFileSync(join(folder, `${host}.log`), text);
  writeFileSync(join(folder, 'unfinished'), JSON.stringify(history));
  renameSync(join(folder, 'unfinished'), join(folder, 'history.json'));
}

/** Oldest first. No verdict is stored, so that a changed property judges the old runs again. */
export function* historiesIn(campaign: string): Generator<History> {
  for (const name of readdirSync(campaign).sort()) {
    const file = join(campaign, name, 'history.json');
    if (existsSync(file)) yield JSON.parse(readFileSync(file, 'utf8'));
  }
}
