import type { GroupDecision } from '@hoodcloud/domain/group/group-decision';
import type { Reason } from '@hoodcloud/domain/reasons/reasons';
import type { RolloutDecision } from '@hoodcloud/domain/rollout/snapshot/rollout-decision';
import type { Db } from '../../db/database.ts';

const UUIDS = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g;
/** Parameters in which the domain lists nodes. */
const NAMING_PARAMS = ['node', 'detail'] as const;

/** Replaces node ids with names in reasons, which operators read. The domain knows only ids. */
export async function nameNodesIn(db: Db, reasons: readonly Reason[]): Promise<Reason[]> {
  const ids = reasons.flatMap(({ params }) =>
    NAMING_PARAMS.flatMap((key) => String(params[key] ?? '').match(UUIDS) ?? []),
  );
  if (ids.length === 0) return [...reasons];
  const rows = await db.selectFrom('nodes').select(['id', 'name']).where('id', 'in', ids).execute();
  const names = new Map(rows.map(({ id, name }) => [id, name]));
  return reasons.map((reason) => {
    const params = { ...reason.params };
    for (const key of NAMING_PARAMS) {
      const text = params[key];
      if (typeof text === 'string') params[key] = text.replace(UUIDS, (id) => names.get(id) ?? id);
    }
    return { ...reason, params };
  });
}

/** Applies `nameNodesIn` to every reason of a decision. */
export async function nameNodesOf<Decision extends RolloutDecision | GroupDecision>(
  db: Db,
  decision: Decision,
): Promise<Decision> {
  const [first] = 'reason' in decision ? await nameNodesIn(db, [decision.reason]) : [];
  const reasons = 'reasons' in decision ? await nameNodesIn(db, decision.reasons) : null;
  return { ...decision, ...(first && { reason: first }), ...(reasons && { reasons }) };
}
