import { z } from 'zod';
import { auditReasonSchema } from '../common/fields.ts';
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
    reason: auditReasonSchema
      .optional()
      .describe('Why you are making this request. Optional; recorded in the audit log.'),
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
  binary: z.string().min(1).max(100).describe('The component, by its name in the chain profile.'),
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
    reason: auditReasonSchema
      .optional()
      .describe('Why you are making this request. Optional; recorded in the audit log.'),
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
