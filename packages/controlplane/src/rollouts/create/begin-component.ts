import { reason } from '@hoodcloud/domain/reasons/reasons';
import type { Db } from '../../db/database.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
import { transitionRollout } from '../store/rollout-transition.ts';
import { type AcceptedDraft, insertRollout, type NewRollout } from './insert-rollout.ts';

/** By this time the group's workflow has started the component's, unless the activity result was lost. */
const START_EXPIRES_MS = 15_000;

/**
 * Inserts the rollout of a group's component and marks it running. The group normally starts its workflow; a delayed
 * wake-up starts it if the group's worker dies first.
 */
export async function beginComponent(tx: Db, draft: AcceptedDraft, rollout: NewRollout): Promise<void> {
  await insertRollout(tx, draft, rollout);
  await transitionRollout(tx, {
    rolloutId: rollout.id,
    from: 'pending',
    to: 'running',
    reason: reason('started_by_group'),
    actor: 'system:group',
  });
  await wakeRollout(tx, rollout.id, 'wake', START_EXPIRES_MS);
}
