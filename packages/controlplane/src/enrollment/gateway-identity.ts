import { createHash, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { rootCertificates } from 'node:tls';

export interface IdentitySources {
  /** The gateway's certificate file, with any intermediates; null without TLS. */
  readonly certificate: string | null;
  /** The contents of HOODCLOUD_GATEWAY_TLS_CA. */
  readonly authority: string | null;
  /** HOODCLOUD_GATEWAY_ADDRESS. */
  readonly address: string | null;
  readonly port: number;
}

/** How a new host finds and verifies the gateway. */
export interface GatewayIdentity {
  /** Null if the certificate names no single host. */
  readonly address: string | null;
  /** The PEM text that hosts trust; null if they use public CAs. */
  readonly authority: string | null;
  readonly fingerprint: string | null;
  /** Why hosts cannot enroll; null if they can. */
  readonly problem: string | null;
}

const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const LOOPBACK = /^(localhost$|127\.|(0:){7}1$)/;

/** Works out what hosts should trust: the configured CA, a self-signed certificate in the chain, or the public CAs. */
export function gatewayIdentity({ certificate, authority, address, port }: IdentitySources): GatewayIdentity {
  const refused = (problem: string): GatewayIdentity => ({ address, authority: null, fingerprint: null, problem });
  const chain = certificatesIn(certificate ?? '');
  const [leaf] = chain;
  if (leaf === undefined) {
    return refused(
      'The gateway does not use TLS, so a host cannot verify it. Run `hoodcloud server`, or set ' +
        'HOODCLOUD_GATEWAY_TLS_KEY and HOODCLOUD_GATEWAY_TLS_CERT.',
    );
  }
  const signs = (issuer: X509Certificate): boolean => chain.some((one) => isSignedBy(one, issuer));
  const anchors = authority === null ? chain.filter((one) => isSignedBy(one, one)) : readable(authority);
  if (anchors === null) return refused('HOODCLOUD_GATEWAY_TLS_CA has a damaged certificate.');
  const found = { address: address ?? addressIn(leaf, port), problem: null };
  if (anchors.some(signs)) {
    // Encoded again, so that a private key in the same file is never served and line endings do not matter.
    const pem = anchors.map((one) => one.toString()).join('');
    return { ...found, authority: pem, fingerprint: createHash('sha256').update(pem).digest('hex') };
  }
  if (authority !== null)
    return refused('No certificate in HOODCLOUD_GATEWAY_TLS_CA signed the gateway’s certificate.');
  if (certificatesIn(rootCertificates.join('\n')).some(signs)) return { ...found, authority: null, fingerprint: null };
  return refused(
    'A private CA signed the gateway’s certificate. Set HOODCLOUD_GATEWAY_TLS_CA to its root certificate.',
  );
}

function certificatesIn(pem: string): X509Certificate[] {
  return (pem.match(PEM) ?? []).map((one) => new X509Certificate(one));
}

function readable(pem: string): X509Certificate[] | null {
  try {
    return certificatesIn(pem);
  } catch {
    return null; // agents that have joined do not need this file, so it must not stop the gateway
  }
}

function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.issuer === issuer.subject && certificate.verify(issuer.publicKey);
}

/** The certificate's first name that other hosts could use, or else a loopback name. */
function addressIn({ subjectAltName = '' }: X509Certificate, port: number): string | null {
  const names = subjectAltName.split(', ').flatMap((entry) => /^(?:DNS|IP Address):([\w.:-]+)$/.exec(entry)?.[1] ?? []);
  const name = names.find((one) => !LOOPBACK.test(one)) ?? names[0];
  if (name === undefined) return null;
  return `${isIP(name) === 6 ? `[${name}]` : name}:${port}`;
}
