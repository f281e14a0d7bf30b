import { type Scope, scopeSchema } from '@hoodcloud/contracts/http/scopes';
import { z } from 'zod';
import type { JwtSettings } from './jwt.ts';
import type { OidcSettings } from './oidc-discovery.ts';

const LOOPBACK = /^http:\/\/(127\.0\.0\.1|localhost|\[::1\])[:/]/;

const list = z.string().transform((text) =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== ''),
);

const roles = z.string().transform((text, context) => {
  const found: Record<string, Scope> = {};
  for (const pair of text.split(',')) {
    const at = pair.lastIndexOf('=');
    const scope = scopeSchema.safeParse(pair.slice(at + 1).trim());
    if (at < 1 || !scope.success) {
      context.addIssue({ code: 'custom', message: 'must be ROLE=SCOPE,… with the scopes read, operate and admin' });
      return z.NEVER;
    }
    found[pair.slice(0, at).trim()] = scope.data;
  }
  return found;
});

/** Settings for JWT authentication and dashboard sign-in. */
export const JWT_VARIABLES = {
  HOODCLOUD_JWT_ISSUER: z
    .string()
    .min(1)
    .optional()
    .describe(
      'Issuer (`iss`) of the JWTs that are accepted in addition to API keys. Tokens must be signed with RSA, RSA-PSS, ECDSA or EdDSA.',
    ),
  HOODCLOUD_JWT_AUDIENCE: z.string().min(1).optional().describe('Audience (`aud`) that a JWT must name.'),
  HOODCLOUD_JWT_JWKS: z
    .string()
    .refine((at) => !at.startsWith('http:') || LOOPBACK.test(at), 'must be an https URL or a file')
    .optional()
    .describe('HTTPS URL or file that holds the issuer’s public keys (JWKS).'),
  HOODCLOUD_JWT_AUTHORIZED_PARTIES: list
    .default([])
    .describe(
      'Comma-separated clients (`azp`, or else `client_id`) whose tokens are accepted. If empty, any client is accepted, except that a token with several audiences must be an access token (`typ: at+jwt`) or be issued to the dashboard’s client.',
    ),
  HOODCLOUD_JWT_CLOCK_TOLERANCE_SECONDS: z.coerce
    .number()
    .int()
    .min(0)
    .max(300)
    .default(30)
    .describe('Allowed clock skew when a token’s times are checked.'),
  HOODCLOUD_JWT_ROLES_CLAIM: z
    .string()
    .min(1)
    .optional()
    .describe('Path to the claim that lists a user’s roles. Only the issuer must be able to set it.'),
  HOODCLOUD_JWT_ROLES: roles
    .optional()
    .describe('Maps roles to scopes, such as `sre=admin,on-call=operate`. A token’s own `scope` claim is ignored.'),
  HOODCLOUD_OIDC_CLIENT_ID: z
    .string()
    .min(1)
    .optional()
    .describe('Public OIDC client (PKCE) for dashboard sign-in. If unset, users sign in with an API key.'),
  HOODCLOUD_OIDC_SCOPES: z
    .string()
    .min(1)
    .default('openid')
    .describe('Space-separated OIDC scopes that the dashboard requests.'),
  HOODCLOUD_OIDC_RESOURCE: z
    .url()
    .optional()
    .describe('Resource indicator (RFC 8707) for the access token, if the issuer requires one.'),
  HOODCLOUD_OIDC_AUDIENCE: z
    .string()
    .min(1)
    .optional()
    .describe('The `audience` parameter that the dashboard sends, for issuers such as Auth0 that require it.'),
};

type Values = z.infer<z.ZodObject<typeof JWT_VARIABLES>>;

export interface JwtSettingsRead {
  /** Null when JWTs are not accepted. */
  readonly settings: (JwtSettings & { readonly jwks: string }) | null;
  /** Null when the dashboard only offers sign-in with an API key. */
  readonly oidc: OidcSettings | null;
  readonly problems: readonly string[];
}

/** Validates the settings that must be set together: issuer, audience and keys; and claim and roles. */
export function jwtSettings(it: Values): JwtSettingsRead {
  const { HOODCLOUD_JWT_ISSUER: issuer, HOODCLOUD_JWT_AUDIENCE: audience, HOODCLOUD_JWT_JWKS: jwks } = it;
  const { HOODCLOUD_JWT_ROLES_CLAIM: rolesClaim, HOODCLOUD_JWT_ROLES: rolesOfClaim } = it;
  const problems: string[] = [];
  if ((rolesClaim === undefined) !== (rolesOfClaim === undefined)) {
    problems.push('HOODCLOUD_JWT_ROLES_CLAIM and HOODCLOUD_JWT_ROLES belong together: set both or neither');
  }
  const given = [issuer, audience, jwks].filter((value) => value !== undefined).length;
  if (given !== 0 && given !== 3) {
    problems.push(
      'HOODCLOUD_JWT_ISSUER, HOODCLOUD_JWT_AUDIENCE and HOODCLOUD_JWT_JWKS belong together: set all of them or none',
    );
  }
  const { HOODCLOUD_OIDC_CLIENT_ID: clientId, HOODCLOUD_OIDC_SCOPES: scopes, HOODCLOUD_OIDC_RESOURCE: resource } = it;
  if (clientId !== undefined && given === 0) {
    problems.push(
      'HOODCLOUD_OIDC_CLIENT_ID needs HOODCLOUD_JWT_ISSUER, so that the API accepts the tokens of the provider',
    );
  }
  const asked = it.HOODCLOUD_OIDC_AUDIENCE;
  if (issuer === undefined || audience === undefined || jwks === undefined)
    return { settings: null, oidc: null, problems };
  return {
    oidc:
      clientId === undefined
        ? null
        : { issuer, clientId, scopes, resource: resource ?? null, ...(asked && { audience: asked }) },
    settings: {
      issuer,
      audience,
      jwks,
      authorizedParties: it.HOODCLOUD_JWT_AUTHORIZED_PARTIES,
      ...(clientId !== undefined && { dashboardClient: clientId }),
      clockToleranceSeconds: it.HOODCLOUD_JWT_CLOCK_TOLERANCE_SECONDS,
      rolesClaim: rolesClaim ?? null,
      roles: rolesOfClaim ?? {},
    },
    problems,
  };
}
