import { CHECKPOINT_METHODS } from '@hoodcloud/domain/plan/checkpoint-policy';
import { z } from 'zod';

/** A node's chain data as it was when an upgrade stopped the node. */
export const checkpointSchema = z
  .object({
    attempt_id: z.string().describe('The attempt that took it. Rolling that attempt back restores it.'),
    method: z.enum(CHECKPOINT_METHODS).describe('How the data was saved. No method protects against a disk failure.'),
    taken_at: z.iso.datetime().describe("When the node was stopped, by the host's clock."),
    expires_at: z.iso.datetime().describe('When the host deletes it. It does so earlier if its disk is nearly full.'),
    size_bytes: z.number().describe('The size of the data, most of which may be shared with the live files.'),
  })
  .meta({ id: 'Checkpoint' });
export type CheckpointView = z.infer<typeof checkpointSchema>;
