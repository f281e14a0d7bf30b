import { createHash, createSign, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { WantedArtifact } from '../../contract/runtime-adapter.ts';
import { readHostKey, readPublicKey } from './public-key.ts';
import { requireSigned, requireValidSignature, signatureDemand } from './require-signature.ts';

// made by minisign 0.11
const RELEASE = 'the binary of a release\n';
const MINISIGN_KEY = 'RWRhYowm5jyiiT+CpyuEPLfWtqkG1Kz2c1VGrCatDQqbm0PUghGa+iUc';
const MINISIG = `untrusted comment: signature of a test
RURhYowm5jyiic9CaUfcaBkSXWvpIzeVvJwK+xQZuKh9q9DWHa+3uIOsMuS8rFkkPGz0YM1FrOGsA3797VICZz2VaZN51Lzn7wM=
trusted comment: release v2
3vanf4FkUkFuclVCvYE5J1j/o2QyTFaHTopjK++Wl7iMJFmozYx5g9YIcZF47GdajmH3mcqaXNvqpMUdZVyPAw==
`;
const LEGACY = `untrusted comment: signature from minisign secret key
RWRhYowm5jyiiUlA54ubi1/xDLpbmUFL6Nr0PM96imwD4klsDbp3hM7zECrcF/0Vb9ciUf6jK+xyMgUfnVSJ8iYOCQuaPu9DEQA=
trusted comment: legacy
mIFL7gbP1C62FcuJYnLQKOtUHh4RHcHcuc5+kH0F75ht2QZ5Jb89TlW+JW9FKaldOs+hz0EvsFKelwXQhiKXBQ==
`;

let folder: string;
let path: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'hoodcloud-signature-'));
  path = join(folder, 'node');
  await writeFile(path, RELEASE);
});
afterEach(() => rm(folder, { recursive: true }));

const URL = 'https://releases.test/node';
const artifact = (changes: Partial<WantedArtifact> = {}): WantedArtifact => ({
  name: 'node',
  url: URL,
  checksum: `sha256:${'a'.repeat(64)}`,
  member: null,
  ...changes,
});
const check = (format: 'minisign' | 'cosign_bundle', content: string | Buffer, ...keys: string[]) => {
  const demand = signatureDemand(artifact({ signedBy: keys }), {});
  if (demand === null) throw new Error('nobody demands a signature');
  return requireValidSignature(
    { path, url: URL },
    { format, content: Buffer.from(content) },
    demand,
    new AbortController().signal,
  );
};
const refused = (why: RegExp) => ({ code: 'signature_invalid', message: expect.stringMatching(why) });

describe('minisign', () => {
  it('accepts a signature by the real tool, with the key as printed or as a file', async () => {
    await check('minisign', MINISIG, MINISIGN_KEY);
    await check('minisign', MINISIG, `untrusted comment: minisign public key 89A23CE6268C6261\n${MINISIGN_KEY}\n`);
    await check('minisign', MINISIG.replaceAll('\n', '\r\n'), otherMinisignKey().text, MINISIGN_KEY);
  });

  it.each([
    ['as UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['with CR alone', (text: string) => text.replaceAll('\n', '\r')],
    ['with spaces at the ends of lines', (text: string) => text.replaceAll('\n', '  \n')],
  ])('reads a signature and a key file saved %s', async (_, saved) => {
    await check('minisign', saved(MINISIG), MINISIGN_KEY);
    await writeFile(join(folder, 'key.pub'), saved(`untrusted comment: key\n${MINISIGN_KEY}\n`));
    expect(readHostKey(join(folder, 'key.pub'))).toMatchObject({ id: '89A23CE6268C6261' });
  });

  it.each([
    ['of another file', MINISIG, /key 89A23CE6268C6261 signed another file/, 'other'],
    [
      'whose trusted comment was changed',
      MINISIG.replace('release v2', 'release v3'),
      /trusted comment .* was changed/,
    ],
    ['that is cut', MINISIG.slice(0, 100), /not a minisign signature/],
    ['that is a web page', '<html>', /not a minisign signature/],
    ['of the legacy kind', LEGACY, /legacy format: sign it with minisign 0\.10 or newer/],
  ])('refuses a signature %s', async (_, content, why, file = RELEASE) => {
    await writeFile(path, file);
    await expect(check('minisign', content, MINISIGN_KEY)).rejects.toMatchObject(refused(why));
  });

  it('refuses an untrusted key, and one that only claims the id of a trusted key', async () => {
    const { text, signed } = otherMinisignKey();
    await expect(check('minisign', MINISIG, text)).rejects.toMatchObject(refused(/which is not a trusted key/));
    await expect(check('minisign', signed, MINISIGN_KEY)).rejects.toMatchObject(refused(/signed another file/));
  });
});

/** A key of somebody else, with the key number of the known one in its signatures. */
function otherMinisignKey(): { text: string; signed: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const raw = Buffer.from(publicKey.export({ format: 'jwk' }).x ?? '', 'base64url');
  const known = Buffer.from(MINISIGN_KEY, 'base64').subarray(2, 10);
  const signature = sign(null, createHash('blake2b512').update(RELEASE).digest(), privateKey);
  const global = sign(null, Buffer.concat([signature, Buffer.from('x')]), privateKey);
  const body = Buffer.concat([Buffer.from('ED'), known, signature]).toString('base64');
  return {
    text: Buffer.concat([Buffer.from('Ed12345678'), raw]).toString('base64'),
    signed: `untrusted comment: x\n${body}\ntrusted comment: x\n${global.toString('base64')}\n`,
  };
}

describe('cosign', () => {
  const pem = (key: KeyObject) => key.export({ type: 'spki', format: 'pem' }).toString();
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  const signature = () => createSign('SHA256').update(RELEASE).sign(privateKey).toString('base64');
  /** As cosign 3 writes it for a key pair. */
  const bundle = (content = signature()) =>
    JSON.stringify({
      mediaType: 'application/vnd.dev.sigstore.bundle.v0.3+json',
      verificationMaterial: { publicKey: { hint: 'aGludA==' }, tlogEntries: [] },
      messageSignature: { messageDigest: { algorithm: 'SHA2_256', digest: 'AA==' }, signature: content },
    });

  it('accepts current and cosign 2 bundles, using only the key', async () => {
    await check('cosign_bundle', bundle(), pem(publicKey));
    await check('cosign_bundle', JSON.stringify({ base64Signature: signature() }), MINISIGN_KEY, pem(publicKey));
  });

  it('accepts the RSA key of a key management service', async () => {
    const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const made = createSign('SHA256').update(RELEASE).sign(rsa.privateKey).toString('base64');
    await check('cosign_bundle', bundle(made), pem(rsa.publicKey));
  });

  it.each([
    ['of another file', () => bundle(), /another file/, 'other'],
    ['that attests something instead of signing it', () => JSON.stringify({ dsseEnvelope: {} }), /not a cosign bundle/],
    ['that is no JSON', () => 'x', /not a cosign bundle/],
    ['that is null', () => 'null', /not a cosign bundle/],
    ['that is empty', () => bundle(''), /not a cosign bundle/],
  ])('refuses a bundle %s', async (_, content, why, file = RELEASE) => {
    await writeFile(path, file);
    await expect(check('cosign_bundle', content(), pem(publicKey))).rejects.toMatchObject(refused(why));
  });

  it('refuses another key', async () => {
    const other = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
    await expect(check('cosign_bundle', bundle(), pem(other.publicKey))).rejects.toMatchObject(
      refused(/not signed by a trusted key/),
    );
    await expect(check('cosign_bundle', bundle(), MINISIGN_KEY)).rejects.toMatchObject(
      refused(/not signed by a trusted key/),
    );
  });

  it.each([
    ['a weak RSA key', () => pem(generateKeyPairSync('rsa', { modulusLength: 1024 }).publicKey)],
    ['another curve', () => pem(generateKeyPairSync('ec', { namedCurve: 'secp256k1' }).publicKey)],
    ['a damaged key', () => '-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----'],
    ['a word', () => 'latest'],
    ['a private key of minisign', () => `RWRT${MINISIGN_KEY}`],
  ])('rejects %s as a public key', (_, text) => {
    expect(() => readPublicKey(text())).toThrowError(expect.objectContaining({ code: 'bad_public_key' }));
  });
});

describe('the signature requirement', () => {
  it("uses the agent's keys over the chain's, so the chain cannot name another publisher", () => {
    const other = otherMinisignKey().text;
    expect(signatureDemand(artifact({ signedBy: [other] }), { signedBy: [MINISIGN_KEY] })?.keys).toMatchObject([
      { id: '89A23CE6268C6261' },
    ]);
    expect(signatureDemand(artifact({ signedBy: [other] }), {})?.by).toContain('runtime.yaml');
    expect(signatureDemand(artifact(), { signedBy: [MINISIGN_KEY] })?.by).toContain("agent's own");
    expect(signatureDemand(artifact(), {})).toBeNull();
  });

  it('is not met without keys or without a signature', () => {
    expect(() => signatureDemand(artifact({ signedBy: [] }), {})).toThrow(/lists no public key/);
    const demand = { keys: [readPublicKey(MINISIGN_KEY)], threshold: 1, by: 'x' };
    expect(() => requireSigned(artifact(), demand)).toThrow(/has no signature/);
  });
});
