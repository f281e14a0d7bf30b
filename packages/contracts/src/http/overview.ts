import { z } from 'zod';
import { reasonSchema, severitySchema, timestampSchema, uuidSchema } from '../common/fields.ts';
import { chainSchema } from './chains.ts';
import { signingCountsSchema } from './signing.ts';
import { upcomingUpgradeSchema } from './upcoming.ts';

const count = z.number().int();
const chainId = z.string().describe('The ID of the chain, as in its `profile.yaml`.');

const attentionSchema = z.object({
  kind: z
    .enum([
      'approval',
      'paused',
      'not_started',
      'incident',
      'chain_halted',
      'upgrade_not_ready',
      'source_failing',
      'fork_missed',
      'node_pending',
      'agent_outdated',
      'no_notifications',
    ])
    .describe('What needs an operator. Later releases may add kinds.'),
  severity: severitySchema.describe('How urgent it is.'),
  subject_type: z
    .enum(['rollout', 'rollout_group', 'incident', 'chain', 'upcoming_upgrade', 'node'])
    .describe('The kind of resource to act on.'),
  subject_id: z.string().describe('The ID of that resource.'),
  chain_profile_id: z.string().nullable().describe('The chain that it concerns; null if there is none.'),
  title: z.string().describe('What it is about, in a few words. Plain text.'),
  message: z.string().describe('What happened, or what is missing. Plain text.'),
  since: timestampSchema.nullable().describe('When it began to need an operator; null if that is unknown.'),
});
export type AttentionView = z.infer<typeof attentionSchema>;

const runningSchema = z.object({
  subject_type: z
    .enum(['rollout', 'rollout_group'])
    .describe('A group is listed only while none of its components is running or paused.'),
  subject_id: uuidSchema.describe('The ID of the rollout or group.'),
  chain_profile_id: chainId,
  brings: z.string().describe('What it installs, such as `celestia-node v0.21.0`.'),
  status: z.enum(['running', 'paused']).describe('Its lifecycle status.'),
  rolling_back: z.boolean().describe('Whether nodes are being rolled back.'),
  reason: reasonSchema.nullable().describe('What it is doing or waiting for; null if nothing was recorded yet.'),
  total_nodes: count.describe('The number of nodes in the rollout. 0 for a group.'),
  succeeded_nodes: count.describe('How many of them succeeded.'),
  in_flight_nodes: count.describe('How many of them are in progress or in their health check.'),
  failed_nodes: count.describe('How many of them failed.'),
  skipped_nodes: count.describe('How many of them were skipped.'),
});
export type RunningView = z.infer<typeof runningSchema>;

const healthCountsSchema = z.object({
  healthy: count.describe('Nodes that are online, healthy and in sync.'),
  upgrading: count.describe('Online nodes in maintenance.'),
  syncing: count.describe('Online nodes that are starting or catching up, including those counted in `unknown`.'),
  unknown: count.describe(
    'Those in `syncing` whose health is not known, because they are starting or do not answer their probes.',
  ),
  degraded: count.describe('Online nodes that are degraded or stalled.'),
  down: count.describe('Online nodes that are down, critical or failed.'),
  offline: count.describe('Nodes without a recent heartbeat, whatever their last state.'),
});
export type HealthCounts = z.infer<typeof healthCountsSchema>;

const chainSummarySchema = chainSchema.pick({ best_height: true, height_grew_at: true, halted: true }).extend({
  chain_profile_id: chainId,
  nodes: count.describe('The number of nodes on the chain, without those that await approval.'),
  health: healthCountsSchema.describe('Those nodes by health. Each is counted once.'),
  validators: signingCountsSchema.optional().describe("The chain's validators by whether they sign."),
  components: z
    .array(
      z.object({
        binary_name: z.string().describe('The component, by its name in the chain profile.'),
        versions: z
          .array(
            z.object({
              version: z.string().nullable().describe('The version; null for nodes whose version is unknown.'),
              nodes: count.describe('The number of nodes that run it.'),
            }),
          )
          .describe('The versions in use, the most common first.'),
      }),
    )
    .describe('The components that the nodes run, by name.'),
});
export type ChainSummary = z.infer<typeof chainSummarySchema>;

/** The installation at a glance. Its size depends on the number of chains, not of nodes. */
export const overviewSchema = z
  .object({
    attention: z.array(attentionSchema).describe('What needs an operator, most urgent first; at most 50 items.'),
    attention_total: count.describe('The number of such items, including those that are not listed.'),
    upcoming: z.array(upcomingUpgradeSchema).describe('The first five open upgrades of the calendar, soonest first.'),
    upcoming_total: count.describe('The number of open upgrades in the calendar.'),
    running: z.array(runningSchema).describe('The rollouts that are running or paused, oldest first.'),
    nodes: count.describe('The number of nodes, without those that await approval.'),
    health: healthCountsSchema.describe('Those nodes by health. Each is counted once.'),
    validators: signingCountsSchema.optional().describe('All validators by whether they sign.'),
    chains: z
      .array(chainSummarySchema)
      .describe('Every chain that has nodes. Halted chains come first, then by the share of nodes with a problem.'),
  })
  .meta({ id: 'Overview' });
export type Overview = z.infer<typeof overviewSchema>;
