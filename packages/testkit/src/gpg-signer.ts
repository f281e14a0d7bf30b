import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

interface KeyOptions {
  /** As gpg names it. Default: ed25519. */
  readonly algorithm?: string;
  /** `cert` for a primary key that signs only through a subkey. */
  readonly usage?: 'sign' | 'cert';
  /** Counted from the key's creation, such as `1y`. */
  readonly expires?: string;
}

/** Keys are created in 2020 and sign a day later, so that one with a lifetime of a year has expired since. */
const CREATED = ['--faked-system-time', '20200101T000000!'];
const USED = ['--faked-system-time', '20200102T000000!'];

/** Publishers whose keys and signatures are made by the real gpg, in a home directory of its own. */
export class GpgSigner {
  readonly #home = mkdtempSync(join(tmpdir(), 'hoodcloud-gpg-'));

  /** @returns the fingerprint of a new key */
  key(name: string, { algorithm = 'ed25519', usage = 'sign', expires = 'never' }: KeyOptions = {}): string {
    return this.#create(['--quick-generate-key', `${name} <${name}@example.org>`, algorithm, usage, expires]);
  }

  /** @returns the fingerprint of a new signing subkey */
  subkey(key: string, expires = 'never'): string {
    return this.#create(['--quick-add-key', key, 'ed25519', 'sign', expires]);
  }

  revoke(key: string): void {
    const certificate = readFileSync(join(this.#home, 'openpgp-revocs.d', `${key}.rev`), 'utf8');
    this.gpg(['--import'], certificate.replace(':-----BEGIN', '-----BEGIN'));
  }

  revokeSubkey(key: string, subkey: string): void {
    this.gpg(['--command-fd', '0', '--edit-key', key], `key ${subkey}\nrevkey\ny\n1\n\ny\nsave\n`);
  }

  /** The armored public keys, in one block. */
  publicKey(...keys: readonly string[]): string {
    return this.gpg(['--armor', '--export', ...keys]).toString();
  }

  /** A signature by exactly these keys or subkeys; detached and armored unless `how` says otherwise. */
  sign(content: Buffer | string, keys: readonly string[], how = ['--armor', '--detach-sign']): Buffer {
    return this.gpg([...USED, ...keys.flatMap((key) => ['--local-user', `${key}!`]), ...how], content);
  }

  /** `SHA256SUMS.asc` as Bitcoin Core publishes it: each builder's own signature, one after another. */
  signSeparately(content: Buffer | string, keys: readonly string[]): Buffer {
    return Buffer.concat(keys.map((key) => this.sign(content, [key])));
  }

  gpg(args: readonly string[], input: Buffer | string = ''): Buffer {
    const quiet = ['--batch', '--no-tty', '--no-auto-check-trustdb', '--pinentry-mode', 'loopback', '--passphrase', ''];
    return execFileSync('gpg', ['--homedir', this.#home, ...quiet, ...args], { input, stdio: 'pipe' });
  }

  /** Ends this home directory's gpg-agent and removes the keys. */
  close(): void {
    execFileSync('gpgconf', ['--homedir', this.#home, '--kill', 'gpg-agent']);
    rmSync(this.#home, { recursive: true, force: true });
  }

  #create(args: readonly string[]): string {
    const status = this.gpg([...CREATED, '--status-fd', '1', ...args]).toString();
    const fingerprint = /KEY_CREATED \w (\w+)/.exec(status)?.[1];
    if (fingerprint === undefined) throw new Error(`gpg created no key: ${status}`);
    return fingerprint;
  }
}
