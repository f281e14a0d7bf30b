import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Scope } from '@hoodcloud/contracts/http/scopes';
import { SignJWT } from 'jose';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ProblemError } from '../http/problem-error.ts';
import { TestIssuer } from '../testing/auth/test-issuer.ts';
import { JwksSource } from './jwks-source.ts';
import { type JwtSettings, jwtAuthenticator } from './jwt.ts';

const SETTINGS: JwtSettings = {
  issuer: TestIssuer.ISSUER,
  audience: TestIssuer.AUDIENCE,
  authorizedParties: [],
  clockToleranceSeconds: 30,
  rolesClaim: 'realm_access.roles',
  roles: { sre: 'admin', 'on-call': 'operate' },
};

let issuer: TestIssuer;
beforeAll(async () => {
  issuer = await TestIssuer.start();
  await issuer.addKey('edwards', 'EdDSA');
  await issuer.addKey('elliptic', 'ES256');
  await issuer.addKey('P-384', 'ES384');
  await issuer.addKey('pss', 'PS256');
});
afterAll(() => issuer.stop());

interface Parts {
  readonly settings?: Partial<JwtSettings>;
  readonly location?: string;
  readonly granted?: readonly Scope[];
  readonly clock?: { now: number };
}

function authenticator({ settings, location = issuer.url, granted = [], clock }: Parts = {}) {
  const source = new JwksSource({ location, ...(clock && { now: () => clock.now }) });
  return jwtAuthenticator({ settings: { ...SETTINGS, ...settings }, key: source.key, grantsOf: async () => granted });
}

/** The scopes of a valid token, or the status and code of the error. */
async function outcome(auth: ReturnType<typeof authenticator>, token: string): Promise<unknown> {
  try {
    return (await auth.authenticate(token))?.scopes ?? 'not a JWT';
  } catch (error) {
    const { status, code } = error as ProblemError;
    return [status, code];
  }
}

const REFUSED = [401, 'unauthorized'];

it.each([
  ['a listed client_id', { client_id: 'console' }, 'JWT', { authorizedParties: ['console'] }, []],
  ['the type of an access token', { client_id: 'shop' }, 'at+jwt', {}, []],
  ["the dashboard's client", { azp: 'console' }, 'JWT', { dashboardClient: 'console' }, []],
  ['an unlisted client_id', { client_id: 'shop' }, 'at+jwt', { authorizedParties: ['console'] }, REFUSED],
  [
    'an unlisted azp and a listed client_id',
    { azp: 'shop', client_id: 'console' },
    'JWT',
    { authorizedParties: ['console'] },
    REFUSED,
  ],
  ['no client', {}, 'JWT', {}, REFUSED],
])('a JWT for several audiences with %s', async (_, claims, typ, settings, expected) => {
  const token = await issuer.token({ aud: ['hoodcloud', 'shop'], ...claims }, { typ });
  expect(await outcome(authenticator({ settings }), token)).toEqual(expected);
});

describe('a JWT is accepted', () => {
  it.each(['first', 'edwards', 'elliptic', 'P-384', 'pss'])('when it is signed by the key "%s"', async (kid) => {
    const identity = await authenticator({ granted: ['operate'] }).authenticate(await issuer.token({}, { kid }));
    expect(identity).toEqual({ actor: 'user:alice', scopes: ['operate'] });
  });

  it('with the scopes of the configured roles claim in addition to its grants', async () => {
    const token = await issuer.token({ realm_access: { roles: ['sre', 'something-else'] } });
    expect(await outcome(authenticator({ granted: ['read'] }), token)).toEqual(['read', 'admin']);
  });

  it.each([
    ['scope', 'admin read operate'],
    ['scp', ['admin']],
    ['roles', ['sre']],
    ['realm_access.roles.0', 'sre'],
    ['permissions', ['admin']],
  ])('but its own claim %s grants nothing (spec: admin can not be self-assigned)', async (claim, value) => {
    expect(await outcome(authenticator(), await issuer.token({ [claim]: value }))).toEqual([]);
  });

  it.each(['__proto__', 'constructor', 'toString'])('and a role named %s grants nothing', async (role) => {
    const token = await issuer.token({ realm_access: { roles: [role] } });
    expect(await outcome(authenticator(), token)).toEqual([]);
  });

  it('within the clock tolerance, and not beyond', async () => {
    expect(await outcome(authenticator(), await issuer.token({}, { expiresIn: -10 }))).toEqual([]);
    expect(await outcome(authenticator(), await issuer.token({}, { expiresIn: -60 }))).toEqual(REFUSED);
  });
});

describe('a JWT is refused', () => {
  const now = Math.floor(Date.now() / 1000);
  it.each<[string, Record<string, unknown>]>([
    ['of another issuer', { iss: 'https://elsewhere.example' }],
    ['for another audience', { aud: 'shop' }],
    ['without audience', { aud: undefined }],
    ['without expiry', { exp: undefined }],
    ['that holds only later', { nbf: now + 3600 }],
    ['without subject', { sub: undefined }],
    ['whose subject would break a log line', { sub: 'a\nb' }],
    ['whose subject is too long for the audit log', { sub: 'a'.repeat(201) }],
    ['for several audiences, issued to an unknown client', { aud: ['hoodcloud', 'shop'], azp: 'shop' }],
  ])('%s', async (_, claims) => {
    expect(await outcome(authenticator(), await issuer.token(claims))).toEqual(REFUSED);
  });

  it.each([
    ['another client', 'shop', REFUSED],
    ['no client', undefined, REFUSED],
    ['the console', 'console', []],
  ])('when only the console client is allowed and it was issued to %s (azp)', async (_, azp, expected) => {
    const auth = authenticator({ settings: { authorizedParties: ['console'] } });
    expect(await outcome(auth, await issuer.token({ azp }))).toEqual(expected);
  });

  it('signed by an algorithm that is not allowed, or by none', async () => {
    const [, body] = (await issuer.token()).split('.');
    const none = Buffer.from(JSON.stringify({ alg: 'none', kid: 'first' })).toString('base64url');
    expect(await outcome(authenticator(), `${none}.${body}.AA`)).toEqual(REFUSED);
    // Uses the public key as an HMAC secret.
    const forged = await new SignJWT({ sub: 'mallory', exp: now + 300, iss: SETTINGS.issuer, aud: SETTINGS.audience })
      .setProtectedHeader({ alg: 'HS256', kid: 'first' })
      .sign(Buffer.from(issuer.jwks));
    expect(await outcome(authenticator(), forged)).toEqual(REFUSED);
  });

  it('whose content was changed after it was signed', async () => {
    const [head, body, signature] = (await issuer.token()).split('.');
    const changed = JSON.parse(Buffer.from(String(body), 'base64url').toString());
    const other = Buffer.from(JSON.stringify({ ...changed, sub: 'root' })).toString('base64url');
    expect(await outcome(authenticator(), `${head}.${other}.${signature}`)).toEqual(REFUSED);
  });

  it('is left to other authenticators when the credentials are not a JWT', async () => {
    expect(await outcome(authenticator(), 'hc_id.secret')).toBe('not a JWT');
  });
});

describe("the issuer's keys", () => {
  it('can rotate: an unknown kid triggers a refresh, but a flood of them does not', async () => {
    const clock = { now: 0 };
    const auth = authenticator({ clock });
    const before = issuer.asked;
    expect(await outcome(auth, await issuer.token())).toEqual([]);
    await issuer.addKey('second', 'RS256');
    const token = await issuer.token({}, { kid: 'second' });
    expect(await outcome(auth, token)).toEqual(REFUSED);
    clock.now += 31_000;
    expect(await outcome(auth, token)).toEqual([]);
    expect(issuer.asked - before).toBe(2);
    await issuer.addKey('never-published', 'RS256');
    issuer.withdraw('never-published');
    const unknown = await issuer.token({}, { kid: 'never-published' });
    clock.now += 31_000;
    for (let attempt = 0; attempt < 20; attempt++) expect(await outcome(auth, unknown)).toEqual(REFUSED);
    expect(issuer.asked - before).toBe(3);
  });

  it('are cached for an hour while the issuer is unreachable, and a withdrawn key is dropped on refresh', async () => {
    const clock = { now: 0 };
    const auth = authenticator({ clock });
    await issuer.addKey('short', 'RS256');
    const token = await issuer.token({}, { kid: 'short' });
    expect(await outcome(auth, token)).toEqual([]);
    issuer.status = 500;
    clock.now += 30 * 60_000;
    expect(await outcome(auth, token)).toEqual([]);
    clock.now += 31 * 60_000;
    expect(await outcome(auth, token)).toEqual([503, 'identity_provider_unavailable']);
    issuer.status = 200;
    issuer.withdraw('short');
    clock.now += 31_000;
    expect(await outcome(auth, token)).toEqual(REFUSED);
  });

  it('being unavailable does not make the token invalid', async () => {
    const auth = authenticator({ location: 'http://127.0.0.1:1/jwks' });
    expect(await outcome(auth, await issuer.token())).toEqual([503, 'identity_provider_unavailable']);
  });

  it('can come from a file, which is reloaded', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hoodcloud-jwks-'));
    const file = join(folder, 'jwks.json');
    writeFileSync(file, issuer.jwks);
    const clock = { now: 0 };
    const auth = authenticator({ location: file, clock });
    expect(await outcome(auth, await issuer.token())).toEqual([]);
    await issuer.addKey('third', 'EdDSA');
    writeFileSync(file, issuer.jwks);
    clock.now += 31_000;
    expect(await outcome(auth, await issuer.token({}, { kid: 'third' }))).toEqual([]);
    rmSync(folder, { recursive: true });
  });
});
