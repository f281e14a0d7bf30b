import { z } from 'zod';

const PLACEHOLDERS = ['version', 'tag', 'commit8', 'asset', 'stem'];

const template = z
  .string()
  .min(1)
  .max(500)
  .refine(
    (text) => [...text.matchAll(/\{([^{}]*)\}/g)].every(([, name = '']) => PLACEHOLDERS.includes(name)),
    `may contain only the placeholders ${PLACEHOLDERS.map((name) => `{${name}}`).join(', ')}`,
  );

const assetsSchema = z.record(
  z.string().regex(/^[a-z0-9]{1,20}\/[a-z0-9]{1,20}$/, 'must be a platform such as linux/amd64'),
  template,
);

const signatureSourceSchema = z.strictObject({
  format: z.enum(['minisign', 'cosign_bundle', 'openpgp']).describe('The format of the signature.'),
  file: template.describe("The signature's file name, such as `{asset}.asc`."),
  covers: z.enum(['asset', 'checksums']).describe('Whether it signs the download or the checksum list.'),
  fingerprints: z
    .array(z.string().regex(/^[0-9A-F]{40}$/, 'must be 40 upper-case hex digits'))
    .max(64)
    .optional()
    .describe('The OpenPGP keys that the project says it signs with.'),
  key_url: z.url().max(500).optional().describe('Where the project publishes its key.'),
});

/** Where a component's releases are published, and what they contain. */
export const releaseSourceSchema = z.strictObject({
  github: z
    .string()
    .regex(/^[\w.-]+\/[\w.-]+$/, 'must be a repository such as cosmos/gaia')
    .optional()
    .describe('The repository, as `owner/name`. Files are its release assets, unless `base_url` is set.'),
  tag: template.optional().describe('The tag of a release. Default: `v{version}`.'),
  base_url: template.optional().describe('The URL of the directory that holds the files, without a final `/`.'),
  assets: assetsSchema
    .optional()
    .describe("The download's file name by platform. `*` matches any text among a GitHub release's assets."),
  member: template.optional().describe('Path of the binary inside the archive. Omit if the download is the binary.'),
  layout: z.enum(['file', 'directory']).optional().describe("The manifest's `layout`."),
  files: z
    .array(
      z.strictObject({
        path: z.string().min(1).max(500).describe("Where the file is installed, relative to the binary's directory."),
        assets: assetsSchema.describe("The file's download by platform. It has its own checksum and signature."),
      }),
    )
    .max(16)
    .optional()
    .describe('Further files that are replaced together with the binary.'),
  checksums: template
    .optional()
    .describe('The file name of the SHA-256 list, such as `SHA256SUMS`. With `base_url`, it may be an https URL.'),
  signature: signatureSourceSchema.optional().describe('The signature that the project publishes.'),
  image: template.optional().describe('The container image with its tag, such as `sigp/lighthouse:v{version}`.'),
});
export type ReleaseSource = z.infer<typeof releaseSourceSchema>;
