import { z } from 'zod';
import { incidentSchema } from '../http/incidents.ts';

const reason = z
  .string()
  .nullable()
  .optional()
  .describe('The reason that the operator gave; null or absent if there was none.');
const chain = z.string().optional().describe('The chain, if the incident has no node or rollout that names it.');
const chains = z.array(z.string()).optional().describe('Every chain that it affects, as those of an offline host.');
const { category, summary, severity } = incidentSchema.shape;

/** Repeats what the incident is about, so that a message makes sense by itself. Older events lack it. */
const change = z.object({
  reason,
  chain_profile_id: chain,
  chain_profile_ids: chains,
  category: category.optional(),
  summary: summary.optional(),
  incident_severity: severity.optional(),
});

/** The data of the events of incidents. */
export const INCIDENT_EVENT_DATA = {
  incident_opened: z.object({ category, summary, chain_profile_id: chain, chain_profile_ids: chains }),
  incident_acknowledged: change,
  incident_resolved: change.extend({
    why: z.string().optional().describe('Why the incident was resolved automatically. Otherwise absent.'),
    replaced_by: z.uuid().optional().describe('The incident that replaces it. Otherwise absent.'),
  }),
} as const;
