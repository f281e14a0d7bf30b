import { access, constants, open } from 'node:fs/promises';
import { nullOn } from '../../errors/agent-error.ts';
import { firstBytes } from '../../host/file-type.ts';
import { statIfThere, withFile } from '../../host/read-if-there.ts';
import { RuntimeError } from '../contract/runtime-adapter.ts';
import { bytesAt, segmentsOf } from './sandbox/library-paths.ts';

/** e_machine of the ELF specification by Node's name of the architecture. */
const MACHINES: Readonly<Record<string, number>> = {
  x64: 0x3e,
  arm64: 0xb7,
  ia32: 0x03,
  arm: 0x28,
  riscv64: 0xf3,
  ppc64: 0x15,
  s390x: 0x16,
};
const PT_INTERP = 3;

/**
 * Checks, without running it, that this host can run the file: a Linux executable for this processor whose
 * dynamic loader is installed, on a file system that allows execution.
 *
 * Scripts are refused, because the running process is then the interpreter and its version cannot be verified.
 * @throws RuntimeError `wrong_platform`, `not_executable`
 */
export async function requireExecutable(path: string, architecture: string = process.arch): Promise<void> {
  requireElf(firstBytes(path, 64), architecture);
  const loader = await withFile(open(path), async (file) => {
    const segment = (await segmentsOf(file)).find(({ type }) => type === PT_INTERP);
    return (
      segment && (await bytesAt(file, segment.offset, Math.min(segment.size, 4096))).toString().replace(/\0.*$/s, '')
    );
  });
  if (loader !== undefined && (await statIfThere(loader)) === null) {
    throw new RuntimeError(
      'not_executable',
      `the new binary needs the loader ${loader}, which this host doesn't have: it was built for another distribution`,
    );
  }
  await requireExecutableMount(path);
}

function requireElf(header: Buffer, architecture: string): void {
  if (header.subarray(0, 2).toString('latin1') === '#!') {
    throw new RuntimeError(
      'not_executable',
      "the new artifact is a script: it must be a binary, because the running version of a script can't be verified",
    );
  }
  const foreign = foreignPlatform(header);
  if (foreign !== null)
    throw new RuntimeError('wrong_platform', `the new binary is built for ${foreign}, not for Linux`);
  if (header.length < 64 || header.readUInt32BE(0) !== 0x7f454c46) {
    throw new RuntimeError(
      'not_executable',
      'the new artifact is not an executable (no ELF header): does the URL point to a web page or an archive?',
    );
  }
  const isLittleEndian = header[5] === 1;
  const machine = isLittleEndian ? header.readUInt16LE(18) : header.readUInt16BE(18);
  if (machine !== MACHINES[architecture]) {
    const name = Object.keys(MACHINES).find((key) => MACHINES[key] === machine) ?? `machine type ${machine}`;
    throw new RuntimeError('wrong_platform', `the new binary is built for ${name}, this host is ${architecture}`);
  }
}

function foreignPlatform(header: Buffer): string | null {
  if (header.subarray(0, 2).toString('latin1') === 'MZ') return 'Windows';
  const machO = [0xcffaedfe, 0xfeedfacf, 0xcafebabe, 0xcefaedfe];
  return header.length >= 4 && machO.includes(header.readUInt32BE(0)) ? 'macOS' : null;
}

/** The kernel answers EACCES for X_OK on a `noexec` mount, for root too. */
async function requireExecutableMount(path: string): Promise<void> {
  if ((await access(path, constants.X_OK).catch(nullOn('EACCES'))) !== null) return;
  const why = 'its mode has no x bit or its file system is mounted noexec';
  throw new RuntimeError('not_executable', `${path} can't be executed: ${why}`);
}
