import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { checksumOf } from '../../../host/file-hash.ts';
import { unpackTree } from './unpack-tree.ts';

/** @param script makes `../archive` in an empty directory */
async function unpack(script: string) {
  const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-tree-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const out = join(folder, 'out');
  for (const directory of [out, join(folder, 'in')]) await mkdir(directory);
  execFileSync('sh', ['-ec', script], { cwd: join(folder, 'in') });
  const { signal } = new AbortController();
  return { out, entries: await unpackTree({ path: join(folder, 'archive'), url: 'the URL', signal }, out) };
}

it('unpacks empty files, both kinds of link, and directories that the archive only implies', async () => {
  const { out, entries } =
    await unpack(`mkdir 'a b'; cd 'a b'; printf x >ü; chmod 4755 ü; ln ü hard; ln -s ü soft; touch empty
    cd ..; tar -czf ../archive 'a b/ü' 'a b/hard' 'a b/soft' 'a b/empty'`);
  expect(entries).toEqual([
    { path: 'a b', type: 'directory' },
    { path: 'a b/ü', type: 'file', checksum: checksumOf('x'), executable: true },
    { path: 'a b/hard', type: 'file', checksum: checksumOf('x'), executable: true },
    { path: 'a b/soft', type: 'link', target: 'ü' },
    { path: 'a b/empty', type: 'file', checksum: checksumOf(''), executable: false },
  ]);
  expect(await readFile(join(out, 'a b/soft'), 'utf8')).toBe('x');
});

it.each([
  ['a file twice', 'touch a; tar --hard-dereference -czf ../archive a a', /contains "a" twice/],
  ['a pipe', 'mkfifo a; tar -czf ../archive a', /"a" is a FIFO/],
  ['a symlink that leads out', 'ln -s ../out a; tar -czf ../archive a', /"a" is a symlink to "\.\.\/out"/],
  [
    'a file below a symlink',
    'mkdir d; touch d/f; ln -s d a; tar -czf ../archive a a/f',
    /"a" is both a directory and a link/,
  ],
])('refuses %s by name', async (_, script, message) => {
  await expect(unpack(script)).rejects.toThrow(message);
});
