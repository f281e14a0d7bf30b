import { z } from 'zod';

/** A name such as `1.10` must stay text. */
const plan = z.looseObject({ name: z.string().optional() });
const holder = z.looseObject({ plan: plan.nullish() });
const message = holder.extend({ content: holder.nullish() });
const proposal = message.extend({ messages: z.array(message.extend({ value: message.nullish() })).nullish() });

/** A plan or a proposal in the YAML of the Cosmos SDK's CLI. It only gives the types; `findUpgradePlan` does the reading. */
export const upgradePlanFileSchema = proposal.extend({ ...plan.shape, proposal: proposal.nullish() });
