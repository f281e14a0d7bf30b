import { needsPerson } from '@hoodcloud/domain/fork/incomplete-cancel';
import { isRecovering } from '@hoodcloud/domain/node/silence';
import { messageOf } from '@hoodcloud/domain/reasons/reasons';
import type { Database } from '../db/database.ts';
import type { Reconciler } from '../feature/feature.ts';
import { type Finding, LastingIncidents } from '../incidents/lasting-incidents.ts';
import { silenceCountsFrom } from '../nodes/liveness.ts';
import { type CanceledRow, leftoverReason, loadCanceledNodes } from '../rollouts/snapshot/load-canceled-nodes.ts';

const category = 'cancel_incomplete';
/** With the time until an agent counts as offline, this covers a restart of the agent. */
const LASTS_MS = 15_000;

/** Keeps an incident open while a canceled fork can still swap or halt a node, whatever the calendar says of that fork. */
export function incompleteCancels(db: Database): Reconciler {
  const incidents = new LastingIncidents({
    actor: 'system:staging',
    categories: [category],
    whenOver: 'The problem is no longer reported.',
  });
  return {
    name: 'incomplete-cancels',
    intervalMs: 5_000,
    run: async (now) => {
      const left = await loadCanceledNodes(db, now);
      const recovering = left.length > 0 && isRecovering(await silenceCountsFrom(db, now), now.getTime());
      const stuck = left.filter((row) => needsPerson(row, recovering));
      const findings = [...Map.groupBy(stuck, keyOf).values()].flatMap(findingOf);
      return incidents.update(db, findings, now, {
        staysOpen: ({ dedupe_key }) => left.some((row) => keyOf(row) === dedupe_key),
        // A node's version follows its swap by a heartbeat, and a rollback may still be undone.
        flickers: (gone) => hasSwapped(gone) || !findings.some(({ rolloutId }) => rolloutId === gone.rolloutId),
      });
    },
  };
}

const SWAPPED = ':swapped';

/** A swap pages again, because the earlier incident may have been acknowledged. */
function keyOf({ rolloutId, stageState }: CanceledRow): string {
  return `${category}:${rolloutId}${stageState === 'activated' ? SWAPPED : ''}`;
}

function hasSwapped({ dedupeKey }: Finding): boolean {
  return dedupeKey.endsWith(SWAPPED);
}

function findingOf(rows: readonly CanceledRow[]): Finding[] {
  const [first, why] = [rows[0], leftoverReason(rows)];
  if (first === undefined || why === null) return [];
  const { rolloutId, chain } = first;
  const nodeIds = rows.map(({ nodeId }) => nodeId);
  return [
    {
      category,
      severity: 'critical',
      chain,
      rolloutId,
      dedupeKey: keyOf(first),
      summary: `${chain}: ${messageOf(why)} See hoodctl rollout nodes ${rolloutId.slice(0, 8)}.`,
      reason: why,
      lastsMs: first.stageState === 'activated' ? 0 : LASTS_MS,
      details: { node_ids: nodeIds },
      isAccepted: ({ details }) => nodeIds.every((id) => (details.node_ids as string[]).includes(id)),
    },
  ];
}
