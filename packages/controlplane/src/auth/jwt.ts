import type { Scope } from '@hoodcloud/contracts/http/scopes';
import { errors, type JWTPayload, type JWTVerifyGetKey, type JWTVerifyResult, jwtVerify } from 'jose';
import { ProblemError } from '../http/problem-error.ts';
import { type Authenticator, unauthorized } from './dual-auth-middleware.ts';
import { KeysUnavailableError } from './jwks-source.ts';

/** Excludes symmetric algorithms and `none`, so that the issuer's public keys cannot be used to forge a token. */
const ALGORITHMS = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'Ed25519',
];
/** Subjects must be safe to store and to log. */
const SUBJECT = /^[\x21-\x7e]{1,200}$/;
/** Far larger than any real token. Checked before decoding. */
const MOST_CHARACTERS = 16_384;

export interface JwtSettings {
  readonly issuer: string;
  /** What a token's `aud` must name. */
  readonly audience: string;
  /** Accepted clients. If empty, any client is accepted, with an exception for tokens with several audiences. */
  readonly authorizedParties: readonly string[];
  /** The client that the dashboard signs in as. */
  readonly dashboardClient?: string;
  readonly clockToleranceSeconds: number;
  /** Path to a claim that only the issuer can set, such as `realm_access.roles`. If null, only grants apply. */
  readonly rolesClaim: string | null;
  /** The scope that each value of that claim grants. */
  readonly roles: Readonly<Record<string, Scope>>;
}

export interface JwtParts {
  readonly settings: JwtSettings;
  readonly key: JWTVerifyGetKey;
  /** The scopes granted to a subject in the `scope_grants` table. */
  readonly grantsOf: (subject: string) => Promise<readonly Scope[]>;
  readonly now?: () => Date;
}

/**
 * Authenticates JWTs. Scopes come from the grant table and the configured roles claim. The token's own `scope` is
 * ignored because the client chooses it (spec "API Surface": users cannot self-assign `admin`).
 */
export function jwtAuthenticator({ settings, key, grantsOf, now = () => new Date() }: JwtParts): Authenticator {
  return {
    authenticate: async (credentials) => {
      if (!/^[\w-]+\.[\w-]+\.[\w-]+$/.test(credentials) || credentials.length > MOST_CHARACTERS) return null;
      const token = await verified(credentials, settings, key, now());
      const { payload } = token;
      const subject = payload.sub ?? '';
      if (!SUBJECT.test(subject))
        throw unauthorized('The token subject must be 1 to 200 printable ASCII characters without spaces.');
      requireParty(token, settings);
      const scopes = [...(await grantsOf(subject)), ...scopesOfRoles(payload, settings)];
      return { actor: `user:${subject}`, scopes: [...new Set(scopes)] };
    },
  };
}

async function verified(
  token: string,
  { issuer, audience, clockToleranceSeconds }: JwtSettings,
  key: JWTVerifyGetKey,
  currentDate: Date,
): Promise<JWTVerifyResult> {
  try {
    return await jwtVerify(token, key, {
      algorithms: ALGORITHMS,
      issuer,
      audience,
      clockTolerance: clockToleranceSeconds,
      requiredClaims: ['exp', 'sub'],
      currentDate,
    });
  } catch (cause) {
    if (cause instanceof KeysUnavailableError) {
      throw new ProblemError(
        503,
        'identity_provider_unavailable',
        'The signing keys of the token issuer could not be fetched.',
        {
          cause,
        },
      );
    }
    if (cause instanceof errors.JWTExpired) throw unauthorized('The token has expired; get a new one.');
    throw unauthorized('The token is invalid: check its signature, issuer, audience and validity period.');
  }
}

/**
 * A token with several audiences may be another client's ID token, so it must name a client that we know (OpenID
 * Connect Core 3.1.3.7), unless it is marked as an access token (RFC 9068).
 */
function requireParty({ payload, protectedHeader }: JWTVerifyResult, settings: JwtSettings): void {
  const { authorizedParties, dashboardClient } = settings;
  const client = payload.azp ?? payload.client_id;
  if (typeof client === 'string' && authorizedParties.includes(client)) return;
  const severalAudiences = Array.isArray(payload.aud) && payload.aud.length > 1;
  const isAccessToken = /^(application\/)?at\+jwt$/i.test(protectedHeader.typ ?? '');
  const isOurs = client !== undefined && client === dashboardClient;
  if (authorizedParties.length === 0 && (!severalAudiences || isAccessToken || isOurs)) return;
  throw unauthorized('The token was issued to a client that this control plane does not accept.');
}

function scopesOfRoles(payload: JWTPayload, { rolesClaim, roles }: JwtSettings): Scope[] {
  if (rolesClaim === null) return [];
  let claim: unknown = Object.hasOwn(payload, rolesClaim) ? payload[rolesClaim] : undefined;
  if (claim === undefined) {
    claim = payload;
    for (const part of rolesClaim.split('.')) {
      claim =
        typeof claim === 'object' && claim !== null && Object.hasOwn(claim, part)
          ? Reflect.get(claim, part)
          : undefined;
    }
  }
  const values = Array.isArray(claim) ? claim : [claim];
  return values.flatMap((value) =>
    typeof value === 'string' && Object.hasOwn(roles, value) ? [roles[value] as Scope] : [],
  );
}
