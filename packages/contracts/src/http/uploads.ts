import { UPLOAD_NAME } from '@hoodcloud/domain/release/stored-file';
import { z } from 'zod';
import { auditReasonSchema, dryRunQuerySchema, timestampSchema } from '../common/fields.ts';
import { chainParamsSchema } from './chains.ts';

export const uploadParamsSchema = z.object({
  sha256: z
    .string()
    .regex(/^[0-9a-f]{64}$/, 'must be 64 lower-case hex digits; get it with sha256sum')
    .describe('The SHA-256 of the file, as `sha256sum` prints it.'),
});

export const putUploadParamsSchema = chainParamsSchema.extend({
  ...uploadParamsSchema.shape,
  name: z
    .string()
    .regex(UPLOAD_NAME, 'must be at most 200 letters, digits, ".", "_", "+" and "-", and start with a letter or digit')
    .describe('The name of the file, such as `gaiad` or `gaiad.tar.gz`.'),
});

/** The body is the file, so the reason is a query parameter. */
export const uploadQuerySchema = dryRunQuerySchema.extend({
  reason: auditReasonSchema
    .optional()
    .describe('Why you are making this request. Optional; recorded in the audit log.'),
});

export const uploadSchema = z
  .object({
    url: z.string().describe('The URL by which manifests and announcements name the file.'),
    checksum: z.string().describe('The checksum of the file, as `sha256:<hex>`.'),
    name: z.string().describe('The name that the file was uploaded under.'),
    size_bytes: z.int().describe('The size of the file in bytes.'),
    chain_profile_id: z.string().describe('The chain that it was first uploaded for. Other chains can use it too.'),
    created_by: z.string().describe('Who uploaded the file first.'),
    created_at: timestampSchema.describe('When the file was first uploaded.'),
    kept_until: timestampSchema.describe('After this time the file is deleted, unless something needs it.'),
    needed_by: z.array(z.string()).describe('The manifests, rollouts, upcoming upgrades and nodes that need the file.'),
  })
  .meta({ id: 'Upload' });
export type UploadView = z.infer<typeof uploadSchema>;

export const uploadListSchema = z
  .object({ items: z.array(uploadSchema).describe('Every upload, the newest first.') })
  .meta({ id: 'UploadList' });
