import { CHECKPOINT_MODES } from '@hoodcloud/domain/plan/checkpoint-policy';
import { isVersionPattern } from '@hoodcloud/domain/release/find/upgrade-path';
import { RELEASE_LAYOUTS } from '@hoodcloud/domain/release/target-artifact';
import { MIGRATION_TYPES } from '@hoodcloud/domain/state/rollout-strategy-name';
import { z } from 'zod';
import { configEditsSchema } from './config-edit.ts';
import { containerChangeSchema } from './container-change.ts';
import {
  checksumSchema,
  configConflicts,
  platformArtifactSchema,
  platformArtifactsSchema,
  releaseConflicts,
} from './manifest-artifacts.ts';
import { manifestForkSchema } from './manifest-fork.ts';
import { vendorHooksSchema } from './vendor-hook.ts';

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

/** The versions that a release can be installed over. */
export const upgradesFromSchema = z
  .array(
    z
      .string()
      .max(60)
      .refine(isVersionPattern, 'must be a version such as v1.4.2, a release line such as 1.4.x, or ">=1.4.0"'),
  )
  .min(1)
  .max(50);

/** The fields that `artifacts` replaces with one value per platform. */
const TARGET_FIELDS = ['target_url', 'target_checksum', 'target_member', 'target_signature'] as const;

const manifestFields = z.strictObject({
  upgrade_id: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/)
    .describe('The ID that rollouts use for this upgrade. Also the name of the file, without `.yaml`.'),
  chain_profile_id: z.string().min(1).max(100).describe('The chain that the upgrade is for.'),
  node_type: z
    .string()
    .min(1)
    .max(50)
    .optional()
    .describe("The type of node to upgrade, one of the profile's `node_types`. Omit it to allow all types."),
  binary_name: z.string().min(1).max(100).describe("The component to upgrade, one of the profile's `binaries`."),
  target_version: z.string().min(1).max(50).describe('The version that nodes run after the upgrade.'),
  upgrades_from: upgradesFromSchema
    .optional()
    .describe(
      'The versions that this release upgrades from, such as `v1.4.2`, `1.4.x` or `">=1.4.0"`. Nodes on any ' +
        "other, except the target version, are skipped. Default: the required steps of the component's preset, or " +
        'any version.',
    ),
  released_at: z.iso
    .datetime({ offset: true, error: 'must be a time such as 2026-08-21T14:00:00Z' })
    .optional()
    .describe(
      'When the release was published, in RFC 3339. `trust.minimum_release_age_hours` counts from this time. If ' +
        'it is omitted, or only an API key vouches for the manifest, the age counts from when the control plane ' +
        'first saw the artifact.',
    ),
  target_url: z
    .string()
    .min(1)
    .optional()
    .describe('Download URL of the file or archive, or the image reference. Required unless `artifacts` is set.'),
  target_checksum: checksumSchema
    .optional()
    .describe('Checksum of the download, or the image digest, as `sha256:<hex>`. Required with `target_url`.'),
  target_member: platformArtifactSchema.shape.member,
  target_signature: platformArtifactSchema.shape.signature,
  target_files: platformArtifactSchema.shape.files,
  artifacts: platformArtifactsSchema
    .optional()
    .describe(
      'One artifact per platform, keyed by names such as `linux/amd64`. Beside files, the image for containers ' +
        'has a key such as `image/amd64`. Replaces ' +
        '`target_url`, `target_checksum`, `target_member`, `target_signature` and `target_files`.',
    ),
  layout: z
    .enum(RELEASE_LAYOUTS)
    .optional()
    .describe(
      'What the download installs. `file`: only the binary and the listed files. `directory`: the whole archive ' +
        'replaces the directory that holds the binary. `package`: a .deb. Default: `package` for a .deb, `directory` ' +
        'if the member is a script, otherwise `file`, which is refused if the archive also changes files next to the binary.',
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
      checkpoint: z
        .enum(CHECKPOINT_MODES)
        .optional()
        .describe(
          'Whether each host saves its chain data at the stop, so that a rollback can restore it. `auto`: where ' +
            'the plan finds that possible. `required`: a node where it is not possible is not upgraded. Default: `auto` for a ' +
            'breaking migration, where a downgrade damages the data, and for a fork of a client with a preset, ' +
            'as well as for its new minor versions unless it is built on CometBFT or they are declared `compatible`; ' +
            'otherwise `off`. The default is also `off` if the preset lists no chain data.',
        ),
      downgrade_damages_data: z
        .boolean()
        .optional()
        .describe(
          'The old version damages data that the new one has written. Without a checkpoint, a node that fails ' +
            'after the new version has started stays down until a person decides. Default: false, except for a ' +
            'breaking migration of geth, or another minor version of it that is not declared `compatible`.',
        ),
      resync: z
        .boolean()
        .optional()
        .describe(
          'Set true if the new version syncs from scratch. The health check then accepts a much lower height or ' +
            'another chain ID.',
        ),
      free_space_gb: z
        .number()
        .min(0)
        .max(1_000_000)
        .optional()
        .describe(
          'The space that the migration needs free in `data_dir`, in GB. An upgrade is refused on a host with ' +
            "less. A pod's volume is not checked. Default: the preset's, if `migration_type` is not `none`.",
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
  config_edits: configEditsSchema.optional(),
  container: containerChangeSchema.optional(),
  hooks: vendorHooksSchema.describe("Commands that run on the host during this upgrade, after the chain's hooks."),
  drift: z
    .enum(['fail', 'overwrite'])
    .optional()
    // Not applied here, because `fail` means more when it is written out.
    .meta({ default: 'fail' })
    .describe(
      "What to do if a rendered config file was edited on the host: fail the node's upgrade, or overwrite the " +
        'file. Written out, `fail` also refuses to replace a file that no upgrade has written.',
    ),
  link: z
    .enum(['follow', 'replace'])
    .optional()
    // Not applied here, because `follow` means more when it is written out.
    .meta({ default: 'follow' })
    .describe(
      'What to do with a symlink on the path to the binary. `follow` replaces the file that it points to, and ' +
        '`replace` points it at the new version. Unless `follow` is written out, a host that keeps several binaries ' +
        'in `releases/VERSION`, without data or configs, replaces the symlink.',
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
  .refine(...onlyWithout('target_files'))
  .superRefine((manifest, context) => {
    for (const conflict of [...releaseConflicts(manifest), ...configConflicts(manifest)]) {
      context.addIssue({ code: 'custom', ...conflict });
    }
  })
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

function onlyWithout(field: (typeof TARGET_FIELDS)[number] | 'target_files'): Rule {
  const holds = (manifest: Fields) => manifest.artifacts === undefined || manifest[field] === undefined;
  return [
    holds,
    { path: [field], message: 'cannot be combined with "artifacts", which sets it per platform', when: isObject },
  ];
}
