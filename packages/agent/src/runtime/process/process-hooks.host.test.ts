import { execFileSync } from 'node:child_process';
import { chmod, chown, copyFile, mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ProcessHooks } from './process-hooks.ts';

/** Runs hooks as real processes. It needs root, like an agent that runs its nodes as other users. */
vi.setConfig({ testTimeout: 120_000 });

const NOBODY = 65534;
const never = new AbortController().signal;

let dataDir: string;
let installPath: string;
/** An argument that no other process of this machine has. */
let token: string;

beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'hoodcloud-process-hooks-'));
  await chmod(dataDir, 0o755);
  await chown(dataDir, NOBODY, NOBODY);
  installPath = join(dataDir, 'program');
  await copyFile('/bin/sh', installPath);
  token = String(100_000 + Math.floor(Math.random() * 800_000));
});
afterEach(() => rm(dataDir, { recursive: true, force: true }));

/** A newly started agent. */
function agent(binaryName = 'node'): ProcessHooks {
  const env = { SAID: 'two words' };
  return new ProcessHooks({ binaryName, installPath, dataDir, hookPrograms: [], cwd: null, env, user: 'nobody' });
}

const shell = (line: string, timeoutMs = 60_000) => ({ name: 'step', command: ['{binary}', '-c', line], timeoutMs });

/** The lines of `ps` that contain the token: a hook's remaining processes. */
function left(): string[] {
  const lines = execFileSync('ps', ['-eo', 'args'], { encoding: 'utf8' }).split('\n');
  return lines.filter((line) => line.includes(`sleep ${token}`));
}

it('runs a hook with the node’s user, directory and environment, and none of the agent’s groups', async () => {
  const line = 'id -u; id -G; pwd; echo "$SAID"; touch {data_dir}/mine; touch /etc/not-mine';
  const { output, code } = await agent().run(shell(line), never);
  expect(output.split('\n').slice(0, 4)).toEqual([`${NOBODY}`, `${NOBODY}`, dataDir, 'two words']);
  expect(output).toContain('Permission denied');
  expect(code).toBe(1);
  expect((await stat(join(dataDir, 'mine'))).uid).toBe(NOBODY);
});

it('kills a hook and all its descendants at the timeout, even outside its process group', async () => {
  const { timedOut } = await agent().run(
    shell(`setsid sleep ${token} & sleep ${token} & sleep ${token}`, 1_000),
    never,
  );
  expect(timedOut).toBe(true);
  expect(left()).toEqual([]);
});

it('kills what a finished hook left running, without waiting for it', async () => {
  const { code, output, timedOut } = await agent().run(
    shell(`setsid sleep ${token} & sleep ${token} & echo done`),
    never,
  );
  expect({ code, output, timedOut }).toEqual({ code: 0, output: 'done\n', timedOut: false });
  expect(left()).toEqual([]);
});

it('kills a hook when its signal aborts', async () => {
  const ending = new AbortController();
  const end = agent().run(shell(`sleep ${token}`), ending.signal);
  await expect.poll(left, { timeout: 60_000 }).not.toEqual([]);
  ending.abort();
  expect(await end).toMatchObject({ timedOut: true });
  expect(left()).toEqual([]);
});

it('reports a hook’s exit status, its signal, or that it could not be run', async () => {
  expect(await agent().run(shell('exit 0'), never)).toMatchObject({ code: 0, killedBy: null, timedOut: false });
  expect(await agent().run(shell('exit 31'), never)).toMatchObject({ code: 31, killedBy: null, timedOut: false });
  expect(await agent().run(shell('kill -SEGV $$'), never)).toMatchObject({ code: null, killedBy: 'SIGSEGV' });
  await rm(installPath);
  const { code, output } = await agent().run(shell('exit 0'), never);
  expect(code).toBe(127);
  expect(output).toContain('ENOENT');
});

it('keeps the end of a hook’s output, with stdout and stderr in order', async () => {
  const line = 'i=0; while [ $i -lt 20000 ]; do echo "line $i"; i=$((i+1)); done; echo the end >&2';
  const { output } = await agent().run(shell(line), never);
  expect(output).toHaveLength(64 * 1024);
  expect(output.endsWith('line 19999\nthe end\n')).toBe(true);
});

it('kills the hook processes that a crashed agent left, and no other component’s', async () => {
  const ended = agent().run(shell(`setsid sleep ${token}; sleep ${token}`), never);
  await expect.poll(left, { timeout: 60_000 }).not.toEqual([]);
  await agent('other').end('step');
  expect(left()).not.toEqual([]);
  await agent().end('step');
  expect(left()).toEqual([]);
  await ended;
  await agent().end('step');
});
