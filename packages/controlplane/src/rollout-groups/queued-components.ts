import { randomUUID } from 'node:crypto';
import { GROUP_ACTOR } from '@hoodcloud/domain/group/group-decision';
import { type GroupSnapshot, isEndedGroup } from '@hoodcloud/domain/group/group-snapshot';
import { effectiveControls } from '@hoodcloud/domain/state/rollout-control';
import { effectiveGroupControls } from '@hoodcloud/domain/state/rollout-group-control';
import type { Db } from '../db/database.ts';
import { requestForGroup } from '../rollouts/control/request-control.ts';
import { queueComponent } from '../rollouts/create/begin-component.ts';
import { insertRollout } from '../rollouts/create/insert-rollout.ts';
import { loadControls } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { isFollower } from '../rollouts/store/rollout-row.ts';
import type { TargetSources } from '../rollouts/targets/evaluate-targets.ts';
import { resolveTargetsIn } from '../rollouts/targets/resolve-targets.ts';
import { wakeRollout } from '../temporal/temporal-outbox.ts';
import { type GroupRow, storedComponents } from './group-row.ts';
import { componentRollouts } from './load-group-snapshot.ts';

/** Creates a pending rollout for each component that has none, ahead of its turn. The staging loop does the rest. */
export async function queueComponents(tx: Db, sources: TargetSources, group: GroupRow): Promise<void> {
  const rollouts = await componentRollouts(tx, group.id);
  if (group.host_by_host && rollouts.size === 0) return queueTogether(tx, sources, group);
  for (const { component_index: componentIndex, draft } of storedComponents(group.component_order)) {
    if (rollouts.has(componentIndex)) continue;
    const rollout = { id: randomUUID(), actor: group.created_by, group: { id: group.id, componentIndex } };
    await queueComponent(tx, sources, draft, rollout);
  }
}

/** The leader selects the hosts for all components, so every rollout must exist first. */
async function queueTogether(tx: Db, sources: TargetSources, group: GroupRow): Promise<void> {
  const leaderId = randomUUID();
  for (const { component_index: componentIndex, draft } of storedComponents(group.component_order)) {
    const id = componentIndex === 0 ? leaderId : randomUUID();
    await insertRollout(tx, draft, { id, actor: group.created_by, group: { id: group.id, componentIndex, leaderId } });
  }
  await resolveTargetsIn(tx, sources, leaderId);
  await wakeRollout(tx, leaderId);
}

/** Cancels the queued components whose turn will not come, which removes their downloads from the hosts. Idempotent. */
export async function cancelUnneededComponents(
  tx: Db,
  sources: Pick<TargetSources, 'chains'>,
  group: GroupRow,
  { controls }: GroupSnapshot,
): Promise<void> {
  const isOver = isEndedGroup(group.status) || group.direction === 'rollback';
  const { skips, cancel } = effectiveGroupControls(controls);
  for (const [index, rollout] of await componentRollouts(tx, group.id)) {
    const { id: rolloutId, status } = rollout;
    const skip = skips.get(index);
    if (status !== 'pending' || isFollower(rollout) || !(isOver || skip)) continue;
    if (effectiveControls(await loadControls(tx, rolloutId)).cancel !== null) continue;
    const actor = (skip ?? cancel)?.actor ?? GROUP_ACTOR;
    const reason = skip ? 'the component was skipped' : 'its group stopped before its turn';
    await requestForGroup(tx, sources, { rolloutId, kind: 'cancel', actor, reason });
  }
}
