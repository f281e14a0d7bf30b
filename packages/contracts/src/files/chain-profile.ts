import { MAX_PROBE_TIMEOUT_MS } from '@hoodcloud/domain/health/probe-value';
import { parseSeriesSelector, SELECTOR_SYNTAX } from '@hoodcloud/domain/health/series-selector';
import { parseShare } from '@hoodcloud/domain/policy/quorum-facts';
import { parseAllowedOrigin } from '@hoodcloud/domain/release/allowed-origin';
import { DRAFT_PROOFS } from '@hoodcloud/domain/upcoming/draft-trust';
import { z } from 'zod';
import { checksumSchema } from './manifest-artifacts.ts';
import { endpointNameSchema, probesSchema, referenceSchema } from './profile-probes.ts';
import { profileWatchSchema } from './profile-watch.ts';
import { releaseSourceSchema } from './release-source.ts';
import { hookCommandSchema } from './vendor-hook.ts';

const cel = z.string().min(1);
const seconds = z.number().positive();

/** An empty string means no metric. */
const selector = z
  .string()
  .refine((text) => text === '' || parseSeriesSelector(text) !== null, `must be ${SELECTOR_SYNTAX}`);

/** What a component's own metrics must show. */
export const componentHealthSchema = z.strictObject({
  healthy_expression: cel.describe("CEL expression over the node's `metrics` that is true when the node is healthy."),
  synced_expression: cel.describe("CEL expression over the node's `metrics` that is true when the node has caught up."),
  ready_expression: cel
    .optional()
    .describe(
      'CEL expression that should be true at the end of the health check, such as "has signed recently". Without ' +
        'one here or in the preset, readiness is not checked.',
    ),
  height_metric: selector
    .optional()
    .describe(
      'Metric name or series selector for the block height. If empty, height is not checked. Default: the ' +
        "preset's, or empty.",
    ),
  probes: probesSchema
    .optional()
    .describe('HTTP JSON and JSON-RPC requests whose values are read like Prometheus metrics.'),
  reference: referenceSchema
    .optional()
    .describe("How to read the chain's head from another server. Hosts without that endpoint do not use it."),
});
export type ComponentHealthRules = z.infer<typeof componentHealthSchema>;

/** How a chain's health is evaluated, with CEL expressions over the node's own metrics. */
export const chainHealthSchema = componentHealthSchema.extend({
  max_block_interval_seconds: seconds
    .optional()
    .describe(
      'The longest normal pause between blocks, in seconds. After a longer pause the chain counts as halted. ' +
        "Default: the preset's, or no limit.",
    ),
  health_wait_seconds: z
    .number()
    .nonnegative()
    .default(60)
    .describe('How long an upgraded node is observed before it can pass, in seconds. A preset may change the default.'),
  stable_seconds: z
    .number()
    .nonnegative()
    .default(10)
    .describe('How long a started node must run without restarting, in seconds.'),
  max_restarts: z
    .number()
    .int()
    .nonnegative()
    .default(3)
    .describe('Restarts allowed during the health check. More count as a crash loop and fail the node.'),
  probe_timeout_seconds: seconds
    .max(MAX_PROBE_TIMEOUT_MS / 1000)
    .optional()
    .describe(
      "How long the agent waits for the metrics endpoint or a probe, in seconds. Default: the preset's, or 10.",
    ),
  check_before_stop: z
    .boolean()
    .optional()
    .describe(
      'By default, a running node that has never given a probe value that its health check needs is not stopped, ' +
        "except at a fork or if it uses the chain's rules in a profile with several binaries. Set false if only the " +
        'new version reports the value.',
    ),
  startup_timeout_seconds: seconds
    .max(604_800)
    .optional()
    .describe(
      "How long an upgraded node may take to answer its first probe, in seconds. Default: the preset's. Without " +
        'one it is the health wait, but at least 600 for a fork or a migration.',
    ),
  catch_up_timeout_seconds: seconds
    .max(2_592_000)
    .optional()
    .describe('How long the next batch waits for an upgraded node to sync again, in seconds. Default: 3600.'),
  watch_seconds: z
    .number()
    .nonnegative()
    .max(2_592_000)
    .optional()
    .describe(
      'How long an upgraded node is watched after its health check, in seconds, or until its rollout ends if that ' +
        'is later. Another upgrade or a rollback ends the watch, and 0 turns it off. Default: 3600.',
    ),
  signing_expression: cel
    .optional()
    .describe(
      "CEL expression over the node's `metrics` that is true while a validator signs. " +
        'Omit it for CometBFT, Ethereum, Solana and Polkadot, whose signing the agent reads by itself.',
    ),
  tolerate_degraded: z
    .boolean()
    .optional()
    .describe(
      'If true, a node whose `healthy_expression` was true before the upgrade and is false after it passes as ' +
        'degraded. By default it does not pass.',
    ),
});

/** Conditions that a release must meet before it is installed. Signatures are required in `runtime.yaml`. */
const chainTrustSchema = z.strictObject({
  minimum_release_age_hours: z
    .number()
    .nonnegative()
    .max(8760)
    .optional()
    .describe(
      'A rollout waits until the release is this many hours old, unless two people override that. If omitted, any ' +
        'age is allowed.',
    ),
  allowed_origins: z
    .array(
      z
        .string()
        .max(500)
        .refine(
          (text) => parseAllowedOrigin(text) !== null,
          'must be a server and a path on it, such as https://github.com/cosmos/gaia, ' +
            'or a registry such as ghcr.io/sigp, or hoodcloud://uploads',
        ),
    )
    .min(1)
    .max(100)
    .optional()
    .describe(
      'URL prefixes or registries that artifacts may come from, matched by ' +
        'server and whole path segments. If omitted, any origin is allowed.',
    ),
  drafts: z
    .array(z.enum(DRAFT_PROOFS))
    .max(DRAFT_PROOFS.length)
    .optional()
    .describe(
      'The drafts that may be adopted where unsigned manifests are refused. `signed_release`: signed by a key that ' +
        "the preset or `runtime.yaml` pins. `governance_plan`: the plan that the chain's nodes agree on names the " +
        'checksums. With `HOODCLOUD_MANIFEST_KEYS`, this file needs a `profile.yaml.minisig`. Default: none.',
    ),
  approvals: z
    .enum(['two_persons'])
    .optional()
    .describe(
      'With `two_persons`, someone other than its creator must approve each rollout ' +
        'before its first node starts. If omitted, this approval is not required.',
    ),
});

const hostCheckFields = {
  longest_wait_seconds: z
    .number()
    .min(0)
    .max(86_400)
    .default(600)
    .describe(
      'How long to wait for the node to be free, in seconds. After that, by default, the upgrade fails without ' +
        'stopping the node.',
    ),
  binaries: z
    .array(z.string().min(1))
    .min(1)
    .max(20)
    .optional()
    .describe('The components whose upgrades run this check. If omitted, all of them do.'),
};

/** A command on the node's host that reports whether the node is free now. */
const dutyQuestionSchema = z.strictObject({
  command: hookCommandSchema.describe(
    'Binary and arguments, run without a shell. The first item is `{binary}` or an absolute path.',
  ),
  timeout_seconds: z
    .number()
    .positive()
    .max(86_400)
    .default(30)
    .describe('Timeout of one run, in seconds. A run that times out means that the node is still busy.'),
  ask_again: z
    .array(z.number().int().min(1).max(255))
    .min(1)
    .max(16)
    .default([75])
    .describe('Exit codes that mean the node is busy. 0 means it is free, and any other code is a failure.'),
  ...hostCheckFields,
});

/** A check of the Ethereum validators that the host's agent.yaml lists, by the Beacon API. */
const beaconDutySchema = z.strictObject({
  endpoint: endpointNameSchema.default('beacon').describe("The beacon node's endpoint in agent.yaml."),
  margin_seconds: z
    .number()
    .min(0)
    .max(768)
    .default(120)
    .describe('The node counts as busy if a duty starts within this time. Allow for the whole restart.'),
  sync_committee: z.boolean().default(true).describe('Wait for sync committees too, not only for proposals.'),
  after_longest_wait: z
    .enum(['fail', 'proceed'])
    .default('fail')
    .describe('With `proceed`, a node that is still on duty after the longest wait is upgraded anyway.'),
  ...hostCheckFields,
});

/** Work that a node must not be stopped during. An expression, a command or a beacon node says when it is free. */
const dutySchema = z
  .strictObject({
    name: z
      .string()
      .regex(/^[a-z0-9][a-z0-9-]{0,49}$/, 'lower-case letters, digits and "-", at most 50')
      .describe('Identifies the duty in messages and overrides.'),
    free_expression: cel
      .optional()
      .describe(
        "CEL expression over the node's `metrics` that is true when " +
          'the node may be stopped. Set one of this, `ask` and `beacon`.',
      ),
    wait_seconds_expression: cel
      .optional()
      .describe(
        'CEL expression for the seconds until the node is free, which is displayed and ' +
          'schedules the next check. Optional, and only valid with `free_expression`.',
      ),
    ask: dutyQuestionSchema.optional().describe('A command on the host that reports whether the node is free.'),
    beacon: beaconDutySchema
      .optional()
      .describe("Asks a beacon node for the proposals and sync committees of the host's Ethereum validators."),
  })
  .refine(({ free_expression, ask, beacon }) => [free_expression, ask, beacon].filter(Boolean).length === 1, {
    message: 'must have either free_expression (to check metrics) or ask (to run a command) or beacon',
  })
  .refine(({ wait_seconds_expression: wait, ask, beacon }) => wait === undefined || (ask ?? beacon) === undefined, {
    path: ['wait_seconds_expression'],
    message: 'requires free_expression; with ask, the command prints free_in_seconds=N instead',
  });
export type ChainDuty = z.infer<typeof dutySchema>;

/** How much of a chain's voting power may be down at once. The quorum guard enforces it. */
export const chainQuorumSchema = z.strictObject({
  limit: z
    .string()
    .refine((text) => parseShare(text) !== null, 'must be a fraction such as "1/3", not over 1')
    .default('1/3')
    .describe('The share of voting power that is down must stay below this fraction.'),
  power_metric: selector
    .min(1)
    .default('cometbft_consensus_validator_power')
    .describe("Metric or series selector for the node's own voting power. Matching series are summed."),
  total_power_metric: selector
    .min(1)
    .default('cometbft_consensus_validators_power')
    .describe('Metric or series selector for the voting power of the whole chain.'),
  node_types: z
    .array(z.string().min(1))
    .min(1)
    .default(['validator'])
    .describe('The node types that vote. While the power of such a node is unknown, the limit counts as reached.'),
});

/** `{ConfigDir}/{chain_profile_id}/profile.yaml`: the definition of a chain, once its presets are applied. */
export const chainProfileSchema = z.strictObject({
  chain_profile_id: z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]{0,99}$/)
    .describe('The ID that nodes, manifests and rollouts use for the chain. Also the name of its directory.'),
  extends: z
    .string()
    .optional()
    .describe('The preset of the first binary that has no `extends` of its own. It provides the omitted fields.'),
  node_types: z
    .array(z.string().min(1))
    .min(1)
    .describe('The roles that nodes of this chain can have, such as `validator` or `full`.'),
  binaries: z
    .array(
      z.strictObject({
        name: z.string().min(1).describe('The name that manifests and agents use as `binary_name`.'),
        extends: z.string().optional().describe("This component's own preset, for a chain with several clients."),
        releases: releaseSourceSchema
          .optional()
          .describe("Where `hoodctl upgrade` finds releases. Each field replaces the preset's."),
        artifact_kind: z
          .enum(['file', 'image'])
          .default('file')
          .describe(
            'The kind of artifact that is expected until a node reports the other. Each node gets the kind that it runs.',
          ),
        known_versions: z
          .array(
            z.strictObject({
              version: z.string().min(1).describe('The version to record for a node that runs this checksum.'),
              checksum: checksumSchema.describe('Checksum of the binary, or the image digest, as `sha256:<hex>`.'),
              url: z.string().optional().describe('Where this version can be downloaded. Optional.'),
            }),
          )
          .default([])
          .describe('Releases with known checksums, used to identify the version of a node when it joins.'),
        health: componentHealthSchema
          .optional()
          .describe("This component's own health rules. Omit to use those of its own preset, or else the chain's."),
      }),
    )
    .min(1)
    .describe('The components that nodes of this chain run. A manifest upgrades one of them.'),
  variables: z
    .record(z.string(), z.string())
    .default({})
    .describe("Values for the chain's config templates. A node's own variables take precedence."),
  secret_variables: z
    .array(z.string().min(1))
    .default([])
    .describe(
      'Variables whose values are masked in plans, in addition to those ' +
        'with names such as `password`, `token` or `private_key`.',
    ),
  two_person_approval: z
    .boolean()
    .default(false)
    .describe(
      "If true, someone other than the rollout's creator must approve the " +
        'canaries of a breaking migration, or the start of a breaking fork.',
    ),
  trust: chainTrustSchema
    .default({})
    .describe('Conditions that a release must meet before it is installed. Signatures are set in `runtime.yaml`.'),
  health: chainHealthSchema.describe("How node health is evaluated from the node's own metrics."),
  duties: z
    .array(dutySchema)
    .max(16)
    .default([])
    .describe('Work that a node must not be stopped during, such as proposing a block.'),
  quorum: chainQuorumSchema
    .optional()
    .describe(
      'Limits how much voting power rollouts take down at once, except at a fork. A CometBFT chain needs no setting, unless its plans say that the guard is off.',
    ),
  watch: profileWatchSchema.optional().describe('Where upcoming upgrades of this chain are looked for.'),
});
export type ChainProfile = z.infer<typeof chainProfileSchema>;
