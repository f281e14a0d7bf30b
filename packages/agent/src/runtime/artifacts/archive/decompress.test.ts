import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { checksumOf } from '../../../host/file-hash.ts';
import { unpackTree } from './unpack-tree.ts';

const CONTENT = randomBytes(30_000);
const ENTRY = { path: 'node', type: 'file', checksum: checksumOf(CONTENT), executable: false };
let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-decompress-'));
  await mkdir(join(folder, 'out'));
  await writeFile(join(folder, 'node'), CONTENT);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

const pack = (compressor: string) =>
  execFileSync('sh', ['-c', `tar -c node | ${compressor} >archive`], { cwd: folder });

function unpack(hasPrograms: boolean) {
  if (!hasPrograms) vi.stubEnv('PATH', folder);
  const { signal } = new AbortController();
  return unpackTree({ path: join(folder, 'archive'), url: 'https://releases.test/node', signal }, join(folder, 'out'));
}

describe.each([true, false])("with the host's programs: %s", (hasPrograms) => {
  it.each(['xz -0', 'bzip2', 'zstd'])('unpacks %s', async (compressor) => {
    pack(compressor);
    expect(await unpack(hasPrograms)).toEqual([ENTRY]);
  });

  it.each(['xz -0', 'bzip2', 'zstd'])('refuses %s that is cut off', async (compressor) => {
    pack(compressor);
    await writeFile(join(folder, 'archive'), (await readFile(join(folder, 'archive'))).subarray(0, 20_000));
    await expect(unpack(hasPrograms)).rejects.toMatchObject({ code: 'archive_refused' });
  });
});

describe('an xz dictionary of 128 MiB', () => {
  beforeEach(() => void pack('xz -T1 --lzma2=preset=0,dict=128MiB'));

  it('is unpacked by xz', async () => {
    expect(await unpack(true)).toEqual([ENTRY]);
  });

  it('is refused with the limit on a host without xz', async () => {
    await expect(unpack(false)).rejects.toThrow(/exceeds 64 MiB.*xz-utils/);
  });
});

it('says how to pack what a host without xz cannot read', async () => {
  pack('xz -0 --check=sha256');
  await expect(unpack(false)).rejects.toThrow(/--check=crc64/);
});
