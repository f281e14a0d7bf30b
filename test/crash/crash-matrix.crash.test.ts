import { dockerAvailable } from '@hoodcloud/testkit/docker-lab/docker-lab';
import { byRun } from '@hoodcloud/testkit/full-run';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type CrashCell, cellsOf, FAULTS, nameOf, sampleCells } from './crash-cells.ts';
import { CrashGround } from './crash-ground.ts';
import { described, keepMatrix, passedCells } from './crash-results.ts';
import { LanePool } from './lane-pool.ts';
import type { Adapter } from './runtimes.ts';

const ADAPTERS: readonly Adapter[] = ['systemd', 'docker', 'process'];
/** `npm test` runs a sample, `npm run test:crash` everything (docs/testing.md). `sample` keeps what a sample saw. */
const MODE = process.env.HOODCLOUD_CRASH;
const WHOLE = MODE !== undefined && MODE !== 'sample';
/** A sample has one cell out of this many: in `npm test`, one for each fault and runtime. */
const SAMPLE = byRun({ sample: 56, full: 10 });
/** Hosts that work side by side. A cell waits for about half of its time. */
const LANES = Number(process.env.HOODCLOUD_CRASH_LANES ?? 6);

const COLUMNS = ADAPTERS.flatMap((adapter, row) =>
  FAULTS.map((fault, column) => ({ all: cellsOf(adapter, fault), begin: 3 * (row + 3 * column) })),
);
const EVERY_CELL: readonly CrashCell[] = COLUMNS.flatMap(({ all }) => all);
/** `HOODCLOUD_CRASH_RESUME=1` continues an interrupted run. */
const PASSED = process.env.HOODCLOUD_CRASH_RESUME ? passedCells() : new Set<string>();
const CELLS: readonly CrashCell[] = WHOLE
  ? EVERY_CELL.filter((cell) => !PASSED.has(nameOf(cell)))
  : COLUMNS.flatMap(({ all, begin }) => sampleCells(all, SAMPLE, begin));
const titleOf = (cell: CrashCell) => `${nameOf(cell)}: all old or all new, and reported correctly`;
const SUMMARY = 'no two instances ever lived at once';

describe.skipIf(!dockerAvailable())('a fault in an upgrade', () => {
  let ground: CrashGround;
  let pool: LanePool;

  // biome-ignore lint/correctness/noEmptyPattern: vitest wants the first argument of a hook destructured
  beforeAll(async ({}, suite) => {
    // with `-t` only the cells that are asked for are run
    const asked = new Set(suite.tasks.filter(({ mode }) => mode === 'run').map(({ name }) => name));
    const wanted = CELLS.filter((cell) => asked.has(titleOf(cell)));
    ground = await CrashGround.prepare();
    console.log(`a cell that breaks a rule leaves its log in ${ground.logs}`);
    pool = new LanePool(ground, wanted, LANES);
    if (MODE === undefined) return;
    // Each result is kept at once, so that an interrupted run loses nothing.
    for (const cell of wanted) {
      void pool.outcomes
        .get(nameOf(cell))
        ?.then(described, (error: Error) => `broken: ${error.message.split('\n')[0]}`)
        .then((seen) => keepMatrix(EVERY_CELL, [{ cell, seen }], []));
    }
  });

  afterAll(async () => {
    try {
      await pool.finished;
      if (MODE !== undefined) keepMatrix(EVERY_CELL, [], pool.watched);
    } finally {
      await ground.close();
    }
  });

  it.each(CELLS.map((cell) => [titleOf(cell), cell] as const))('%s', { timeout: 7_200_000 }, async (_, cell) => {
    const outcome = await pool.outcomes.get(nameOf(cell));
    expect(outcome?.violations.join('\n'), outcome?.log).toBe('');
  });

  it(SUMMARY, { timeout: 7_200_000 }, async () => {
    await pool.finished;
    const { watched } = pool;
    expect(watched.flatMap(({ doubles }) => doubles)).toEqual([]);
    expect(watched.map(({ most }) => most)).toEqual(watched.map(() => 1)); // each did see the one that runs
  });
});
