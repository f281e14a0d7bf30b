import { chmodSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { fingerprintOf, pathsBelow } from './file-hash.ts';

let folder: string;
const at = (name: string) => join(folder, name);
const now = () => fingerprintOf([at('link'), at('absent'), ...pathsBelow(at('release'))]);

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'fingerprint-'));
  mkdirSync(at('release/lib'), { recursive: true });
  for (const name of ['binary', 'other', 'release/lib/one.so']) writeFileSync(at(name), 'old');
  symlinkSync('binary', at('link'));
  await sleep(10); // the kernel's file times advance in ticks
});
afterEach(() => rmSync(folder, { recursive: true }));

it.each([
  ['a file is rewritten with the same size', () => writeFileSync(at('binary'), 'new')],
  ['a file gets another mode', () => chmodSync(at('binary'), 0o700)],
  ['its time is set back', () => utimesSync(at('binary'), 1, 1)],
  ['a file is replaced', () => renameSync(at('other'), at('binary'))],
  ['a file is removed', () => rmSync(at('binary'))],
  ['a directory is removed', () => rmSync(at('release'), { recursive: true })],
  ['a missing file appears', () => writeFileSync(at('absent'), '')],
  ['a file deep in a directory is rewritten', () => writeFileSync(at('release/lib/one.so'), 'new')],
])('changes when %s, and not before', (_, change) => {
  const before = now();
  expect(now()).toBe(before);
  change();
  expect(now()).not.toBe(before);
});
