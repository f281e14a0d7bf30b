import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { FileHashes, hashFile } from './file-hash.ts';
import { ageMs, executableOf, isAlive, readProcess, residentBytes } from './process-table.ts';

let folder: string;
let child: ChildProcess;
let pid: number;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud proc) S 1 '));
  await copyFile('/bin/sleep', join(folder, 'no) de'));
  child = spawn(join(folder, 'no) de'), ['600'], { stdio: 'ignore' });
  await once(child, 'spawn');
  pid = child.pid ?? 0;
});
afterEach(async () => {
  child.kill('SIGKILL');
  await rm(folder, { recursive: true, force: true });
});

it('reads a process whose name has spaces and parentheses', async () => {
  const entry = await readProcess(pid);
  expect(entry).toMatchObject({ pid, zombie: false });
  expect(entry?.startedAt).toBeGreaterThan(0);
  expect(await ageMs({ pid, startedAt: entry?.startedAt ?? 0 })).toBeLessThan(60_000);
});

it('treats a different start time as a different process, because pids are reused', async () => {
  const entry = await readProcess(pid);
  expect(await isAlive({ pid, startedAt: entry?.startedAt ?? 0 })).toBe(true);
  expect(await isAlive({ pid, startedAt: (entry?.startedAt ?? 0) + 1 })).toBe(false);
});

it('treats a zombie as dead', async () => {
  // A parent that never reaps its child.
  const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; exec sleep 600'], { stdio: ['ignore', 'pipe', 'ignore'] });
  const [line] = (await once(parent.stdout, 'data')) as [Buffer];
  const zombie = Number(line.toString());
  // Until its exec, the shell would reap the child.
  await expect.poll(() => executableOf(parent.pid)).toMatch(/sleep$/);
  process.kill(zombie, 'SIGKILL');
  await expect.poll(async () => (await readProcess(zombie))?.zombie).toBe(true);
  const entry = await readProcess(zombie);
  expect(await isAlive({ pid: zombie, startedAt: entry?.startedAt ?? 0 })).toBe(false);
  parent.kill('SIGKILL');
});

it('knows what runs after the file was replaced', async () => {
  const path = join(folder, 'no) de');
  const running = await hashFile(path);
  await rm(path);
  await writeFile(path, 'the new version');
  const hashes = new FileHashes();
  expect(await hashes.of(`/proc/${pid}/exe`)).toBe(running);
  expect(await executableOf(pid)).toBe(path);
  expect(await hashes.of(path)).not.toBe(running);
});

it('says nothing runs when the process has gone', async () => {
  child.kill('SIGKILL');
  await once(child, 'exit');
  expect(await readProcess(pid)).toBeNull();
  expect(await executableOf(pid)).toBeNull();
});

it('counts the memory of a node behind a wrapper script, and none once it has gone', async () => {
  const node = 'globalThis.kept = Buffer.alloc(2 ** 27, 1); console.log(); process.stdin.resume()';
  const wrapper = spawn('/bin/sh', ['-c', '"$0" -e "$1"; true', process.execPath, node]);
  await once(wrapper.stdout, 'data');
  const bytes = await residentBytes(wrapper.pid ?? 0);
  wrapper.stdin.end();
  await once(wrapper, 'exit');
  expect(bytes).toBeGreaterThan(2 ** 27);
  expect(bytes).toBeLessThan(2 ** 28);
  expect(await residentBytes(wrapper.pid ?? 0)).toBeNull();
});
