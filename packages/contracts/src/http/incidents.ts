import { z } from 'zod';
import { pageQuerySchema, pageSchema, severitySchema, timestampSchema, uuidSchema } from '../common/fields.ts';

/** The incidents that the calendar opens and resolves. */
export const CALENDAR_INCIDENTS = ['upgrade_not_ready', 'source_failing', 'fork_missed'] as const;

/** The categories of the specification ("Incident Categories") and our own. Each has a runbook. */
export const INCIDENT_CATEGORIES = [
  'upgrade_failed',
  'upgrade_rollback_failed',
  'upgrade_stalled',
  'height_passed',
  'identity_cloned',
  'stop_timed_out',
  'duplicate_instance',
  'version_drift',
  'config_invalid',
  ...CALENDAR_INCIDENTS,
  'automatic_upgrade',
  'node_disagrees',
  'validator_not_signing',
  'validator_jailed',
  'duplicate_key',
  'crash_loop',
  'upgrade_regressed',
  'chain_halted',
  'host_offline',
  'node_unhealthy',
  'cancel_incomplete',
] as const;
/** The default location of the runbooks, in the source tree. */
export const DEFAULT_RUNBOOKS = 'docs/runbooks';

/**
 * The page that says what an incident of this category means and what to do.
 * @param base a URL or a path without the page's name (`HOODCLOUD_RUNBOOKS`)
 */
export function runbookOf(category: (typeof INCIDENT_CATEGORIES)[number], base: string): string {
  return `${base.replace(/\/+$/, '')}/${category}.md`;
}

export const INCIDENT_STATUSES = ['open', 'acknowledged', 'resolved'] as const;

export const incidentSchema = z
  .object({
    id: uuidSchema.describe('The ID of the incident.'),
    category: z.enum(INCIDENT_CATEGORIES).describe('The kind of problem. Each category has a runbook.'),
    severity: severitySchema.describe('How urgent the incident is.'),
    status: z
      .enum(INCIDENT_STATUSES)
      .describe('Whether the incident is new, acknowledged by an operator, or resolved.'),
    node_id: uuidSchema.nullable().describe('The affected node; null if the incident is not about one node.'),
    node_name: z.string().nullable().describe('The name of the affected node; null if there is none.'),
    rollout_id: uuidSchema.nullable().describe('The related rollout; null if there is none.'),
    summary: z.string().describe('A short account of what happened.'),
    recovery_plan: z.string().nullable().describe('The recovery plan of the upgrade; null if there is none.'),
    runbook: z.string().describe('The page that explains what to do, as a URL or a path in the source tree.'),
    details: z.record(z.string(), z.unknown()).describe('Additional data, whose fields depend on `category`.'),
    created_at: timestampSchema.describe('When the incident was opened.'),
    acknowledged_at: timestampSchema.nullable().describe('When it was acknowledged; null if it was not.'),
    acknowledged_by: z.string().nullable().describe('The actor who acknowledged it; null if nobody did.'),
    resolved_at: timestampSchema.nullable().describe('When it was resolved; null if it is unresolved.'),
    resolved_by: z.string().nullable().describe('The actor who resolved it; null if it is unresolved.'),
  })
  .meta({ id: 'Incident' });
export type IncidentView = z.infer<typeof incidentSchema>;

export const incidentListQuerySchema = pageQuerySchema.extend({
  status: z.enum(INCIDENT_STATUSES).optional().describe('Return only incidents with this status.'),
  node_id: uuidSchema.optional().describe('Return only incidents of this node.'),
  rollout_id: uuidSchema.optional().describe('Return only incidents of this rollout.'),
});
export const incidentPageSchema = pageSchema(incidentSchema);
