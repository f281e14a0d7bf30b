import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { nullOn } from '../../../errors/agent-error.ts';
import { explainingHostErrors } from '../../../host/host-error.ts';
import { type Called, callProgram } from '../../../host/run-command.ts';
import { RuntimeError } from '../../contract/runtime-adapter.ts';

/** What one signature is worth. `signer` is the primary key's fingerprint, also when a subkey signed. */
export type Verdict =
  | { readonly kind: 'valid'; readonly signer: string }
  | { readonly kind: 'unknown_key'; readonly key: string }
  | { readonly kind: 'refused'; readonly why: string };

/** Digests with known or likely collisions, by their OpenPGP numbers. */
const WEAK_DIGESTS: Readonly<Record<string, string>> = { 1: 'MD5', 2: 'SHA-1', 3: 'RIPEMD-160' };
const REFUSALS: Readonly<Record<string, (key: string) => string>> = {
  REVKEYSIG: (key) => `the key ${key} is revoked`,
  EXPKEYSIG: (key) => `the key ${key} has expired; if it was renewed, export it again`,
  EXPSIG: (key) => `the signature by ${key} has expired`,
  BADSIG: (key) => `the signature by ${key} belongs to another file`,
};
const NO_PUBLIC_KEY = '9';

/** @throws RuntimeError `signature_unsupported` if gpgv is not installed */
export async function requireGpgv(signal: AbortSignal): Promise<void> {
  await gpgv(['--version'], signal);
}

/**
 * Checks one detached signature against a keyring, and against nothing else on the host.
 * @param scratch a private directory, which becomes gpgv's home
 */
export async function verifyWithGpgv(
  { path, signature, keyring }: { path: string; signature: Uint8Array; keyring: Uint8Array },
  scratch: string,
  signal: AbortSignal,
): Promise<Verdict> {
  const [keyringFile, signatureFile] = [join(scratch, 'keys.gpg'), join(scratch, 'signature.sig')];
  await writeFile(keyringFile, keyring);
  await writeFile(signatureFile, signature);
  const options = ['--homedir', scratch, '--keyring', keyringFile, '--status-fd', '1'];
  return readVerdict(await gpgv([...options, '--', signatureFile, resolve(path)], signal));
}

async function gpgv(args: readonly string[], signal: AbortSignal): Promise<Called> {
  const called = await callProgram('gpgv', args, signal).catch(nullOn('ENOENT'));
  if (called !== null) return called;
  const message = 'OpenPGP signatures are checked with gpgv, which this host lacks: install the gpgv or gnupg2 package';
  throw new RuntimeError('signature_unsupported', message);
}

/** The exit code is not enough: gpgv exits with 0 for an expired or revoked key. Its status lines say more. */
function readVerdict({ code, stdout, stderr }: Called): Verdict {
  const lines = stdout.split('\n').map((line) => line.split(' '));
  const status = (name: string) =>
    lines.find(([prefix, keyword]) => prefix === '[GNUPG:]' && keyword === name)?.slice(2);
  const valid = status('VALIDSIG');
  const [used, signer = used] = [valid?.[0], valid?.[9]];
  const named = ([keyId, ...user]: readonly string[]): string =>
    `${signer ?? keyId} (${user.join(' ').slice(0, 100)}${used === signer ? '' : `, subkey ${used}`})`;
  for (const [keyword, why] of Object.entries(REFUSALS)) {
    const fields = status(keyword);
    if (fields !== undefined) return { kind: 'refused', why: why(named(fields)) };
  }
  const good = status('GOODSIG');
  if (code === 0 && good !== undefined && signer !== undefined) {
    const weak = WEAK_DIGESTS[valid?.[7] ?? ''];
    if (weak === undefined) return { kind: 'valid', signer };
    return { kind: 'refused', why: `the signature by ${named(good)} uses ${weak}, which is too weak` };
  }
  const [keyId, , , , , reason, fingerprint = '-'] = status('ERRSIG') ?? [];
  const key = fingerprint === '-' ? keyId : fingerprint;
  if (key !== undefined && reason === NO_PUBLIC_KEY) return { kind: 'unknown_key', key };
  const detail = stderr.trim().split('\n').at(-1)?.slice(0, 200);
  return {
    kind: 'refused',
    why: `${key === undefined ? 'a signature' : `the signature by ${key}`} can't be checked (${detail})`,
  };
}

/** Runs `work` with a private, empty directory for small files, and removes it afterwards. */
export function withScratchDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
  return explainingHostErrors(`check a signature in ${tmpdir()}`, async () => {
    const directory = await mkdtemp(join(tmpdir(), 'hoodcloud-signature-'));
    try {
      return await work(directory);
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  });
}
