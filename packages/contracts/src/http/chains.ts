import { z } from 'zod';
import { dryRunQuerySchema, timestampSchema, uuidSchema } from '../common/fields.ts';
import { chainHealthSchema } from '../files/chain-profile.ts';
import { platformArtifactSchema } from '../files/manifest-artifacts.ts';
import { conditionSchema } from './conditions.ts';
import { forkSchema } from './fork.ts';
import { rolloutSchema } from './rollout-views.ts';
import { artifactKindField } from './view-fields.ts';

const chainFileSchema = z.object({
  path: z.string().describe('Path of the file, relative to the config directory.'),
  origin: z
    .enum(['source', 'stored'])
    .describe('`source`: from the config directory or bucket. `stored`: added through the API and kept in Postgres.'),
  content_hash: z.string().describe("Hash of the file's raw bytes, as `sha256:<hex>`."),
});
export type ChainFileView = z.infer<typeof chainFileSchema>;

const chainSnapshotSchema = z.object({
  revision: z.number().int().describe('Rises whenever the files in force change. 0 if no file was ever valid.'),
  hash: z.string().describe('Hash over the paths and contents of the files in force, as `sha256:<hex>`.'),
  loaded_at: timestampSchema.describe('When this revision took effect.'),
  errors: z.array(z.string()).describe('Why the source, or a file of any kind in it, is not in force.'),
  files: z.array(chainFileSchema).describe('The files in force, ordered by path.'),
});

/** A chain that has a profile in the config directory, or has nodes: its definition and its current state. */
export const chainSchema = z
  .object({
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    problems: z
      .array(z.string())
      .describe("Errors in the chain's files, each as `file:line:column: message`. Empty if there are none."),
    node_types: z.array(z.string()).describe('The roles that nodes of this chain can have.'),
    binaries: z
      .array(
        z.object({
          name: z.string().describe('The name that manifests and agents use as `binary_name`.'),
          artifact_kind: artifactKindField,
          known_versions: z
            .array(
              z.object({
                version: z.string().describe('The version recorded for a node that runs this checksum.'),
                checksum: z.string().describe('Checksum of the binary, or the image digest, as `sha256:<hex>`.'),
              }),
            )
            .describe('Releases with known checksums, used to identify the version of a node when it joins.'),
        }),
      )
      .describe('The components that the chain profile lists.'),
    runtime_type: z
      .enum(['systemd', 'docker', 'process', 'kubernetes'])
      .nullable()
      .describe("What manages the chain's nodes; null if the chain has no `runtime.yaml`."),
    two_person_approval: z
      .boolean()
      .describe("Whether someone other than a rollout's creator must approve a breaking migration."),
    trust: z
      .object({
        minimum_release_age_hours: z
          .number()
          .nullable()
          .describe('The minimum age of a release, in hours; null if any age is allowed.'),
        allowed_origins: z
          .array(z.string())
          .nullable()
          .describe('Where artifacts may come from; null if any origin is allowed.'),
        approvals: z
          .enum(['two_persons'])
          .nullable()
          .describe('`two_persons` if a second person must approve each rollout before it starts; otherwise null.'),
      })
      .nullable()
      .describe('Conditions that a release must meet before it is installed; null if the profile cannot be read.'),
    health: chainHealthSchema
      .nullable()
      .describe('The `health` section of the chain profile; null if the profile cannot be read.'),
    nodes: z.number().int().describe('The number of nodes on the chain.'),
    nodes_online: z.number().int().describe('The number of those nodes whose agent is online.'),
    best_height: z
      .number()
      .int()
      .nullable()
      .describe("The block height that the chain's nodes agree on; null if none was ever reported."),
    height_confirmed: z
      .boolean()
      .optional()
      .describe('False if `best_height` is the word of a single node, which nothing confirms. Absent if unknown.'),
    height_grew_at: timestampSchema
      .nullable()
      .describe('When `best_height` last increased; null if no height was ever reported.'),
    conditions: z.array(conditionSchema).optional().describe('`Advancing`: whether the chain makes new blocks.'),
    halted: z
      .boolean()
      .describe(
        'Whether the height has not increased for longer than ' +
          '`max_block_interval_seconds`. False if the height is unknown, or if no node runs.',
      ),
    active: z
      .object({
        type: z.enum(['rollout', 'rollout_group']).describe('Whether it is a rollout or a rollout group.'),
        id: uuidSchema.describe('The ID of the rollout or group.'),
      })
      .nullable()
      .describe('The one rollout or group that is active on the chain; null if there is none.'),
    manifests: z.number().int().describe('The number of upgrade manifests that the chain has.'),
    snapshot: chainSnapshotSchema.optional().describe('The last valid files. Absent if the chain has no files.'),
    last_error: z
      .string()
      .nullable()
      .optional()
      .describe('The first error of the last load; null if every file was loaded.'),
  })
  .meta({ id: 'Chain' });
export type ChainView = z.infer<typeof chainSchema>;
export const chainListSchema = z.object({
  items: z.array(chainSchema).describe('Every chain that has a profile or nodes.'),
});
export const chainParamsSchema = z.object({
  id: z.string().min(1).max(100).describe("The chain's `chain_profile_id`."),
});

export const chainFileListSchema = z.object({
  items: z
    .array(chainFileSchema.extend({ content_base64: z.string().describe("The file's raw bytes in base64.") }))
    .describe('The files in force, ordered by path.'),
});
export type ChainFileList = z.infer<typeof chainFileListSchema>;

export const removeChainQuerySchema = dryRunQuerySchema.extend({
  reason: z.string().max(1000).optional().describe('The reason, for the audit log.'),
});
export const removeChainFileQuerySchema = removeChainQuerySchema.extend({
  path: z.string().min(1).max(1000).describe('Path of the file, relative to the config directory.'),
});
export const removedFilesSchema = z.object({
  chain_profile_id: z.string().describe('The ID of the chain.'),
  removed: z.array(z.string()).describe('Paths of the removed files.'),
});
export type RemovedFiles = z.infer<typeof removedFilesSchema>;

/** `verified` and `refused` occur only if `HOODCLOUD_MANIFEST_KEYS` requires signatures. */
export const MANIFEST_SIGNATURES = ['not_required', 'verified', 'refused'] as const;

/** An upgrade manifest as it is stored now, with any problems that make it unusable. */
export const manifestSchema = z
  .object({
    upgrade_id: z.string().describe('The ID that rollouts use for this upgrade.'),
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    file: z.string().describe('Path of the manifest, relative to the config directory.'),
    content_hash: z.string().describe("Hash of the file's raw bytes, as `sha256:<hex>`."),
    signature: z
      .enum(MANIFEST_SIGNATURES)
      .describe(
        "The result of verifying the manifest's signature; " +
          '`not_required` unless `HOODCLOUD_MANIFEST_KEYS` is set.',
      ),
    problems: z.array(z.string()).describe('Why no rollout can use the manifest. Empty if it is usable.'),
    upgrade: z
      .object({
        node_type: z.string().describe('The type of node, such as `validator`, or `*` for every type.'),
        binary_name: z.string().describe('The component, by its name in the chain profile.'),
        target_version: z.string().describe('The version that nodes are upgraded to.'),
        migration_type: rolloutSchema.shape.migration_type,
        notes: z.string().nullable().describe("The manifest's notes about the migration; null if it has none."),
        recovery_plan: rolloutSchema.shape.recovery_plan,
        artifacts: z
          .record(z.string(), platformArtifactSchema)
          .describe('The artifact for each platform. A single artifact for all platforms has the key `any`.'),
        config_paths: z.array(z.string()).describe('Paths of the config files that the upgrade writes on each host.'),
        drift: z
          .enum(['fail', 'overwrite'])
          .describe(
            "What to do if a config file was edited on the host: fail the node's upgrade, or overwrite the file.",
          ),
        fork: forkSchema
          .optional()
          .describe('The fork that the manifest declares. Absent if the upgrade is not a fork.'),
      })
      .nullable()
      .describe('The content of the manifest; null if it cannot be read.'),
  })
  .meta({ id: 'Manifest' });
export type ManifestView = z.infer<typeof manifestSchema>;
export const manifestListSchema = z.object({
  items: z.array(manifestSchema).describe("The chain's manifests, including those that cannot be used."),
});
