import { z } from 'zod';
import { optionalReason, pageSchema, timestampSchema, uuidSchema } from '../common/fields.ts';
import { keyScopeSchema } from './scopes.ts';

export const createApiKeySchema = z
  .strictObject({
    name: z.string().min(1).max(100).describe('A name for the key. The audit log shows its actions as `key:<name>`.'),
    scopes: z
      .array(keyScopeSchema)
      .min(1)
      .max(3)
      .refine((scopes) => scopes.length === 1 || !scopes.includes('calendar'), '`calendar` must be the only scope')
      .default(['read'])
      .describe(
        'What the key may do. `admin` includes `operate`, which includes ' +
          '`read`; `override` includes only `read`. `calendar` opens only the iCalendar feed. Default: `read`.',
      ),
    reason: optionalReason,
  })
  .meta({ id: 'CreateApiKey', examples: [{ name: 'on-call', scopes: ['operate'], reason: 'the pager of this week' }] });
export type CreateApiKeyInput = z.input<typeof createApiKeySchema>;

export const apiKeySchema = z
  .object({
    id: uuidSchema.describe('The ID of the key, used to revoke it.'),
    name: z.string().describe("The key's name. The audit log shows its actions as `key:<name>`."),
    scopes: z.array(keyScopeSchema).describe('The scopes that the key was created with.'),
    created_by: z.string().describe('The actor who created it, such as `key:ann`.'),
    created_at: timestampSchema.describe('When the key was created.'),
    last_used_at: timestampSchema
      .nullable()
      .describe('When the key last authenticated a request; null if it never has.'),
    revoked_at: timestampSchema.nullable().describe('When the key was revoked; null if it is still valid.'),
  })
  .meta({ id: 'ApiKey' });
export type ApiKeyView = z.infer<typeof apiKeySchema>;

export const createdApiKeySchema = apiKeySchema
  .extend({
    secret: z
      .string()
      .describe(
        'The credential to send with requests. It is shown only once, because only its hash ' +
          'is stored. Empty in a dry run and when an `Idempotency-Key` is repeated.',
      ),
  })
  .meta({ id: 'CreatedApiKey' });
export type CreatedApiKey = z.infer<typeof createdApiKeySchema>;

export const apiKeyPageSchema = pageSchema(apiKeySchema);
