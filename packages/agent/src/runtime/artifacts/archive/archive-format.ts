import { firstBytes } from '../../../host/file-type.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';

export type Compression = 'gz' | 'xz' | 'bz2' | 'zst';
export type ArchiveFormat = Compression | 'zip';

const SIGNATURES: readonly (readonly [ArchiveFormat, RegExp])[] = [
  ['gz', /^1f8b/],
  ['xz', /^fd377a585a00/],
  ['bz2', /^425a683[1-9]/],
  // pzstd starts with a skippable frame.
  ['zst', /^(28b52ffd|5.2a4d18)/],
  ['zip', /^504b0304/],
];
const DEB = '!<arch>\ndebian-binary';

/**
 * Detects the format from the first bytes, because a URL's extension is unreliable, especially after a redirect.
 * @throws RuntimeError `archive_unsupported`
 */
export async function archiveFormat(path: string, url: string): Promise<ArchiveFormat> {
  const start = firstBytes(path, 8).toString('hex');
  const found = SIGNATURES.find(([, signature]) => signature.test(start));
  if (found) return found[0];
  throw new RuntimeError(
    'archive_unsupported',
    `${url} is not a .tar.gz, .tar.xz, .tar.bz2, .tar.zst or .zip: if it is the binary itself, remove "member" from the manifest`,
  );
}

export async function isDebianPackage(path: string): Promise<boolean> {
  return firstBytes(path, DEB.length).toString('latin1') === DEB;
}
