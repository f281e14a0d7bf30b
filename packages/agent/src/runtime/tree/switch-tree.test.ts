import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ancestorsOf } from '../../host/resolve-links.ts';
import { switchTree } from './switch-tree.ts';

const BINARY = 'bin/node';
const INVENTORY = 'bin/.node.release.json';
const paths = fc.subarray(['top', 'bin/tool', 'lib/a', 'lib/b', 'lib/x/c', 'share/d', 'share/y/e']);
const ownPaths = fc.subarray(['mine', 'bin/mine', 'lib/x/mine', 'share/y/mine', 'db/mine'], { maxLength: 2 });
const labelled = (list: string[], label: string) => Object.fromEntries(list.map((path) => [path, label]));

function write(root: string, files: Record<string, string>): void {
  for (const [path, content] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.writeFileSync(join(root, path), content);
  }
}

function read(root: string): Record<string, string> {
  const found = fs.existsSync(root) ? fs.readdirSync(root, { recursive: true, withFileTypes: true }) : [];
  const files = found.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  return Object.fromEntries(files.map((path) => [relative(root, path), fs.readFileSync(path, 'utf8')]));
}

/** Lets only so many renames below `root` happen, as a crash would. @returns how many there were; null if interrupted */
async function withRenames(root: string, most: number, work: () => Promise<void>): Promise<number | null> {
  const { renameSync } = fs;
  const crash = new Error('crash');
  let count = 0;
  fs.renameSync = (from, to) => {
    if (String(from).startsWith(root) && ++count > most) throw crash;
    renameSync(from, to);
  };
  syncBuiltinESMExports();
  try {
    await work();
    return count;
  } catch (error) {
    if (error !== crash) throw error;
    return null;
  } finally {
    fs.renameSync = renameSync;
    syncBuiltinESMExports();
  }
}

function prepare(old: string[], next: string[], own: string[]) {
  const root = fs.mkdtempSync(join(tmpdir(), 'hoodcloud-switch-'));
  const [from, to, trash] = [join(root, 'new'), join(root, 'node'), join(root, 'old')];
  write(to, { ...labelled(old, 'old'), ...labelled(own, 'own') });
  write(from, labelled(next, 'new'));
  const all = (list: string[]) =>
    new Set(list.flatMap((path) => ['', ...ancestorsOf(path), path]).map((path) => join(to, path)));
  return { root, job: { from, to, trash, binary: join(to, BINARY), outgoing: all(old), incoming: all(next) } };
}

it("ends with exactly the new files and the operator's, wherever it is interrupted", async () => {
  const property = fc.property(
    paths,
    paths,
    ownPaths,
    fc.array(fc.nat(4), { maxLength: 4 }),
    async (old, next, own, crashes) => {
      const { root, job } = prepare([...old, BINARY, INVENTORY], [...next, BINARY, INVENTORY], own);
      const wanted = { ...labelled([...next, BINARY, INVENTORY], 'new'), ...labelled(own, 'own') };
      try {
        for (const renames of crashes) {
          await withRenames(root, renames, () => switchTree(job));
          const found = read(job.to);
          expect(found).toMatchObject(labelled(own, 'own'));
          // The binary identifies the release, so it must come last.
          if (found[BINARY] === 'new') expect(found).toEqual(wanted);
        }
        await switchTree(job);
        expect(read(job.to)).toEqual(wanted);
      } finally {
        fs.rmSync(root, { recursive: true });
      }
    },
  );
  await fc.assert(property, { seed: 20, numRuns: 40 });
});

it('takes two renames for a directory of any size', async () => {
  const many = [BINARY, ...Array.from({ length: 50 }, (_, index) => `file-${index}`)];
  const { root, job } = prepare(many, many, []);
  expect(await withRenames(root, 100, () => switchTree(job))).toBe(2);
  fs.rmSync(root, { recursive: true });
});
