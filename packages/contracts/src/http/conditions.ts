import { CONDITION_STATUSES } from '@hoodcloud/domain/conditions/condition';
import { z } from 'zod';
import { reasonSchema, timestampSchema } from '../common/fields.ts';

export const conditionSchema = z
  .object({
    type: z.string().describe('The question that it answers, such as `Synced`. Later releases may add types.'),
    status: z.enum(CONDITION_STATUSES).describe('The answer. `unknown` means that there is no recent evidence.'),
    reason: reasonSchema.nullable().describe('Why it has this status; null if there is nothing to explain.'),
    since: timestampSchema.nullable().describe('When it got this status; null if that is not recorded.'),
  })
  .meta({ id: 'Condition' });
export type ConditionView = z.infer<typeof conditionSchema>;
