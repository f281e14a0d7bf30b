import type { Keyring, Signers } from '@hoodcloud/contracts/signature/keyring';
import { isOpenPgpText, readOpenPgpKeys } from '@hoodcloud/domain/release/openpgp/openpgp-packets';
import { fingerprintOf } from './signature/openpgp.ts';
import { readHostKey, readPublicKey } from './signature/public-key.ts';
import { readPublishedSignature, requireListed, requireValidSignature } from './signature/require-signature.ts';

// The release resolver checks a download with the code that hosts will check it with.
export { readContents } from './archive/read-contents.ts';

/** @param fetched the answers of key servers by URL. They are not trusted; `fingerprints` are. @throws without a key */
export function openKeyring(signers: Signers, fetched: ReadonlyMap<string, Buffer | null>): Keyring {
  const { by, threshold = 1, texts = [], files = [], fingerprints } = signers;
  const served = [...fetched.values()]
    .flatMap((content) => (content ? readOpenPgpKeys(isOpenPgpText(`${content}`) ? `${content}` : content) : []))
    .flatMap((read) => ('keys' in read ? read.keys : []))
    .filter((key) => fingerprints?.includes(fingerprintOf(key)) ?? true);
  const keys = [...texts.map(readPublicKey), ...files.map(readHostKey)];
  if (served.length > 0) keys.push({ kind: 'openpgp', keys: served });
  if (keys.length === 0) {
    const where = [...fetched.keys()].join(', ') || by;
    throw new Error(`The signing key ${fingerprints?.join(' or ') ?? 'of the project'} was not found at ${where}`);
  }
  return {
    by,
    formats: keys.map(({ kind }) => (kind === 'cosign' ? 'cosign_bundle' : kind)),
    unpinned: fingerprints || served.length === 0 ? undefined : served.map(fingerprintOf).join(', '),
    async verify(download, source, read, signal) {
      const { signature, list } = await readPublishedSignature({ ...source, checksumsUrl: source.checksums_url }, read);
      if (list === null) await requireValidSignature(download, signature, { keys, threshold, by }, signal);
      else await requireListed(download, list, signature, { keys, threshold, by }, signal);
    },
  };
}
