import { MIGRATION_TYPES } from '@hoodcloud/domain/state/rollout-strategy-name';
import { z } from 'zod';
import { manifestForkSchema } from './manifest-fork.ts';
import { vendorHooksSchema } from './vendor-hook.ts';

/** `sha256:<64 hex>`. */
export const checksumSchema = z
  .string()
  .regex(/^sha256:[0-9a-f]{64}$/, 'must be "sha256:" and 64 lower-case hex digits; get it with sha256sum');

/** The path of a file inside an archive. It is relative and cannot lead outside the archive. */
export const archiveMemberSchema = z
  .string()
  .min(1)
  .max(500)
  .refine(
    isInsideArchive,
    'must be the name of a file inside the archive: no leading or trailing "/", no "..", no "\\"',
  );

function isInsideArchive(member: string): boolean {
  return !/[\\\0]/.test(member) && member.split('/').every((part) => part !== '' && part !== '.' && part !== '..');
}

/** A detached signature of the file at an artifact's URL. */
export const artifactSignatureSchema = z.strictObject({
  format: z
    .enum(['minisign', 'cosign_bundle'])
    .describe('`minisign` for a `.minisig` file, or `cosign_bundle` for the output of `cosign sign-blob --bundle`.'),
  url: z.string().min(1).max(2000).describe('Where the agent downloads the signature.'),
});

/** The artifact that nodes of one platform download. */
export const platformArtifactSchema = z.strictObject({
  url: z.string().min(1).max(2000).describe('Download URL of the file or archive, or the image reference.'),
  checksum: checksumSchema.describe('Checksum of the download, or the image digest, as `sha256:<hex>`.'),
  member: archiveMemberSchema
    .optional()
    .describe('Path of the binary inside the archive. Omit if the download is the binary itself.'),
  signature: artifactSignatureSchema
    .optional()
    .describe('A detached signature of the download. Omit if it is not signed.'),
});

/** Artifacts by platform, named as Go does: `linux/amd64`, `linux/arm64`. */
export const platformArtifactsSchema = z
  .record(
    z.string().regex(/^[a-z0-9]{1,20}\/[a-z0-9]{1,20}$/, 'must be a platform such as linux/amd64'),
    platformArtifactSchema,
  )
  .refine((artifacts) => Object.keys(artifacts).length > 0, 'must list at least one platform');

/** One config file that an upgrade changes. */
export const configChangeSchema = z.strictObject({
  path: z
    .string()
    .startsWith('/', 'must be an absolute path')
    .describe('Absolute path of the config file on the host.'),
  template: z
    .string()
    .min(1)
    .describe("The template that produces the file, named relative to the chain's templates directory."),
  overrides: z.record(z.string(), z.string()).optional().describe('Template variables for this file only. Optional.'),
  variable_overrides: z
    .record(z.string(), z.string())
    .optional()
    .describe('An alias of `overrides`. If both set a variable, `overrides` takes precedence.'),
});

/** The fields that `artifacts` replaces with one value per platform. */
const TARGET_FIELDS = ['target_url', 'target_checksum', 'target_member', 'target_signature'] as const;

const manifestFields = z.strictObject({
  upgrade_id: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/)
    .describe('The ID that rollouts use for this upgrade. Also the name of the file, without `.yaml`.'),
  chain_profile_id: z.string().min(1).max(100).describe('The chain that the upgrade is for.'),
  node_type: z.string().min(1).max(50).describe("The type of node to upgrade, one of the profile's `node_types`."),
  binary_name: z.string().min(1).max(100).describe("The component to upgrade, one of the profile's `binaries`."),
  target_version: z.string().min(1).max(50).describe('The version that nodes run after the upgrade.'),
  released_at: z.iso
    .datetime({ offset: true, error: 'must be a time such as 2026-08-21T14:00:00Z' })
    .optional()
    .describe(
      'When the release was published, in RFC 3339. `trust.minimum_release_age_hours` counts ' +
        'from this time, or if omitted from when the control plane first saw the artifact.',
    ),
  target_url: z
    .string()
    .min(1)
    .optional()
    .describe('Download URL of the file or archive, or the image reference. Required unless `artifacts` is set.'),
  target_checksum: checksumSchema
    .optional()
    .describe('Checksum of the download, or the image digest, as `sha256:<hex>`. Required with `target_url`.'),
  target_member: archiveMemberSchema
    .optional()
    .describe('Path of the binary inside the archive. Omit if the download is the binary itself.'),
  target_signature: artifactSignatureSchema
    .optional()
    .describe('A detached signature of the download. Omit if it is not signed.'),
  artifacts: platformArtifactsSchema
    .optional()
    .describe(
      'One artifact per platform, keyed by names such as `linux/amd64`. Replaces ' +
        '`target_url`, `target_checksum`, `target_member` and `target_signature`.',
    ),
  state_compatibility: z
    .strictObject({
      migration_type: z
        .enum(MIGRATION_TYPES)
        .default('none')
        .describe(
          '`none`: the data is not migrated. `compatible`: the old version can ' +
            'read the migrated data. `breaking`: it may not be able to.',
        ),
      notes: z.string().optional().describe('Free text about the migration, for operators. Optional.'),
    })
    .default({ migration_type: 'none' })
    .describe("What the new version does to the node's data, which decides whether a rollback is safe."),
  recovery_plan: z
    .string()
    .optional()
    .describe(
      'How to recover a node if a rollback is not enough. A breaking ' +
        'migration needs one, here or in the rollout request.',
    ),
  fork: manifestForkSchema
    .optional()
    .describe(
      'Set if the old binary cannot continue past this upgrade. It ' +
        "determines the rollout's staging, strategy and activation.",
    ),
  config_changes: z
    .array(configChangeSchema)
    .default([])
    .describe('Config files that the upgrade renders from templates and writes to each host.'),
  hooks: vendorHooksSchema.describe("Commands that run on the host during this upgrade, after the chain's hooks."),
  drift: z
    .enum(['fail', 'overwrite'])
    .default('fail')
    .describe("What to do if a config file was edited on the host: fail the node's upgrade, or overwrite the file."),
  link: z
    .enum(['follow', 'replace'])
    .default('follow')
    .describe(
      'What to do with a symlink on the path to the binary. `follow` replaces the ' +
        'file that it points to, and `replace` points it at the new version.',
    ),
  release: z
    .string()
    .regex(
      /^[A-Za-z0-9][A-Za-z0-9._+-]{0,99}$/,
      'must be a valid directory name: letters, digits, ".", "_", "+" and "-"',
    )
    .optional()
    .describe(
      'With `link: replace`, the name that the new version is installed under. ' +
        'Default: `target_version`. For Cosmovisor, use the upgrade name.',
    ),
});

/** `{ConfigDir}/upgrades/{chain_profile_id}/{upgrade_id}.yaml` (spec "Manifest Loader"). */
export const upgradeManifestSchema = manifestFields
  .refine(...either('target_url'))
  .refine(...either('target_checksum'))
  .refine(...onlyWithout('target_url'))
  .refine(...onlyWithout('target_checksum'))
  .refine(...onlyWithout('target_member'))
  .refine(...onlyWithout('target_signature'))
  // The same rules for the JSON Schema, which has no refinements.
  .meta({
    oneOf: [
      { required: ['target_url', 'target_checksum'], not: { required: ['artifacts'] } },
      { required: ['artifacts'], not: { anyOf: TARGET_FIELDS.map((field) => ({ required: [field] })) } },
    ],
  });
export type UpgradeManifest = z.infer<typeof upgradeManifestSchema>;

type Fields = z.infer<typeof manifestFields>;
type Rule = [
  (manifest: Fields) => boolean,
  { path: string[]; message: string; when: (payload: { value: unknown }) => boolean },
];

/** Runs a rule even if other fields are invalid, so that all problems are reported together. */
function isObject({ value }: { value: unknown }): boolean {
  return typeof value === 'object' && value !== null;
}

/** Without `artifacts` the specification's own fields are required. */
function either(field: 'target_url' | 'target_checksum'): Rule {
  const holds = (manifest: Fields) => manifest.artifacts !== undefined || manifest[field] !== undefined;
  return [holds, { path: [field], message: 'is missing', when: isObject }];
}

function onlyWithout(field: 'target_url' | 'target_checksum' | 'target_member' | 'target_signature'): Rule {
  const holds = (manifest: Fields) => manifest.artifacts === undefined || manifest[field] === undefined;
  return [
    holds,
    { path: [field], message: 'cannot be combined with "artifacts", which sets it per platform', when: isObject },
  ];
}
