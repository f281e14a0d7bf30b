import { FORK_AUTHORITIES } from '@hoodcloud/domain/fork/known-fork';
import { RELEASE_LAYOUTS } from '@hoodcloud/domain/release/target-artifact';
import { ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { FORK_GAPS } from '@hoodcloud/domain/timed-fork/node-standing';
import { DRAFT_PROOFS } from '@hoodcloud/domain/upcoming/draft-trust';
import { CANCEL_CAUSES, UPCOMING_STATES } from '@hoodcloud/domain/upcoming/upcoming-state';
import { ANNOUNCEMENT_STATUSES, UPGRADE_SOURCES } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { z } from 'zod';
import { nameSchema, pageQuerySchema, reasonSchema, timestampSchema } from '../common/fields.ts';
import { versionSchemeSchema } from '../files/release-source.ts';
import { nodeTypeViewFields } from './view-fields.ts';

/** What the calendar knows of a fork by time besides its time. */
const timedForkSchema = z.object({
  only_node: z
    .object({
      id: z.uuid().describe('The ID of the node.'),
      name: z.string().describe('The name of the node.'),
    })
    .nullable()
    .describe('The only node that has named the fork, in which case nothing confirms it; null if several have.'),
  not_ready: z
    .array(
      z.object({
        node_id: z.uuid().describe('The ID of the node.'),
        node_name: z.string().describe('The name of the node.'),
        status: z
          .enum(FORK_GAPS)
          .describe(
            '`unaware`: it knows no next fork. `differs`: it has another time or other parameters. `unknown`: there ' +
              'is no telling. `missed`: the time has passed and it is on other rules.',
          ),
        reason: z.string().describe('Which of its clients is not ready, and why. It may quote untrusted text.'),
      }),
    )
    .describe('The nodes that do not know the fork or, after its time, do not follow it. Worst first.'),
});

export const upcomingStateSchema = z.enum(UPCOMING_STATES);
const sourceSchema = z.enum(UPGRADE_SOURCES);
const count = z.number().int();

const problemSchema = z.object({
  code: z.string().describe('A stable code for programs to match on.'),
  message: z.string().describe('What is wrong. It may quote untrusted text.'),
  stops: z.boolean().describe('Whether it prevents the draft from being adopted.'),
});

const draftSchema = z.object({
  source: sourceSchema.describe('The source that named these files.'),
  files: z
    .array(
      z.object({
        platform: z.string().describe('The platform, such as `linux/amd64`.'),
        url: z.string().describe('Where the file is downloaded from.'),
        checksum: z.string().nullable().describe('As `sha256:<hex>`; null if none is published or accepted.'),
        member: z.string().nullable().describe('Path of the binary inside the archive; null if it is no archive.'),
        signed: z.boolean().describe('Whether a signature is published. Hosts verify it if the chain requires one.'),
        accepted_by: z.string().nullable().describe('Who accepted the hash of a download; null if it was published.'),
      }),
    )
    .describe('One download per platform.'),
  layout: z.enum(RELEASE_LAYOUTS).nullable().describe("The manifest's `layout`; null for the default."),
  usable: z.boolean().describe('Whether it can be adopted. If not, `problems` says why.'),
  signed: z.boolean().describe('Whether every download has a published signature.'),
  verified_by: z
    .array(z.enum(DRAFT_PROOFS))
    .optional()
    .describe(
      'What vouches for every file. `signed_release`: the control plane has verified its signature with a pinned ' +
        "key. `governance_plan`: the chain's current plan names its checksum. A chain accepts these in `trust.drafts`.",
    ),
  changed: z.boolean().describe('Whether a file was replaced after it was first seen.'),
});

const announcementSchema = z.object({
  source: sourceSchema.describe('The source that announced it.'),
  key: z.string().describe('Identifies the announcement within its source, such as `proposal/12`.'),
  status: z.enum(ANNOUNCEMENT_STATUSES).describe('What this source says of the upgrade.'),
  current_plan: z.boolean().describe("Whether it was read from the chain's current plan rather than from a proposal."),
  title: z.string().nullable().describe('Its title, as untrusted text; null if it has none.'),
  link: z.string().nullable().describe('An HTTP or HTTPS page about it; null if there is none.'),
  first_seen_at: timestampSchema.describe('When the control plane first saw it.'),
});

/** One upgrade of one chain, merged from everything that is known about it. */
export const upcomingUpgradeSchema = z
  .object({
    id: z.uuid().describe('The ID of the upcoming upgrade.'),
    chain_profile_id: z.string().describe('The chain that the upgrade is for.'),
    binary_name: z.string().describe('The component that is upgraded.'),
    name: z.string().describe('The plan name, or else the version. Untrusted text.'),
    plan: z.string().nullable().describe('The name of the governance plan; null if there is none.'),
    version: z.string().nullable().describe('The version that nodes run afterwards; null if unknown.'),
    prerelease: z.boolean().describe('Whether the version is a pre-release.'),
    state: upcomingStateSchema.describe(
      '`proposed`: being voted on. `needs_binary`: there is no manifest or usable draft. `scheduled`: it has a date ' +
        'and a draft to adopt, or is a fork at a height that no rollout stages. `ready`: it is no such fork and has a ' +
        'manifest, or is a release with a usable draft. `staged`: a rollout ' +
        'is staging it. `running`: nodes are being upgraded. `missed`: its date has passed and nodes are behind.',
    ),
    cancel_cause: z
      .enum(CANCEL_CAUSES)
      .nullable()
      .describe(
        'Why it is `cancelled`: `withdrawn` or rejected at its source, `replaced` by another plan, `superseded` by ' +
          'a newer patch release, or `dismissed` by an operator. Otherwise null.',
      ),
    readiness: z.string().describe('For people, such as `staged on 5 of 5` or `no binary yet`.'),
    prepared: z
      .boolean()
      .describe(
        'Whether started rollouts cover every node, and have staged them if they stage. For a fork at a height, ' +
          "whether every node's `ForkReady` condition is true, as in its rollout's `fork.readiness`.",
      ),
    nodes: z
      .object({
        total: count.describe('The nodes that run the component.'),
        staged: count.describe('Those that have the new binary staged or installed.'),
        upgraded: count.describe('Those that are past the upgrade.'),
      })
      .describe('How far the fleet is.'),
    height: count.nullable().describe('The block height of the upgrade; null if it has none.'),
    current_height: count.nullable().describe("The best height among the chain's nodes; null if unknown."),
    due_at: timestampSchema.nullable().describe('The announced deadline or the start time of its rollout, or null.'),
    expected_at: timestampSchema
      .nullable()
      .describe('When the height is expected at the observed block rate, or else `due_at`. Null if unknown.'),
    voting_ends_at: timestampSchema.nullable().describe('When the vote on its proposal ends; null if there is none.'),
    released_at: timestampSchema.nullable().describe('When the release was published; null if unknown.'),
    title: z.string().nullable().describe('The title of the proposal or release, as untrusted text, or null.'),
    notes: z.string().nullable().describe('The start of its description, as untrusted text, or null.'),
    link: z.string().nullable().describe('An HTTP or HTTPS page about it; null if there is none.'),
    announcements: z.array(announcementSchema).describe('What was merged. Empty if no source has announced it.'),
    draft: draftSchema.nullable().describe('The files that a source names; null if none does.'),
    fork_release: z
      .object({
        authority: z.enum(FORK_AUTHORITIES).describe('The most authoritative of those that say there is a fork.'),
        versions: z.array(z.string()).describe('The versions that its sources and manifests name.'),
        checksums: z.array(z.string()).describe('The checksums that its draft and manifests name.'),
        scheme: versionSchemeSchema
          .optional()
          .describe('How the project numbers its releases. Absent for plain numbers.'),
      })
      .optional()
      .describe('Present for a fork at a height. No rollout installs this release, or a later one, before the height.'),
    problems: z.array(problemSchema).describe('What is wrong with the draft, the manifests or the nodes of a fork.'),
    manifests: z
      .array(
        z.object({
          upgrade_id: z.string().describe('The ID to create a rollout with.'),
          node_type: z
            .string()
            .describe('The type of node that it upgrades. A manifest for several is listed once for each.'),
          adopted: z.boolean().describe('True if it was made from the draft, false if an operator wrote it.'),
        }),
      )
      .describe("The manifests for this upgrade. An operator's own replaces an adopted one."),
    rollouts: z
      .array(
        z.object({
          id: z.uuid().describe('The ID of the rollout.'),
          node_type: nodeTypeViewFields.node_type,
          node_types: nodeTypeViewFields.node_types,
          status: z.enum(ROLLOUT_STATUSES).describe('The status of the rollout.'),
          created_by: z.string().describe('Who created the rollout.'),
        }),
      )
      .describe('The rollouts for this upgrade, oldest first.'),
    timed_fork: timedForkSchema
      .optional()
      .describe(
        'Present for a fork by time, which nodes have named. It has no version, draft or rollouts, and `binary_name` ' +
          'is one of the clients that it concerns. It is `scheduled` until every node knows it and then `ready`; after ' +
          '`due_at` it is `running` until it is `done` or `missed`. `nodes.upgraded` counts the nodes that know it.',
      ),
    automatic: z
      .object({
        policy: z.string().describe('The name of the policy.'),
        reason: reasonSchema.describe('Why the policy has or has not started it.'),
      })
      .nullable()
      .describe('What a policy for automatic upgrades last decided; null if none covers it.'),
    dismissed_by: z.string().nullable().describe('Who dismissed it; null if nobody did.'),
    revision: count.describe('Rises with each change, except those of the estimate and the current height.'),
    created_at: timestampSchema.describe('When it first appeared in the calendar.'),
    updated_at: timestampSchema.describe('When `revision` last rose.'),
    state_changed_at: timestampSchema.describe('When it entered its state.'),
  })
  .meta({ id: 'UpcomingUpgrade' });
export type UpcomingUpgradeView = z.infer<typeof upcomingUpgradeSchema>;

/** Query of `GET /upcoming-upgrades`. */
export const upcomingQuerySchema = pageQuerySchema.extend({
  chain_profile_id: nameSchema.optional().describe('Only upgrades of this chain.'),
  state: z
    .enum(['open', 'all', ...UPCOMING_STATES])
    .default('open')
    .describe('Only upgrades in this state. Default: `open`, which is all but `done` and `cancelled`.'),
});

/** Whether a source of a chain works. */
export const upgradeSourceSchema = z
  .object({
    chain_profile_id: z.string().describe('The chain that the source is read for.'),
    source: sourceSchema.describe('The kind of source.'),
    binary_name: z.string().nullable().describe('The component, if the source is read for each; otherwise null.'),
    status: z.enum(['ok', 'failing']).describe('Whether the last attempt succeeded.'),
    error: z.string().nullable().describe('Why the last attempt failed; null if it succeeded.'),
    warning: z
      .string()
      .optional()
      .describe('What is doubtful about a successful attempt, such as a plan that only one node reports.'),
    failing_since: timestampSchema.nullable().describe('The first of the failures in a row; null if it works.'),
    last_attempt_at: timestampSchema.describe('When it was last read.'),
    last_success_at: timestampSchema.nullable().describe('When it was last read successfully; null if never.'),
    next_poll_at: timestampSchema.nullable().describe('When it is read again; null if that is not scheduled.'),
  })
  .meta({ id: 'UpgradeSource' });
export type UpgradeSourceView = z.infer<typeof upgradeSourceSchema>;

/** Response of `GET /upgrade-sources`. */
export const upgradeSourcesSchema = z.object({
  items: z.array(upgradeSourceSchema).describe('Every source that has been read, by chain.'),
});
