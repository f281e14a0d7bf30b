import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ArtifactServer } from '@hoodcloud/testkit/artifact-server';
import { GpgSigner } from '@hoodcloud/testkit/gpg-signer';
import { manifestSigner } from '@hoodcloud/testkit/manifest-signer';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import type { DownloadPolicy } from './download/download-policy.ts';
import { downloadVerified } from './verified-download.ts';

const RELEASE = 'the binary of a release\n';
const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');
const LIST = `${sha256('arm')}  node-arm64\n${sha256(RELEASE)}  node\n`;

let gpg: GpgSigner;
let server: ArtifactServer;
let root: string;
let [ann, bob, cy, stranger] = ['', '', '', ''];
beforeAll(async () => {
  gpg = new GpgSigner();
  [ann, cy, stranger] = ['ann', 'cy', 'stranger'].map((name) => gpg.key(name));
  bob = gpg.key('bob', { algorithm: 'rsa2048' });
  server = await ArtifactServer.listen();
  root = await mkdtemp(join(tmpdir(), 'hoodcloud-verified-'));
});
afterEach(() => vi.unstubAllEnvs());
afterAll(async () => {
  gpg.close();
  await server.close();
  await rm(root, { recursive: true });
});

interface Published {
  readonly signature: Buffer | string;
  readonly list?: string;
  readonly format?: 'openpgp' | 'minisign';
  readonly name?: string;
  /** Fingerprints, or whole keys. */
  readonly keys?: readonly string[];
  readonly threshold?: number;
  readonly policy?: Partial<DownloadPolicy>;
}

/** `installed`, or the error. Either way, nothing but a verified file may be left. */
async function outcome(published: Published): Promise<string> {
  const { signature, list, format = 'openpgp', name = 'node', keys = [ann], threshold, policy } = published;
  const directory = await mkdtemp(join(root, 'target-'));
  const error = await downloadVerified({
    download: {
      url: server.publish(name, RELEASE),
      checksum: `sha256:${sha256(RELEASE)}`,
      signature: { format, url: server.publish('sig', signature), checksumsUrl: list && server.publish('SUMS', list) },
    },
    chain: {
      signedBy: keys.map((key) => (key.length === 40 ? gpg.publicKey(key) : key)),
      signatureThreshold: threshold,
    },
    policy: { allowHttpHosts: ['127.0.0.1'], ...policy },
    signal: AbortSignal.timeout(30_000),
    target: join(directory, 'node'),
    attributes: { mode: 0o755, uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 },
    onProgress: () => undefined,
    requireSpace: async () => undefined,
  }).catch((thrown) => thrown);
  expect(await readdir(directory)).toEqual(error ? [] : ['node']);
  if (error) return `${error.code}: ${error.message}`;
  expect(await readFile(join(directory, 'node'), 'utf8')).toBe(RELEASE);
  return 'installed';
}
const invalid = (why: string) => new RegExp(`^signature_invalid: .*${why}`);
const asWindowsSavesIt = (text: Buffer | string) => `\uFEFF${text.toString().replaceAll('\n', '\r\n')}`;

describe('an OpenPGP signature of the download', () => {
  it('is accepted armored or binary, by Ed25519 or RSA, and with CRLF and a BOM', async () => {
    expect(await outcome({ signature: gpg.sign(RELEASE, [ann]) })).toBe('installed');
    const binary = gpg.sign(RELEASE, [bob], ['--detach-sign']);
    expect(await outcome({ signature: binary, keys: [gpg.publicKey(ann, bob)] })).toBe('installed');
    const [signature, key] = [gpg.sign(RELEASE, [ann]), gpg.publicKey(ann)].map(asWindowsSavesIt);
    expect(await outcome({ signature, keys: [key] })).toBe('installed');
  });

  it.each([
    ['is of another file', () => gpg.sign('other', [ann]), 'ann@example.org.* belongs to another file'],
    ['is by an untrusted key', () => gpg.sign(RELEASE, [stranger]), 'untrusted keys: [0-9A-F]{40}'],
    ['uses SHA-1', () => gpg.sign(RELEASE, [bob], ['--digest-algo', 'SHA1', '-b']), 'uses SHA-1'],
    [
      'has expired',
      () => gpg.sign(RELEASE, [ann], ['--default-sig-expire', '1y', '-b']),
      'signature by .* has expired',
    ],
    ['carries its own content', () => gpg.sign('other', [ann], ['--sign']), 'neither a detached'],
    ['is truncated', () => gpg.sign(RELEASE, [ann], ['-b']).subarray(0, 60), 'neither a detached'],
    ['is a web page', () => '<html>', 'neither a detached'],
    ['is empty', () => '', 'neither a detached'],
  ])('is refused if it %s', async (_, signature, why) => {
    expect(await outcome({ signature: signature(), keys: [ann, bob] })).toMatch(invalid(why));
  });

  it('is refused before any request on a host without gpgv', async () => {
    const published = { signature: gpg.sign(RELEASE, [ann]), keys: [gpg.publicKey(ann)] };
    const requests = server.requests.length;
    vi.stubEnv('PATH', root);
    expect(await outcome(published)).toMatch(/^signature_unsupported: .*install the gpgv/);
    expect(server.requests).toHaveLength(requests);
  });
});

describe('a key', () => {
  it('that has expired or is revoked is refused by name, also when its subkey signed', async () => {
    const [expired, revoked] = [gpg.key('old', { expires: '1y' }), gpg.key('lost')];
    const signatures = [expired, gpg.subkey(expired), revoked, gpg.subkey(revoked)].map((key) =>
      gpg.sign(RELEASE, [key]),
    );
    gpg.revoke(revoked);
    const outcomes: string[] = [];
    for (const signature of signatures) outcomes.push(await outcome({ signature, keys: [expired, revoked] }));
    const [hasExpired, isRevoked] = [`${expired} \\(old .* has expired`, `${revoked} \\(lost .* is revoked`];
    expect(outcomes).toEqual(
      [hasExpired, hasExpired, isRevoked, isRevoked].map((why) => expect.stringMatching(invalid(why))),
    );
  });

  it('signs through its subkeys, unless they have expired or are revoked, and counts once', async () => {
    const key = gpg.key('dee', { usage: 'cert' });
    const subkeys = [gpg.subkey(key), gpg.subkey(key), gpg.subkey(key, '1y'), gpg.subkey(key)];
    const [first, second, expired, revoked] = subkeys.map((subkey) => gpg.sign(RELEASE, [subkey]));
    gpg.revokeSubkey(key, subkeys[3]);
    const keys = [key, ann];
    expect(await outcome({ signature: first, keys })).toBe('installed');
    expect(await outcome({ signature: expired, keys })).toMatch(invalid(`subkey ${subkeys[2]}\\) has expired`));
    expect(await outcome({ signature: revoked, keys })).toMatch(invalid(`subkey ${subkeys[3]}\\) is revoked`));
    const both = Buffer.concat([first, second, first]);
    expect(await outcome({ signature: both, keys, threshold: 2 })).toMatch(invalid(`but 1 did \\(${key}\\)`));
  });

  it('cannot hide its revocation behind an older copy', async () => {
    const key = gpg.key('eve');
    const [before, signature] = [gpg.publicKey(key), gpg.sign(RELEASE, [key])];
    gpg.revoke(key);
    expect(await outcome({ signature, keys: [before, key] })).toMatch(
      `bad_public_key: the OpenPGP key ${key} is listed twice`,
    );
  });

  it("from the host's files replaces the chain's keys and threshold", async () => {
    await mkdir(join(root, 'keys'));
    const [armored, binary, secret] = ['ann.asc', 'bob.gpg', 'secret.gpg'].map((name) => join(root, 'keys', name));
    await writeFile(armored, asWindowsSavesIt(gpg.publicKey(ann)));
    await writeFile(binary, gpg.gpg(['--export', bob]));
    await writeFile(secret, gpg.gpg(['--export-secret-keys', ann]));
    const chain = { keys: [stranger], policy: { signedBy: [armored, binary], signatureThreshold: 2 } };
    expect(await outcome({ ...chain, signature: gpg.sign(RELEASE, [ann, bob]) })).toBe('installed');
    const signature = gpg.sign(RELEASE, [ann, stranger]);
    expect(await outcome({ ...chain, signature })).toMatch(invalid("agent's own configuration.* but 1 did"));
    expect(await outcome({ signature, policy: { signedBy: [secret] } })).toMatch(/secret.gpg .* a private key/);
    expect(await outcome({ signature, keys: [`${root}/keys/../keys/ann.asc`] })).toMatch(/^bad_public_key: .*neither/);
  });
});

describe('a signed checksum list', () => {
  const twoOfThree = () => ({ list: LIST, keys: [ann, bob, cy], threshold: 2 });

  it('needs k of n keys, whatever other signatures are in the file', async () => {
    const others = [gpg.sign(LIST, [stranger]), gpg.sign('other', [cy])];
    const asText = gpg.sign(LIST, [bob], ['--textmode', '--digest-algo', 'SHA512', '-ab']);
    const one = Buffer.concat([...others, gpg.signSeparately(LIST, [ann, ann])]);
    expect(await outcome({ ...twoOfThree(), signature: Buffer.concat([one, asText]) })).toBe('installed');
    expect(await outcome({ ...twoOfThree(), signature: one })).toMatch(
      invalid(`2 trusted keys must sign, but 1 did \\(${ann}\\); .*cy@.*another file; .*untrusted keys: ${stranger}`),
    );
  });

  it('may be clear-signed, and then only the signed text counts', async () => {
    const clear = (text: string) => gpg.sign(text, [ann, bob], ['--clearsign']).toString();
    const rules = { keys: [ann, bob], threshold: 2 };
    const prose = `- built by Zoë  \n\n${LIST}\n`;
    expect(await outcome({ ...rules, signature: clear(prose) })).toBe('installed');
    expect(await outcome({ ...rules, signature: asWindowsSavesIt(clear(prose)) })).toBe('installed');
    const other = clear(`${sha256('old')}  node-v1\n`);
    for (const signature of [`${LIST}${other}${LIST}`, other.replace('\n\n', `\n${LIST}\n`)]) {
      expect(await outcome({ ...rules, signature })).toMatch(invalid('has neither node nor its checksum'));
    }
    const edited = other.replace(sha256('old'), sha256(RELEASE));
    expect(await outcome({ ...rules, signature: edited })).toMatch(invalid('belongs to another file'));
  });

  it('must vouch for the download, which is otherwise not even fetched', async () => {
    const signature = gpg.signSeparately(LIST, [ann, cy]);
    expect(await outcome({ ...twoOfThree(), signature, name: 'assets/17' })).toBe('installed');
    expect(await outcome({ ...twoOfThree(), signature, name: 'node-arm64' })).toMatch(
      invalid(`has sha256:${sha256('arm')} for node-arm64`),
    );
    expect(server.requestsFor('node-arm64')).toEqual([]);
    expect(await outcome({ ...twoOfThree(), signature, list: `${LIST}\n` })).toMatch(invalid('but 0 did'));
  });

  it('may be signed with minisign, which cannot meet a threshold', async () => {
    const { publicKey, sign } = manifestSigner();
    const published = { format: 'minisign', list: LIST, signature: sign(LIST) } as const;
    expect(await outcome({ ...published, keys: [publicKey, ann] })).toBe('installed');
    expect(await outcome({ ...published, keys: [publicKey, ann, bob], threshold: 2 })).toMatch(
      invalid('has one signature'),
    );
    expect(await outcome({ ...published, keys: [ann] })).toMatch(invalid('no trusted key is of that kind'));
  });
});
