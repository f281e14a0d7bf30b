import { z } from 'zod';

/** An upgrade that the old binary cannot pass. */
export const forkSchema = z
  .object({
    height: z.number().int().describe('The block height of the fork, as announced.'),
    plan: z.string().nullable().describe('The name of the governance plan; null for a halt height.'),
  })
  .meta({ id: 'Fork' });
