import { z } from 'zod';
import { scopeSchema } from './scopes.ts';

/** The authenticated caller. */
export const identitySchema = z
  .object({
    actor: z.string().describe('The caller as the audit log shows it: `key:<name>` or `user:<subject>`.'),
    scopes: z.array(scopeSchema).describe('Every scope that the caller has.'),
  })
  .meta({ id: 'Identity' });
export type IdentityView = z.infer<typeof identitySchema>;
