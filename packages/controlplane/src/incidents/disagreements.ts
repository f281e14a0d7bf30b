import { messageOf, reason } from '@hoodcloud/domain/reasons/reasons';
import type { Db } from '../db/database.ts';
import { resolveIncidentOf } from './incident-service.ts';
import { openIncident } from './open-incident.ts';

const ACTOR = 'system:witnesses';
const category = 'node_disagrees';

/** A node whose word the other nodes of its chain do not confirm. */
export interface Disagreement {
  readonly nodeId: string;
  readonly node: string;
  /** What it reports, such as `height 330`. */
  readonly claim: string;
}

/**
 * Keeps one incident open for each of these nodes, and resolves the others about the same subject.
 * @param subject what they disagree about, such as `height` or `plan:CHAIN`
 * @returns how many incidents were opened or resolved
 */
export async function reportDisagreements(tx: Db, subject: string, current: readonly Disagreement[]): Promise<number> {
  const keyOf = (nodeId: string | null): string => `${category}:${subject}:${nodeId}`;
  const rows = await tx
    .selectFrom('incidents')
    .select(['dedupe_key', 'node_id'])
    .where('category', '=', category)
    .where('status', '<>', 'resolved')
    .execute();
  const open = rows.filter(({ dedupe_key, node_id }) => dedupe_key === keyOf(node_id)).map(({ node_id }) => node_id);
  const due = current.filter(({ nodeId }) => !open.includes(nodeId));
  const over = open.filter((id) => !current.some(({ nodeId }) => nodeId === id));
  for (const { nodeId, node, claim } of due) {
    const why = reason(category, { node, claim });
    const summary = `${messageOf(why)} Compare it with a block explorer: either this node is wrong, or the others are stuck.`;
    const incident = { category, severity: 'warning', nodeId, rolloutId: null, actor: ACTOR } as const;
    await openIncident(tx, { ...incident, dedupeKey: keyOf(nodeId), summary, reason: why });
  }
  for (const id of over) await resolveIncidentOf(tx, keyOf(id), { actor: ACTOR, reason: 'It no longer disagrees.' });
  return due.length + over.length;
}
