import { createHash } from 'node:crypto';
import { rootCertificates } from 'node:tls';
import { afterAll, expect, it } from 'vitest';
import { TestAuthority } from '../testing/gateway/certificates.ts';
import { gatewayIdentity, type IdentitySources } from './gateway-identity.ts';
import { joinCommand } from './join-command.ts';

const authority = new TestAuthority();
afterAll(() => authority.dispose());
const leaf = authority.issue('gateway', 'DNS:localhost,IP:127.0.0.1,DNS:*.example.org,IP:2001:db8::1');
const fingerprint = createHash('sha256').update(authority.certificate).digest('hex');

const identityOf = (sources: Partial<IdentitySources>) =>
  gatewayIdentity({ certificate: leaf.certificate, authority: null, address: null, port: 9090, ...sources });

it.each<[string, Partial<IdentitySources>]>([
  ['the configured CA', { authority: authority.certificate }],
  [
    'a CA file with CRLF and a key in it',
    { authority: `${leaf.key}${authority.certificate}`.replaceAll('\n', '\r\n') },
  ],
  ['a root in the certificate file', { certificate: leaf.certificate + authority.certificate }],
  ['a self-signed certificate', { certificate: authority.certificate }],
])('pins %s', (_, sources) => {
  expect(identityOf(sources)).toMatchObject({ authority: authority.certificate, fingerprint, problem: null });
});

it.each<[string, Partial<IdentitySources>]>([
  ['does not use TLS', { certificate: null }],
  ['Set HOODCLOUD_GATEWAY_TLS_CA', {}],
  ['No certificate in HOODCLOUD_GATEWAY_TLS_CA signed', { authority: rootCertificates[0] ?? '' }],
  [
    'HOODCLOUD_GATEWAY_TLS_CA has a damaged',
    { authority: '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----' },
  ],
])('explains: %s', (problem, sources) => {
  expect(identityOf(sources)).toMatchObject({ fingerprint: null, problem: expect.stringContaining(problem) });
});

it('advertises the configured address, or else the first name that another host can use', () => {
  const pinned = { authority: authority.certificate };
  expect(identityOf({ ...pinned, address: 'a.example.org:443' }).address).toBe('a.example.org:443');
  expect(identityOf(pinned).address).toBe('[2001:DB8:0:0:0:0:0:1]:9090');
});

it('never turns verification off for a certificate of a public CA', () => {
  const line = joinCommand({ address: 'a.example.org:9090', fingerprint: null, token: 't' });
  expect(line).toContain("'https://a.example.org:9090/join.sh'");
  expect(line).not.toMatch(/ -k |cacert/);
});
