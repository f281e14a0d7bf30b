import { z } from 'zod';
import { optionalReason, pageQuerySchema, pageSchema, timestampSchema, uuidSchema } from '../common/fields.ts';
import { fieldErrorSchema } from './problem.ts';
import { rolloutPlanSchema } from './rollout-plan.ts';
import { createRolloutSchema } from './rollout-requests.ts';
import { nodeTypeViewFields, strategyField } from './view-fields.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;

/** Body of `POST /api/v1/rollout-plans`. */
export const saveRolloutPlanSchema = z
  .strictObject({
    request: createRolloutSchema.describe('The rollout to plan, in the form that `POST /rollouts` accepts.'),
    valid_for_ms: z
      .number()
      .int()
      .min(MINUTE_MS)
      .max(30 * DAY_MS)
      .default(DAY_MS)
      .describe('How long the plan can be started, in milliseconds. Default: 86400000 (one day).'),
    reason: optionalReason,
  })
  .meta({
    id: 'SaveRolloutPlan',
    examples: [
      {
        request: { chain_profile_id: 'celestia-mocha', node_type: 'full', upgrade_id: 'v2', strategy: 'rolling' },
        valid_for_ms: DAY_MS,
        reason: 'for the change board',
      },
    ],
  });
export type SaveRolloutPlanRequest = z.infer<typeof saveRolloutPlanSchema>;
export type SaveRolloutPlanInput = z.input<typeof saveRolloutPlanSchema>;

/** A saved plan can be started once, until it expires. */
export const SAVED_PLAN_STATES = ['saved', 'started', 'expired'] as const;

export const savedPlanSchema = z
  .object({
    id: uuidSchema.describe('The ID of the saved plan.'),
    state: z
      .enum(SAVED_PLAN_STATES)
      .describe('Whether the plan is waiting to be started (`saved`), was `started`, or has `expired`.'),
    chain_profile_id: z.string().describe('The ID of the chain, as in its `profile.yaml`.'),
    ...nodeTypeViewFields,
    binary_name: z.string().nullable().describe('The component to upgrade; null if the plan does not specify one.'),
    target_version: z
      .string()
      .nullable()
      .describe('The version that nodes would be upgraded to; null if the plan does not specify one.'),
    strategy: z.string().describe(`${strategyField.description}`),
    nodes: z.number().int().describe('The number of nodes that would be upgraded.'),
    saved_by: z.string().describe('The actor who saved the plan.'),
    reason: z.string().nullable().describe('The reason given when it was saved; null if there was none.'),
    created_at: timestampSchema.describe('When the plan was saved.'),
    expires_at: timestampSchema.describe('The time after which the plan cannot be started.'),
    started_by: z.string().nullable().describe('The actor who started the plan; null if it was not started.'),
    started_at: timestampSchema.nullable().describe('When it started; null if it has not.'),
    rollout_id: uuidSchema
      .nullable()
      .describe('The rollout that was created from the plan; null if it was not started.'),
  })
  .meta({ id: 'SavedPlan' });
export type SavedPlanView = z.infer<typeof savedPlanSchema>;

/** A saved plan with its content, and what has changed since it was saved. */
export const savedPlanDetailSchema = savedPlanSchema
  .extend({
    plan: rolloutPlanSchema.describe('The plan as it was when it was saved.'),
    differences: z
      .array(fieldErrorSchema)
      .describe('What has changed since it was saved. Any difference prevents a start.'),
  })
  .meta({ id: 'SavedPlanDetail' });
export type SavedPlanDetail = z.infer<typeof savedPlanDetailSchema>;

export const savedPlanPageSchema = pageSchema(savedPlanSchema);

export const savedPlanListQuerySchema = pageQuerySchema.extend({
  chain_profile_id: z.string().max(100).optional().describe('Return only plans of this chain.'),
  state: z.enum(SAVED_PLAN_STATES).optional().describe('Return only plans in this state.'),
});
export type SavedPlanListQuery = z.infer<typeof savedPlanListQuerySchema>;
