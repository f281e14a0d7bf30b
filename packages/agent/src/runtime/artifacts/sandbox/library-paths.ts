import { type FileHandle, open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { namesInFolder, readTextIfThere, withFile } from '../../../host/read-if-there.ts';

const ELF64_LITTLE_ENDIAN = '\x7fELF\x02\x01';
const [PT_LOAD, PT_DYNAMIC] = [1, 2];
const [DT_STRTAB, DT_RPATH, DT_RUNPATH] = [5, 15, 29];
const [SEGMENT_BYTES, ENTRY_BYTES, MAX_BYTES] = [56, 16, 65_536];

/** Where the loader looks for a binary's libraries, apart from `LD_LIBRARY_PATH` and its defaults. */
export async function libraryPathsOf(binary: string): Promise<string[]> {
  const files = (await namesInFolder('/etc/ld.so.conf.d')).map((name) => join('/etc/ld.so.conf.d', name));
  // A directory that is missed here makes the trial run fail, and never pass.
  const configured = await Promise.all(
    ['/etc/ld.so.conf', ...files].map((file) => readTextIfThere(file).catch(() => null)),
  );
  // The loader reports a damaged binary better than this could.
  const own = await withFile(open(binary), runPathsOf).catch(() => []);
  return [
    ...own.map((path) => path.replace(/^\$(ORIGIN|\{ORIGIN\})/, () => dirname(binary))),
    ...configured.flatMap((text) => (text ?? '').split('\n').map((line) => line.replace(/#.*/, '').trim())),
  ].filter((path) => path.startsWith('/'));
}

/** Read from the file, because `ldd` would run code that the binary names. */
async function runPathsOf(file: FileHandle): Promise<string[]> {
  const segments = await segmentsOf(file);
  const dynamic = segments.find(({ type }) => type === PT_DYNAMIC);
  if (dynamic === undefined) return [];
  const entries = rowsOf(await bytesAt(file, dynamic.offset, dynamic.size), ENTRY_BYTES);
  const tagged = (tag: number) => entries.filter((row) => wordAt(row, 0) === tag).map((row) => wordAt(row, 8))[0];
  const [strings = -1, name = tagged(DT_RPATH)] = [tagged(DT_STRTAB), tagged(DT_RUNPATH)];
  const holder = segments.find(
    ({ type, address, size }) => type === PT_LOAD && strings >= address && strings < address + size,
  );
  if (holder === undefined || name === undefined) return [];
  const text = await bytesAt(file, strings - holder.address + holder.offset + name, MAX_BYTES);
  return text.toString('utf8', 0, text.indexOf(0)).split(':');
}

/** The program headers of a 64-bit little-endian ELF file; none for any other file. */
export async function segmentsOf(file: FileHandle): Promise<Record<'type' | 'offset' | 'address' | 'size', number>[]> {
  const header = await bytesAt(file, 0, 64);
  if (!header.toString('latin1').startsWith(ELF64_LITTLE_ENDIAN)) return [];
  const table = await bytesAt(file, wordAt(header, 32), header.readUInt16LE(56) * SEGMENT_BYTES);
  return rowsOf(table, SEGMENT_BYTES).map((row) => {
    return { type: row.readUInt32LE(0), offset: wordAt(row, 8), address: wordAt(row, 16), size: wordAt(row, 32) };
  });
}

export async function bytesAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read({ buffer: Buffer.alloc(Math.min(length, MAX_BYTES)), position });
  return buffer.subarray(0, bytesRead);
}

function wordAt(bytes: Buffer, offset: number): number {
  return Number(bytes.readBigUInt64LE(offset));
}

function rowsOf(table: Buffer, size: number): Buffer[] {
  return Array.from({ length: Math.floor(table.length / size) }, (_, row) =>
    table.subarray(row * size, (row + 1) * size),
  );
}
