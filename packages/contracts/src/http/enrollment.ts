import { z } from 'zod';
import { optionalReason, pageSchema, timestampSchema, uuidSchema } from '../common/fields.ts';

/** `host:port`, limited to characters that need no escaping in a shell's single quotes or in a URL. */
export const GATEWAY_ADDRESS = /^([A-Za-z0-9][A-Za-z0-9._-]{0,252}|\[[0-9A-Fa-f:.]{2,45}\]):\d{1,5}$/;

const A_YEAR_S = 365 * 86_400;

export const createEnrollmentTokenSchema = z
  .strictObject({
    expires_in_seconds: z
      .number()
      .int()
      .min(1)
      .max(A_YEAR_S)
      .default(3600)
      .describe('How long the token is valid, in seconds; at most a year. Default: 3600.'),
    max_uses: z
      .number()
      .int()
      .min(1)
      .max(1_000_000)
      .nullable()
      .default(1)
      .describe('How many hosts may enroll with it; null for any number. Default: 1.'),
    labels: z
      .record(z.string().max(100), z.string().max(500))
      .default({})
      .describe('Labels for every node that enrolls with it. A host cannot override them. Default: none.'),
    requires_approval: z
      .boolean()
      .default(false)
      .describe('Whether each node must be approved before it can connect. Default: false.'),
    address: z
      .string()
      .regex(GATEWAY_ADDRESS, 'must be host:port')
      .optional()
      .describe('`host:port` at which hosts reach the gateway. Default: the address that the gateway advertises.'),
    move: z
      .strictObject({
        node_id: uuidSchema.describe('The node that moves.'),
        old_host_is_off: z
          .boolean()
          .default(false)
          .describe('States that its offline host will never start it again. Default: false.'),
      })
      .optional()
      .describe(
        'Lets one host take over this node instead of registering new ones, without a further approval. Fails with ' +
          '409 `node_may_run` unless `hoodcloud-agent move-out` has stopped the node on its old host.',
      ),
    reason: optionalReason,
  })
  .meta({ id: 'CreateEnrollmentToken', examples: [{ max_uses: 20, labels: { zone: 'eu-1' } }] });
export type CreateEnrollmentTokenInput = z.input<typeof createEnrollmentTokenSchema>;
export type CreateEnrollmentTokenRequest = z.infer<typeof createEnrollmentTokenSchema>;

export const enrollmentTokenSchema = z
  .object({
    id: uuidSchema.describe('The ID of the token. It is not secret.'),
    status: z.enum(['active', 'exhausted', 'expired', 'revoked']).describe('Only an `active` token enrolls hosts.'),
    uses: z.number().int().describe('How many hosts have enrolled with it.'),
    max_uses: z.number().int().nullable().describe('How many hosts may enroll with it; null for any number.'),
    labels: z.record(z.string(), z.string()).describe('Labels for every node that enrolls with it.'),
    requires_approval: z.boolean().describe('Whether each node must be approved before it can connect.'),
    moves_node_id: uuidSchema.optional().describe('The node that a host takes over with it, if it is for a move.'),
    created_by: z.string().describe('Who created the token.'),
    created_at: timestampSchema.describe('When the token was created.'),
    expires_at: timestampSchema.describe('When the token expires.'),
    revoked_at: timestampSchema.nullable().describe('When the token was revoked; null if it was not.'),
  })
  .meta({ id: 'EnrollmentToken' });
export type EnrollmentTokenView = z.infer<typeof enrollmentTokenSchema>;
export const enrollmentTokenPageSchema = pageSchema(enrollmentTokenSchema);

export const createdEnrollmentTokenSchema = enrollmentTokenSchema
  .extend({
    token: z
      .string()
      .describe(
        'The secret. It is shown only once, because only its hash is stored. Empty in a dry run and when an ' +
          '`Idempotency-Key` is repeated.',
      ),
    address: z.string().describe('`host:port` at which hosts reach the gateway.'),
    fingerprint: z
      .string()
      .nullable()
      .describe('SHA-256 of the gateway’s CA file in hex; null if a public CA signed the gateway’s certificate.'),
    command: z.string().describe('The shell command that enrolls a host. Empty whenever `token` is.'),
  })
  .meta({ id: 'CreatedEnrollmentToken' });
export type CreatedEnrollmentToken = z.infer<typeof createdEnrollmentTokenSchema>;
