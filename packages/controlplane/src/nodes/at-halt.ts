import { UNREPORTED_BLOCKS } from '@hoodcloud/domain/fork/fork-position';
import { sql } from 'kysely';

/** The component `c` of the node `n` has reached its halt height, where it ends by itself. */
export const IS_AT_HALT_HEIGHT = sql<boolean>`coalesce(abs(c.halt_height - n.height) <= 1, false)`;

/**
 * The component `c` names a halt beyond the last known height of its node `n`. A plan file may have been written ahead,
 * so the node must be close to it, or its chain's height `h` must be there or have had the time at twice its usual speed.
 */
export const HAS_HALTED_UNSEEN = sql`c.halt_height > n.height + 1 and (
  c.halt_height <= greatest(n.height + ${UNREPORTED_BLOCKS}, h.best_height + 1)
  or (c.halt_height - n.height) * coalesce(h.block_interval_ms, 2000) / 2 <= extract(epoch from now() - n.height_grew_at) * 1000)`;

export const HAS_HALTED = sql<boolean>`((${IS_AT_HALT_HEIGHT} or ${HAS_HALTED_UNSEEN}) is true)`;
