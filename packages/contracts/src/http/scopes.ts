import { z } from 'zod';
import { optionalReason, pageQuerySchema, pageSchema, timestampSchema, uuidSchema } from '../common/fields.ts';

/** Scopes that each include the ones before them. */
const LADDER = ['read', 'operate', 'admin'] as const;

/**
 * What a caller may do. `read` views, `operate` controls what an admin has set up, and `admin` decides what runs on
 * hosts and who has access (spec "API Surface"). `override` exempts a rollout from a policy. No other scope includes
 * it, so that nobody has it by accident, and it includes only `read`.
 */
export const SCOPES = [...LADDER, 'override'] as const;
export type Scope = (typeof SCOPES)[number];

export const scopeSchema = z.enum(SCOPES);

/**
 * An API key may instead have the scope `calendar`, which opens only the iCalendar feed. Such a key is part of a URL,
 * which calendar services store.
 */
export const KEY_SCOPES = [...SCOPES, 'calendar'] as const;
export type KeyScope = (typeof KEY_SCOPES)[number];

export const keyScopeSchema = z.enum(KEY_SCOPES);

/** Whether the held scopes include the needed one. An unknown scope name includes nothing. */
export function includesScope(held: readonly string[], needed: Scope): boolean {
  if (needed === 'override') return held.includes('override');
  if (needed === 'read' && held.includes('override')) return true;
  return LADDER.slice(LADDER.indexOf(needed)).some((scope) => held.includes(scope));
}

/** The authenticated caller. */
export const identitySchema = z
  .object({
    actor: z.string().describe('The caller as the audit log shows it: `key:<name>` or `user:<subject>`.'),
    scopes: z.array(scopeSchema).describe('Every scope that the caller has.'),
  })
  .meta({ id: 'Identity' });
export type IdentityView = z.infer<typeof identitySchema>;

const subjectSchema = z.string().regex(/^[\x21-\x7e]{1,200}$/, 'must be a sub claim of 1 to 200 visible characters');

export const createScopeGrantSchema = z
  .strictObject({
    subject: subjectSchema.describe('The user who receives the scope, identified by the `sub` claim of their tokens.'),
    scope: scopeSchema.describe(
      'The scope to grant. `admin` includes `operate`, which includes `read`; `override` includes only `read`.',
    ),
    reason: optionalReason,
  })
  .meta({ id: 'CreateScopeGrant', examples: [{ subject: '9f3c-alice', scope: 'operate' }] });
export type CreateScopeGrantInput = z.input<typeof createScopeGrantSchema>;

/** A scope granted to a user who authenticates with a JWT. */
export const scopeGrantSchema = z
  .object({
    id: uuidSchema.describe('The ID of the grant, used to revoke it.'),
    subject: z.string().describe('The user who has the scope, identified by the `sub` claim of their tokens.'),
    scope: scopeSchema.describe('What the grant allows the user to do.'),
    granted_by: z.string().describe('The actor who granted it.'),
    reason: z.string().nullable().describe('The reason given for the grant; null if there was none.'),
    granted_at: timestampSchema.describe('When it was granted.'),
    revoked_at: timestampSchema.nullable().describe('When it was revoked; null if it is still in effect.'),
    revoked_by: z.string().nullable().describe('The actor who revoked it; null if it is still in effect.'),
  })
  .meta({ id: 'ScopeGrant' });
export type ScopeGrantView = z.infer<typeof scopeGrantSchema>;

export const scopeGrantListQuerySchema = pageQuerySchema.extend({
  subject: z.string().max(200).optional().describe('Return only grants to the user with this `sub` claim.'),
});
export const scopeGrantPageSchema = pageSchema(scopeGrantSchema);
