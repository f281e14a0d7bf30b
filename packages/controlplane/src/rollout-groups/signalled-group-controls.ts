import { groupControlVerdict, skippableComponent } from '@hoodcloud/domain/group/group-control-verdict';
import type { Db } from '../db/database.ts';
import type { SignalledGroupControl } from '../workflows/activity-types.ts';
import type { GroupRow } from './group-row.ts';
import { loadGroupSnapshot } from './load-group-snapshot.ts';
import { applyAtOnce, storeGroupControl } from './request-group-control.ts';

const ACTOR = 'signal:temporal';

/**
 * Stores control signals that were sent directly to the group's workflow, so that they apply like any other control.
 * The id is assigned when the signal arrives, so a retried activity stores no duplicates. A signal that is not allowed
 * now is dropped, since there is no caller to return 409 to.
 * @returns the updated group
 */
export async function storeSignalledGroupControls(
  db: Db,
  group: GroupRow,
  controls: readonly SignalledGroupControl[],
  now: number,
): Promise<GroupRow> {
  let row = group;
  for (const { id, kind } of controls) {
    const snapshot = await loadGroupSnapshot(db, row, now);
    if (!groupControlVerdict(kind, snapshot).legal) continue;
    const control = {
      id,
      groupId: group.id,
      kind,
      componentIndex: kind === 'skip' ? skippableComponent(snapshot) : null,
      actor: ACTOR,
      reason: 'sent directly to the Temporal workflow',
    };
    if (await storeGroupControl(db, control)) row = await applyAtOnce(db, control, row);
  }
  return row;
}
