import { RELEASE_LAYOUTS } from '@hoodcloud/domain/release/target-artifact';
import { MIGRATION_TYPES } from '@hoodcloud/domain/state/rollout-strategy-name';
import { ANNOUNCEMENT_STATUSES } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { z } from 'zod';
import { auditReasonSchema, timeInputSchema } from '../common/fields.ts';
import { checksumSchema, platformArtifactsSchema } from '../files/manifest-artifacts.ts';
import { chainParamsSchema } from './chains.ts';
import { upcomingQuerySchema } from './upcoming.ts';

const reason = auditReasonSchema
  .optional()
  .describe('Why you are making this request. Optional; recorded in the audit log.');
const name = (max: number) =>
  z
    .string()
    .max(max)
    .regex(/^[^\s\p{Cc}]([^\p{Cc}]*[^\s\p{Cc}])?$/u, 'must be one line without spaces at its ends');

export const announcementParamsSchema = chainParamsSchema.extend({
  key: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9._+-]{0,99}$/, 'must be at most 100 letters, digits, ".", "_", "+" and "-"')
    .describe('Your name for the announcement, such as the version. Sending it again replaces the announcement.'),
});

/** Body of `PUT /chains/{id}/announcements/{key}`. */
export const announceSchema = z
  .strictObject({
    status: z
      .enum(ANNOUNCEMENT_STATUSES)
      .default('scheduled')
      .describe('`proposed` if it is not decided yet, `cancelled` to withdraw it. Default: `scheduled`.'),
    binary_name: name(100).optional().describe("The component. Default: the first of the profile's `binaries`."),
    version: name(50).optional().describe('The version that nodes run afterwards. Required without `plan`.'),
    plan: name(200).optional().describe('The name of the governance plan that this build is for.'),
    height: z.int().min(1).optional().describe("The block height of the upgrade. The chain's own plan overrules it."),
    due_at: timeInputSchema.optional().describe('The deadline, for an upgrade that has no height.'),
    artifacts: platformArtifactsSchema
      .optional()
      .describe('The downloads by platform, as in a manifest. Omit them if the build is not finished.'),
    layout: z.enum(RELEASE_LAYOUTS).optional().describe('What the download installs, as in a manifest.'),
    title: z.string().min(1).max(300).optional().describe('A title to show in the calendar.'),
    notes: z.string().min(1).max(4000).optional().describe('Release notes, which are shown as plain text.'),
    link: z
      .url({ protocol: /^https?$/, error: 'must be an HTTP or HTTPS URL' })
      .max(2000)
      .optional()
      .describe('A page about the release or its build.'),
    reason,
  })
  .refine(({ version, plan }) => (version ?? plan) !== undefined, {
    path: ['version'],
    message: 'is missing: give version, plan or both',
  })
  .refine(({ height, due_at }) => height === undefined || due_at === undefined, {
    path: ['due_at'],
    message: 'cannot be combined with height, from which the time is estimated',
  })
  .meta({
    id: 'Announce',
    examples: [
      {
        version: 'v2.0.1',
        artifacts: { 'linux/amd64': { url: 'https://example.org/v2.0.1/noded', checksum: `sha256:${'0'.repeat(64)}` } },
      },
    ],
  });
export type AnnounceRequest = z.infer<typeof announceSchema>;

/** Body of `POST /upcoming-upgrades/{id}/adopt`. */
export const adoptDraftSchema = z
  .strictObject({
    node_types: z
      .array(z.string().min(1).max(50))
      .min(1)
      .max(50)
      .optional()
      .describe(
        'Stores a manifest for each of these node types. Default: one manifest for all nodes that run the component.',
      ),
    migration_type: z
      .enum(MIGRATION_TYPES)
      .optional()
      .describe("The manifest's `state_compatibility.migration_type`, which no source announces. Default: `none`."),
    recovery_plan: z.string().min(1).max(4000).optional().describe("The manifest's `recovery_plan`."),
    accept_changed: z
      .boolean()
      .optional()
      .describe('Adopt the draft although a file was replaced after it was first seen. Default: `false`.'),
    revision: z
      .int()
      .min(0)
      .optional()
      .describe('The `revision` that you reviewed. The request fails if the upgrade has changed since.'),
    reason,
  })
  .meta({ id: 'AdoptDraft', examples: [{ reason: 'checked against the release notes' }] });
export type AdoptDraftRequest = z.infer<typeof adoptDraftSchema>;

/** Body of `POST /upcoming-upgrades/{id}/manifest`. */
export const draftManifestRequestSchema = adoptDraftSchema
  .omit({ node_types: true, reason: true })
  .meta({ id: 'DraftManifestRequest', examples: [{ migration_type: 'compatible' }] });
export type DraftManifestRequest = z.infer<typeof draftManifestRequestSchema>;

export const draftManifestSchema = z
  .object({
    chain_profile_id: z.string().describe('The chain.'),
    upgrade_id: z.string().describe('The ID to store the manifest under.'),
    content: z
      .string()
      .describe('The manifest as YAML, for every node type. A signature must cover exactly this text.'),
    manifest_keys: z
      .array(z.string())
      .describe('The IDs of the keys in `HOODCLOUD_MANIFEST_KEYS`; empty if it is not set.'),
  })
  .meta({ id: 'DraftManifest' });
export type DraftManifestView = z.infer<typeof draftManifestSchema>;

/** Body of `POST /upcoming-upgrades/{id}/dismiss` and `/restore`. */
export const dismissUpcomingSchema = z
  .strictObject({ reason })
  .meta({ id: 'DismissUpcoming', examples: [{ reason: 'we skip this release' }] });

/** Body of `POST /upcoming-upgrades/{id}/accept-hash`. */
export const acceptHashSchema = z
  .strictObject({
    checksums: z
      .record(z.string().max(50), checksumSchema)
      .optional()
      .describe(
        'The hashes that you accept, by platform, as a dry run showed them. If set, any other hash is refused. ' +
          'Default: whatever is downloaded now.',
      ),
    reason: auditReasonSchema.optional().describe('Why you trust this download. Optional; recorded in the audit log.'),
  })
  .meta({ id: 'AcceptHash', examples: [{ reason: 'The maintainers confirmed the hash.' }] });
export type AcceptHashRequest = z.infer<typeof acceptHashSchema>;

/** Query of `GET /calendar.ics`. */
export const calendarFeedQuerySchema = upcomingQuerySchema.pick({ chain_profile_id: true }).extend({
  key: z
    .string()
    .optional()
    .describe('An API key with the scope `calendar`, instead of a header. Other keys are refused in the URL.'),
});
