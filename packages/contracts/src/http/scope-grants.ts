import { z } from 'zod';
import { auditReasonSchema, pageQuerySchema, pageSchema, timestampSchema, uuidSchema } from '../common/fields.ts';
import { scopeSchema } from './scopes.ts';

const subjectSchema = z.string().regex(/^[\x21-\x7e]{1,200}$/, 'must be a sub claim of 1 to 200 visible characters');

export const createScopeGrantSchema = z
  .strictObject({
    subject: subjectSchema.describe('The user who receives the scope, identified by the `sub` claim of their tokens.'),
    scope: scopeSchema.describe(
      'The scope to grant. `admin` includes `operate`, which includes `read`; `override` includes only `read`.',
    ),
    reason: auditReasonSchema
      .optional()
      .describe('Why you are making this request. Optional; recorded in the audit log.'),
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
