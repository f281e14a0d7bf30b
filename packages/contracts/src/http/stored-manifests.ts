import { UPLOAD_NAME } from '@hoodcloud/domain/release/stored-file';
import { z } from 'zod';
import { dryRunQuerySchema, nameSchema, optionalReason, timestampSchema } from '../common/fields.ts';
import { releaseSourceSchema } from '../files/release-source.ts';
import { chainParamsSchema } from './chains.ts';

export const manifestParamsSchema = chainParamsSchema.extend({
  upgradeId: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/)
    .describe("The manifest's `upgrade_id`."),
});

/** Body of `PUT /api/v1/chains/{id}/manifests/{upgradeId}`. */
export const putManifestSchema = z
  .strictObject({
    content: z
      .string()
      .min(1)
      .max(200_000)
      .describe('The manifest as YAML text. It is stored byte for byte, in UTF-8.'),
    signature: z
      .string()
      .min(1)
      .max(10_000)
      .optional()
      .describe("The text of the manifest's `.minisig` file. Required if `HOODCLOUD_MANIFEST_KEYS` is set."),
    replace: z
      .boolean()
      .default(false)
      .describe('Replace a different manifest that was stored under this ID. Default: `false`.'),
    reason: optionalReason,
  })
  .meta({
    id: 'PutManifest',
    examples: [
      {
        content:
          'upgrade_id: v2\nchain_profile_id: celestia-mocha\nnode_type: full\nbinary_name: celestia-appd\n' +
          `target_version: v2\ntarget_url: https://example.org/v2\ntarget_checksum: sha256:${'0'.repeat(64)}\n`,
      },
    ],
  });
export type PutManifestInput = z.input<typeof putManifestSchema>;
export type PutManifestRequest = z.infer<typeof putManifestSchema>;

export const componentParamsSchema = chainParamsSchema.extend({
  binary: nameSchema.describe('The component, by its name in the chain profile.'),
});

/** What a client needs in order to write a component's manifest. */
export const releaseSettingsSchema = z
  .object({
    releases: releaseSourceSchema.describe(
      'Where releases are published, from the preset and the profile. Empty if neither says.',
    ),
    signatures: z
      .object({
        public_keys: z.array(z.string()).describe('The trusted keys.'),
        threshold: z.number().int().describe('How many different keys must have signed.'),
        images_by_manifest: z
          .boolean()
          .optional()
          .describe('Whether a signed manifest stands in for the signature of an image.'),
      })
      .nullable()
      .describe('Who must have signed a download; null if the chain requires no signature.'),
    unsigned_manifests: z
      .enum(['allow', 'deny'])
      .describe('Whether a manifest without a signature can be stored through the API.'),
  })
  .meta({ id: 'ReleaseSettings' });
export type ReleaseSettingsView = z.infer<typeof releaseSettingsSchema>;

/** Body of `PUT /api/v1/chains/{id}/components/{binary}`. It has no field through which a hook or probe could be set. */
export const putComponentSchema = z
  .strictObject({
    preset: z
      .string()
      .regex(/^[a-z0-9-]{1,100}$/)
      .optional()
      .describe('The preset that the client follows. Default: the one that it has, or that its hosts recognized.'),
    reason: optionalReason,
  })
  .meta({ id: 'PutChainComponent', examples: [{ preset: 'reth' }] });
export type PutComponentRequest = z.infer<typeof putComponentSchema>;

export const chainComponentSchema = z
  .object({
    binary_name: z.string().describe('The name of the component.'),
    preset: z.string().nullable().describe('The preset that it follows; null if it has none.'),
    changed: z.boolean().describe('Whether this request changed the profile.'),
  })
  .meta({ id: 'ChainComponent' });
export type ChainComponentView = z.infer<typeof chainComponentSchema>;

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
  reason: optionalReason,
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
