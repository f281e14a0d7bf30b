import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { TestAuthority } from '@hoodcloud/controlplane/testing/gateway/certificates';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';

export const AUTHORITY_FILE = '/etc/ssl/lab-ca.pem';

/** The fields that `tools/chains/sdk-chain/variant.go` reads, and the name under which the observer knows the build. */
export interface Variant {
  readonly Release: string;
  readonly Version?: string;
  readonly Plans?: string;
  readonly Trait?: string;
  readonly Schema?: number;
}

/** Appended to a binary, it makes that a release of its own. */
export function lastLineOf({ Release, ...rest }: Variant): string {
  return `\n${JSON.stringify({ Release, Version: Release, ...rest })}`;
}

/** A publisher's downloads. It uses TLS, because hosts with default settings refuse anything else. */
export class ReleaseSite {
  readonly #server: Server;
  readonly #authority: string | Buffer;
  readonly #files = new Map<string, readonly [Buffer, string]>();

  private constructor(address: string) {
    const authority = new TestAuthority();
    const { key, certificate: cert } = authority.issue('releases', `IP:${address}`);
    this.#authority = authority.certificate;
    authority.dispose();
    this.#server = createServer({ key, cert }, (request, response) => {
      const [binary, lastLine = ''] = this.#files.get(request.url ?? '') ?? [];
      if (binary === undefined) return void response.writeHead(404).end();
      response.writeHead(200, { 'content-length': binary.length + lastLine.length }).write(binary);
      response.end(lastLine);
    });
  }

  static async open(address: string): Promise<ReleaseSite> {
    const site = new ReleaseSite(address);
    await once(site.#server.listen(0, address), 'listening');
    return site;
  }

  get address(): string {
    const { address, port } = this.#server.address() as AddressInfo;
    return `${address}:${port}`;
  }

  async beTrustedBy(host: Host, unit: string): Promise<void> {
    await host.writeFile(AUTHORITY_FILE, this.#authority);
    await host.writeFile(
      `/etc/systemd/system/${unit}.service.d/ca.conf`,
      `[Service]\nEnvironment=NODE_EXTRA_CA_CERTS=${AUTHORITY_FILE}\n`,
    );
  }

  /** @returns the flags of `hoodctl upgrade` that name it */
  publish(name: string, binary: Buffer, variant: Variant): string[] {
    const [path, lastLine] = [`/${variant.Release}/${name}`, lastLineOf(variant)];
    this.#files.set(path, [binary, lastLine]);
    const checksum = createHash('sha256').update(binary).update(lastLine).digest('hex');
    return ['--release-url', `https://${this.address}${path}`, '--checksum', `sha256:${checksum}`];
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }
}
