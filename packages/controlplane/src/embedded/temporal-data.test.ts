import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { claimTemporalData, GO_BUILD_VERSION, lastWriterOf } from './temporal-data.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hoodcloud-temporal-data-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function cli(server: string): string {
  const path = join(folder, `temporal-${server}`);
  writeFileSync(path, `#!/bin/sh\necho 'temporal version 1.7.0 (Server ${server}, UI 2.49.1)'\n`, { mode: 0o755 });
  return path;
}

function writeDatabase(journal: 'wal' | 'rollback'): void {
  const format = journal === 'wal' ? 2 : 1;
  writeFileSync(join(folder, 'temporal.db'), Buffer.from([...Buffer.from('SQLite format 3\0'), 16, 0, format, format]));
}

it('the version of the Go build is the one in its go.mod', () => {
  const goMod = readFileSync(new URL('../../../../tools/temporal-dev-server/go.mod', import.meta.url), 'utf8');
  expect(goMod).toContain(`go.temporal.io/server v${GO_BUILD_VERSION}\n`);
});

it('data from the Go build of 0.1.0 is refused to an older CLI and opens with the Go build', async () => {
  writeDatabase('wal');
  await expect(claimTemporalData(folder, cli('1.31.0'))).rejects.toThrow(
    /written by Temporal server 1\.32\.1.*older 1\.31\.0/,
  );
  await claimTemporalData(folder, join(folder, 'temporal-dev-server'));
  expect(lastWriterOf(folder)).toEqual({ kind: 'go', version: GO_BUILD_VERSION });
});

it('data that 0.1.0 wrote with a CLI opens with that CLI', async () => {
  writeDatabase('rollback');
  await claimTemporalData(folder, cli('1.29.0'));
  expect(lastWriterOf(folder)).toEqual({ kind: 'cli', version: '1.29.0' });
});

it('after a newer server has opened the data, the older one is refused', async () => {
  await claimTemporalData(folder, cli('1.9.0'));
  writeDatabase('wal');
  await claimTemporalData(folder, cli('1.9.0'));
  await claimTemporalData(folder, cli('1.10.0'));
  await claimTemporalData(folder, cli('unknown'));
  await expect(claimTemporalData(folder, cli('1.9.0'))).rejects.toMatchObject({ code: 'TEMPORAL_DATA' });
});

it('a damaged marker is named', () => {
  writeDatabase('wal');
  writeFileSync(join(folder, 'server.json'), '{');
  expect(() => lastWriterOf(folder)).toThrow(join(folder, 'server.json'));
});
