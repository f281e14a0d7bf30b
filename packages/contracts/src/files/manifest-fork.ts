import type { Fork } from '@hoodcloud/domain/fork/fork';
import { z } from 'zod';
import { haltConfigSchema } from './config-edit.ts';

const NOT_A_HEIGHT = 'must be the announced block height, a whole number such as 19939000';
const heightSchema = z.int({ error: NOT_A_HEIGHT }).min(1, NOT_A_HEIGHT);

const forkFields = z.strictObject({
  plan: z
    .string({ error: 'must be the name of the plan as text; put a name such as 2.0 in quotes' })
    .max(200)
    .regex(/^\S(.*\S)?$/, 'must be the name of the plan, on one line and without spaces at its ends')
    .refine((name) => !/\p{Cc}/u.test(name), 'must not contain control characters')
    .optional()
    .describe('The name of the governance plan, exactly as in the proposal. Requires `height`.'),
  height: heightSchema.optional().describe('The block height of the plan, as announced. Requires `plan`.'),
  halt_height: heightSchema
    .optional()
    .describe("The announced halt height that operators set in the node's config. Replaces `plan` and `height`."),
  halt_config: haltConfigSchema.optional(),
});

/** The `fork` of a manifest: `plan` with `height`, or `halt_height` alone. */
export const manifestForkSchema = forkFields
  .superRefine(({ plan, height, halt_height, halt_config }, context) => {
    const refuse = (field: string, message: string) => context.addIssue({ code: 'custom', path: [field], message });
    if (halt_height !== undefined) {
      if (plan !== undefined)
        refuse('plan', 'cannot be combined with halt_height: give plan and height, or halt_height alone');
      else if (height !== undefined)
        refuse('height', 'cannot be combined with halt_height, which is the height already');
      return;
    }
    if (halt_config !== undefined) refuse('halt_config', 'is only for a fork by halt_height');
    if (plan === undefined) refuse('plan', 'is missing: give plan and height, or halt_height alone');
    else if (height === undefined) refuse('height', "is missing: give the plan's height as announced");
  })
  // The same rule for the JSON Schema, which has no refinements.
  .meta({
    oneOf: [
      { required: ['plan', 'height'], not: { required: ['halt_height'] } },
      { required: ['halt_height'], not: { anyOf: [{ required: ['plan'] }, { required: ['height'] }] } },
    ],
  });

/** The fork that a valid `fork` field describes. */
export function forkOf({ plan, height, halt_height }: z.infer<typeof forkFields>): Fork {
  const announced = height ?? halt_height;
  if (announced === undefined) throw new Error('a fork without a height passed its schema');
  return { height: announced, plan: plan ?? null };
}

/** The `fork` field that describes a fork. */
export function forkField({ plan, height }: Fork): z.infer<typeof forkFields> {
  return plan === null ? { halt_height: height } : { plan, height };
}
