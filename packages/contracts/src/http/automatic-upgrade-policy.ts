import { RELEASE_STEPS } from '@hoodcloud/domain/release/find/compare-versions';
import { DURATION_PATTERN } from '@hoodcloud/domain/time/duration-text';
import { z } from 'zod';
import { createRolloutSchema } from './rollout-requests.ts';

const durationSchema = z.string().max(30).regex(DURATION_PATTERN, 'must be a duration such as 90m, 48h or 7d');
const nameSchema = z.string().min(1).max(100);
const namesSchema = z.array(nameSchema).min(1).max(1000);

/** Options that switch off a health check or a failure limit are left out, because nobody watches these rollouts. */
const rolloutSchema = createRolloutSchema
  .pick({
    batch_size: true,
    canary_size: true,
    canary_selector: true,
    batches: true,
    ramp: true,
    max_in_flight: true,
    failure_threshold: true,
    max_failures: true,
    min_attempted: true,
    failure_classes: true,
    offline_policy: true,
    late_nodes: true,
    health_wait_duration: true,
    windows: true,
    stage: true,
  })
  .extend({
    strategy: z
      .enum(['canary', 'rolling'])
      .default('canary')
      .describe('`canary` (an observed first batch) or `rolling` (successive batches). Default: `canary`.'),
  })
  .meta({ id: 'AutomaticRollout' });

const releasesSchema = z.strictObject({
  up_to: z
    .enum(RELEASE_STEPS)
    .default('patch')
    .describe('The largest step from the running version. From 0.3 to 0.4 is a major step. Default: `patch`.'),
  cooldown: durationSchema
    .default('24h')
    .describe('How long a release must have been known to the control plane, such as `48h`. Default: `24h`.'),
  after: z
    .array(
      z.strictObject({
        chain: nameSchema.describe('A chain, such as a testnet, that must have completed the same version.'),
        soak: durationSchema.default('24h').describe('How long it must have run that version. Default: `24h`.'),
      }),
    )
    .max(20)
    .default([])
    .describe('The chains that go first. A chain does not wait for itself. Default: none.'),
  rollout: rolloutSchema.prefault({}).describe('The options of the rollouts. Default: one canary, then one by one.'),
});

const forksSchema = z.strictObject({
  acknowledge_state_risk: z
    .boolean()
    .default(false)
    .describe('Also stage a fork whose manifest declares a breaking migration. Default: false.'),
});

export const automaticUpgradeSchema = z
  .strictObject({
    scope: z
      .strictObject({
        chains: namesSchema.describe('The chains that are upgraded automatically, by `chain_profile_id`.'),
        node_types: namesSchema.optional().describe('Only nodes of these types. Default: every type.'),
      })
      .describe('The nodes that the policy covers.'),
    components: namesSchema.optional().describe('Only these components, by binary name. Default: every component.'),
    releases: releasesSchema
      .optional()
      .describe('Rolls out signed releases that are not tied to a height. If omitted, releases wait for a person.'),
    forks: forksSchema
      .optional()
      .describe("Stages the chain's upgrade plan once its proposal has passed. `{}` switches it on."),
  })
  .refine(({ releases, forks }) => releases !== undefined || forks !== undefined, {
    path: ['releases'],
    error: 'is missing: give releases, forks or both',
  })
  .meta({
    id: 'AutomaticUpgrade',
    description: 'The upcoming upgrades that the control plane starts by itself.',
    // The same rule for the JSON Schema, which has no refinements.
    anyOf: [{ required: ['releases'] }, { required: ['forks'] }],
  });
export type AutomaticUpgrade = z.infer<typeof automaticUpgradeSchema>;
