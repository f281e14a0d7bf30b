import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkServerIdentity } from 'node:tls';
import type { VerifyOptions } from '@grpc/grpc-js';

/** A key and its certificate as PEM text. */
export interface Identity {
  readonly key: string;
  readonly certificate: string;
}

/** A throwaway CA for one test. Its certificates are for 127.0.0.1 and valid for a day. Requires openssl. */
export class TestAuthority {
  readonly #folder = mkdtempSync(join(tmpdir(), 'hoodcloud-certificates-'));
  readonly certificate: string;

  constructor() {
    this.#openssl('req', '-x509', '-subj', '/CN=test authority', '-keyout', 'ca.key', '-out', 'ca.pem', ...NEW_KEY);
    this.certificate = this.#read('ca.pem');
  }

  issue(name: string, altName = 'IP:127.0.0.1'): Identity {
    this.#openssl('req', '-subj', `/CN=${name}`, '-keyout', `${name}.key`, '-out', `${name}.csr`, ...NEW_KEY);
    writeFileSync(join(this.#folder, 'names'), `subjectAltName=${altName}`);
    const signer = ['-CA', 'ca.pem', '-CAkey', 'ca.key', '-CAcreateserial', '-days', '1', '-extfile', 'names'];
    this.#openssl('x509', '-req', '-in', `${name}.csr`, '-out', `${name}.pem`, ...signer);
    return { key: this.#read(`${name}.key`), certificate: this.#read(`${name}.pem`) };
  }

  /** The file of a certificate or key: `ca.pem`, or `NAME.pem` and `NAME.key` once they are issued. */
  path(file: string): string {
    return join(this.#folder, file);
  }

  dispose(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #openssl(...args: string[]): void {
    execFileSync('openssl', args, { cwd: this.#folder, stdio: 'pipe' });
  }

  #read(file: string): string {
    return readFileSync(join(this.#folder, file), 'utf8');
  }
}

const NEW_KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '1'];

/** For a test's own channel to a gateway on 127.0.0.1, together with `NO_SERVER_NAME`. */
export const VERIFY_LOOPBACK: VerifyOptions = {
  checkServerIdentity: (_, certificate) => checkServerIdentity('127.0.0.1', certificate),
};
