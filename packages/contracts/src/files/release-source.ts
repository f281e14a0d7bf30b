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

const repositorySchema = z.string().regex(/^[\w.-]+\/[\w.-]+$/, 'must be a repository such as cosmos/gaia');
const wordSchema = z.string().regex(/^[a-z][a-z0-9]{0,39}$/, 'must be a word in lower case');

export const versionSchemeSchema = z.strictObject({
  listed_in: repositorySchema
    .optional()
    .describe('The GitHub repository that lists the releases, if `github` is not set. No file is taken from it.'),
  retired: z
    .array(z.string().regex(/^\d{1,15}(\.\d{1,15})?$/, 'must be the first numbers of a version, such as "1.0"'))
    .max(64)
    .optional()
    .describe('Release lines that the project has given up, such as `"1.0"`. They are never `latest`.'),
  names: z
    .record(wordSchema, z.string().regex(/^\d{1,15}\.\d{1,15}$/, 'must be two numbers, such as "1.21"'))
    .optional()
    .describe('The numbers that nodes report for each named release line, such as `stable2512: "1.21"`.'),
  networks: z
    .array(wordSchema)
    .max(64)
    .optional()
    .describe('The suffixes of networks that have their own releases, such as `mocha`.'),
  prefixes: z
    .array(wordSchema)
    .max(64)
    .optional()
    .describe('The networks that begin its tags, as in `mainnet-v1.2.3`. Nodes follow the first by default.'),
  two_numbers_from: z
    .number()
    .int()
    .min(0)
    .optional()
    .describe('The major version from which releases have two numbers, although nodes report three.'),
});

/** Where a component's releases are published, and what they contain. */
export const releaseSourceSchema = z.strictObject({
  github: repositorySchema
    .optional()
    .describe('The repository, as `owner/name`. Files are its release assets, unless `base_url` is set.'),
  tag: template.optional().describe('The tag of a release. Default: `v{version}`.'),
  versions: versionSchemeSchema.optional().describe('How the project numbers its releases.'),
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
