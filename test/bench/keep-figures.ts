import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Figure } from './figures.ts';

/** The load before the benchmark started. Figures from a busy machine are less reliable. */
const LOAD_AT_START = loadavg()[0];

/** A figure as it is kept in test/bench/results/NAME.json, sorted by name. */
export interface KeptFigure extends Figure {
  /** YYYY-MM-DD */
  readonly taken_on: string;
  readonly machine: string;
  /** The one-minute load average. */
  readonly load_at_start: number;
}

/** Saves a benchmark's figures. Saved figures with the same names are replaced, and the others stay. */
export function keepFigures(bench: string, figures: readonly Figure[], machine: string): void {
  const file = fileURLToPath(new URL(`./results/${bench}.json`, import.meta.url));
  const kept: KeptFigure[] = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : [];
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${JSON.stringify(withFigures(kept, figures, machine), null, 2)}\n`);
}

/** Merges new figures into the saved ones. */
export function withFigures(kept: readonly KeptFigure[], figures: readonly Figure[], machine: string): KeptFigure[] {
  const reported = {
    taken_on: new Date().toISOString().slice(0, 10),
    machine,
    load_at_start: round(LOAD_AT_START ?? 0),
  };
  const names = new Set(figures.map(({ name }) => name));
  const taken = figures.map((figure) => ({ ...figure, value: round(figure.value), ...reported }));
  return [...kept.filter(({ name }) => !names.has(name)), ...taken].sort((one, other) =>
    one.name < other.name ? -1 : 1,
  );
}

/** Five digits: more is noise. */
export function round(value: number): number {
  return Number(value.toPrecision(5));
}
