import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Checkpoints } from '@hoodcloud/agent/checkpoint/checkpoints';
import { EVERYTHING, manifestRecord, NEVER } from '@hoodcloud/agent/testing/chain-data';
import { type Figure, median, printFigures, spreadOf } from './figures.ts';

/**
 * What a checkpoint adds to the downtime: the step between the stop and the install, including its flushes. The data is
 * laid out like a Cosmos node's, with 20,000 table files in five databases. Between the work before the stop and the
 * stop, 50 tables are compacted and 5 MB of logs are written. It is compared with `cp -al`, which flushes nothing, with
 * the same tables at 4 KB each, and once with `cp -a`, which stands for the full copy that Cosmovisor makes.
 * `npm run bench -- checkpoint [ROUNDS] [GIB] [DIRECTORY]`: defaults to 5, 10 and /var/tmp, which needs twice the size.
 */
const [rounds, gibibytes] = [Number(process.argv[2] ?? 5), Number(process.argv[3] ?? 10)];
const TABLES = 20_000;
const COMPACTED = 50;
const DATABASES = ['application', 'blockstore', 'state', 'tx_index', 'evidence'].map((name) => `data/${name}.db`);

const root = mkdtempSync(join(process.argv[4] ?? '/var/tmp', 'hoodcloud-bench-'));
try {
  const [large, small] = [createNode('large', Math.ceil((gibibytes * 2 ** 30) / TABLES)), createNode('small', 4096)];
  const seen = { take: [] as number[], small: [] as number[], links: [] as number[], restore: [] as number[] };
  for (let round = 1; round <= rounds; round += 1) {
    const { take, restore } = await large(`round-${round}`);
    seen.take.push(take);
    seen.restore.push(restore);
    seen.small.push((await small(`round-${round}`)).take);
    seen.links.push(await copyMs('-al'));
    console.log(
      `round ${round} of ${rounds}: checkpoint ${take.toFixed(0)} ms, cp -al ${seen.links.at(-1)?.toFixed(0)} ms`,
    );
  }
  const fullCopy = await copyMs('-a', '--reflink=never');
  const of = {
    runs: rounds,
    better: 'lower',
    gibibytes,
    file_system: execFileSync('findmnt', ['-no', 'FSTYPE', '-T', root]).toString().trim(),
  } as const;
  const time = (name: string, values: number[]): Figure => ({
    name,
    value: median(values),
    unit: 'ms',
    spread: spreadOf(values),
    ...of,
    runs: values.length,
  });
  const ratio = (name: string, value: number): Figure => ({ name, value, unit: '×', ...of });
  printFigures([
    { ...time('checkpoint_downtime', seen.take), goal: 1000 },
    time('cp_al', seen.links),
    time('full_copy', [fullCopy]),
    time('checkpoint_restore', seen.restore),
    { ...ratio('checkpoint_ratio_to_cp_al', median(seen.take) / median(seen.links)), goal: 0.5 },
    ratio('checkpoint_ratio_to_small_tables', median(seen.take) / median(seen.small)),
    { ...ratio('full_copy_ratio_to_checkpoint', fullCopy / median(seen.take)), better: 'higher' },
  ]);
} finally {
  rmSync(root, { recursive: true, force: true });
}

/** @returns a function that measures one round */
function createNode(name: string, tableBytes: number): (id: string) => Promise<{ take: number; restore: number }> {
  const dataDir = join(root, name);
  const table = randomBytes(tableBytes);
  const pathOf = (number: number): string => join(dataDir, DATABASES[number % DATABASES.length] ?? '', `${number}.ldb`);
  for (const database of DATABASES) mkdirSync(join(dataDir, database), { recursive: true });
  let next = 0;
  while (next < TABLES) writeFileSync(pathOf(next++), table);
  const checkpoints = new Checkpoints({ stateDir: join(root, `${name}-state`), dataDir, minFreeGb: 0 });
  const writeManifests = (): void => {
    const edits = Buffer.concat(Array(1600).fill(manifestRecord(next, 1, 121)));
    for (const database of DATABASES) writeFileSync(join(dataDir, database, 'MANIFEST-000002'), edits, { flush: true });
  };
  return async (id) => {
    writeManifests();
    await checkpoints.prepare(id, { ...EVERYTHING, paths: ['data'] }, NEVER);
    for (const end = next + COMPACTED; next < end; next += 1) {
      unlinkSync(pathOf(next - TABLES));
      writeFileSync(pathOf(next), table, { flush: true });
    }
    for (const database of DATABASES) {
      for (const [file, bytes] of Object.entries({ '000001.log': 1e6, CURRENT: 16, LOCK: 0 })) {
        writeFileSync(join(dataDir, database, file), randomBytes(bytes), { flush: true });
      }
    }
    writeManifests();
    const take = await timed(() => checkpoints.take(id, NEVER));
    const restore = await timed(async () => {
      const obstacle = await checkpoints.obstacle(id);
      if (obstacle !== null) throw new Error(obstacle);
      await checkpoints.restore(id);
    });
    await checkpoints.delete(id);
    return { take, restore };
  };
}

async function copyMs(...options: string[]): Promise<number> {
  execFileSync('sync', ['-f', root]);
  const ms = await timed(() => execFileSync('cp', [...options, join(root, 'large/data'), join(root, 'copy')]));
  execFileSync('rm', ['-rf', join(root, 'copy')]);
  return ms;
}

async function timed(work: () => unknown): Promise<number> {
  const began = performance.now();
  await work();
  return performance.now() - began;
}
