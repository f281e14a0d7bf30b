import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { longTest } from '@hoodcloud/testkit/long-test';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ensureTemporal } from './ensure.mjs';
import { storedTemporalData } from './stored-data.mjs';

const OLDER_CLI = "echo 'temporal version 1.7.0 (Server 1.31.0, UI 2.49.1)'";
let home: string;
/** What the download gives. */
let downloaded: string | undefined;

function program(name: string, script: string): void {
  writeFileSync(join(home, 'bin', name), `#!/bin/sh\nPATH=/usr/bin:/bin\n${script}\n`, { mode: 0o755 });
}

/** Stand-ins for go, micromamba and the download: the real ones take minutes and a network. */
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'hoodcloud-ensure-'));
  downloaded = undefined;
  mkdirSync(join(home, 'bin'));
  program('cli', OLDER_CLI);
  program('go', '[ "$1" = env ] && exec echo go1.27.0\nwhile [ "$1" != -o ]; do shift; done; cp /bin/sh "$2"');
  program('micromamba', `echo "$@" >>${home}/calls; mkdir -p "$4/bin"; cp ${home}/bin/cli "$4/bin/temporal"`);
  vi.stubEnv('PATH', join(home, 'bin'));
  vi.stubEnv('XDG_CACHE_HOME', home);
  vi.stubEnv('TEMPORAL_ADDRESS', '');
  vi.stubEnv('HOODCLOUD_TEMPORAL_BIN', '');
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true, force: true });
});

async function chosen(files?: Record<string, string | Buffer>): Promise<string> {
  const folder = join(home, 'data/temporal');
  mkdirSync(folder, { recursive: true });
  for (const [name, content] of Object.entries(files ?? {})) writeFileSync(join(folder, name), content);
  const source = await ensureTemporal({
    data: await storedTemporalData(join(home, 'data')),
    download: async () => downloaded ?? Promise.reject(new Error('no network')),
  });
  return source.kind === 'program' ? basename(source.path) : source.address;
}

const WAL_DATABASE = { 'temporal.db': Buffer.alloc(20, 2) };

it('installs from conda-forge alone, once, before building with Go', async () => {
  expect([await chosen(), await chosen()]).toEqual(['temporal', 'temporal']);
  expect(readFileSync(join(home, 'calls'), 'utf8')).toMatch(
    /^create .* --override-channels --channel conda-forge \S+\n$/,
  );
});

longTest('downloads when the conda install fails, and builds with Go only when that fails too', async () => {
  program('micromamba', 'echo no network; exit 1');
  downloaded = join(home, 'bin/cli');
  expect(await chosen()).toBe('cli');
  downloaded = undefined;
  expect(await chosen()).toBe('temporal-dev-server');
});

it('takes an earlier download before installing anything', async () => {
  const folder = join(home, 'hoodcloud-rollout/temporal-cli');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'temporal-sdk-typescript-1.24.0'), '', { mode: 0o755 });
  expect(await chosen()).toBe('temporal-sdk-typescript-1.24.0');
  expect(existsSync(join(home, 'calls'))).toBe(false);
});

it('refuses data from a newer server than any source has', async () => {
  program('temporal', OLDER_CLI);
  downloaded = join(home, 'bin/cli');
  const newer = { ...WAL_DATABASE, 'server.json': '{"kind":"cli","version":"1.33.0"}' };
  await expect(chosen(newer)).rejects.toThrow('No Temporal server of version 1.33.0 or newer');
});

longTest('builds with Go for data from the Go build of 0.1.0, though an older CLI is at hand', async () => {
  program('temporal', OLDER_CLI);
  expect(await chosen(WAL_DATABASE)).toBe('temporal-dev-server');
  expect(existsSync(join(home, 'calls'))).toBe(false);
});

it('keeps data from the CLI with the CLI, though a Go build is cached', async () => {
  expect(await chosen(WAL_DATABASE)).toBe('temporal-dev-server');
  expect(await chosen({ 'server.json': '{"kind":"cli","version":"1.31.0"}' })).toBe('temporal');
});
