import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { goModuleVersion } from './read-files.ts';
import { listeningSockets } from './read-processes.ts';
import { topLevelString } from './top-level-string.ts';

it('a top-level string is found wherever it stands, however the file is cut into chunks', async () => {
  const member = fc.tuple(
    fc.string(),
    fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constant({ id: 'nested' }), fc.constant('id')),
  );
  const members = fc.array(
    member.filter(([key]) => key !== 'id'),
    { maxLength: 4 },
  );
  const property = fc.property(
    members,
    fc.string({ unit: 'grapheme' }),
    members,
    fc.nat(),
    async (before, id, after, cut) => {
      const bytes = Buffer.from(JSON.stringify(Object.fromEntries([...before, ['id', id], ...after]), null, 1));
      const chunks = [bytes.subarray(0, cut % bytes.length), bytes.subarray(cut % bytes.length)];
      expect(await topLevelString(chunks, 'id')).toBe(id);
      expect(await topLevelString([Buffer.from(JSON.stringify(Object.fromEntries(before)))], 'id')).toBeNull();
    },
  );
  await fc.assert(property, { seed: 22, numRuns: 60 });
});

it('listening sockets are read from the kernel table, and connections are not', () => {
  const row = (local: string, state: string, inode: number) =>
    `  0: ${local} 00000000:0000 ${state} 0:0 00:0 0 1000 0 ${inode} 1`;
  const table = [
    '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode',
    row('0100007F:2161', '0A', 1),
    row('0100007F:2161', '01', 2),
    row(`${'0'.repeat(32)}:0050`, '0A', 3),
    row(`${'0'.repeat(24)}01000000:0051`, '0A', 4),
    row(`${'0'.repeat(16)}FFFF00000A0200C0:0052`, '0A', 5),
  ];
  expect(Object.fromEntries(listeningSockets(table.join('\n')))).toEqual({
    1: { address: '127.0.0.1', port: 8545 },
    3: { address: '::', port: 80 },
    4: { address: '::1', port: 81 },
    5: { address: '192.0.2.10', port: 82 },
  });
});

it.each([
  ['v0.38.21', 'v0.38.21'],
  ['(devel)', null],
  ['v0.38.22-0.20260105120000-1a2b3c4d5e6f', null],
])('the module version %s in a Go binary is %s, also across two chunks', async (recorded, version) => {
  const directory = await mkdtemp(join(tmpdir(), 'hoodcloud-module-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, 'node');
  await writeFile(path, `${'\0'.repeat(65_520)}\nmod\texample.org/node\t${recorded}\th1:x\n`);
  expect(await goModuleVersion(path, 'example.org/node', { uid: 0, gid: 0, home: '/' })).toBe(version);
});
