import { type PolicyView, policySchema } from '@hoodcloud/contracts/http/policies';
import { budgetGroupOf } from '@hoodcloud/domain/policy/disruption-budget-facts';
import { covers, type PolicyScope, type ScopedNode } from '@hoodcloud/domain/policy/policy-scope';
import type { Selectable } from 'kysely';
import type { Db } from '../db/database.ts';
import type { PoliciesTable } from '../db/generated/tables.ts';
import { shownColumns } from '../http/views.ts';
import { SIGNS } from '../nodes/down-validators.ts';

/** API views of policies, each with the number of nodes it covers. The fleet is read once for all of them. */
export async function policyViews(db: Db, rows: readonly Selectable<PoliciesTable>[]): Promise<PolicyView[]> {
  const fleet = rows.length === 0 ? [] : await scopedFleet(db);
  return rows.map((row) => {
    const spec = row.spec as PolicyView['spec'] & { readonly scope?: PolicyScope };
    const scope = spec.scope ?? {};
    const covered = fleet.filter((node) =>
      row.kind === 'disruption_budget' ? budgetGroupOf({ scope, per: null }, node) !== null : covers(scope, node),
    ).length;
    return { ...shownColumns(policySchema, row), spec, covered_nodes: covered };
  });
}

async function scopedFleet(db: Db): Promise<ScopedNode[]> {
  const rows = await db
    .selectFrom('nodes as n')
    .select(['chain_profile_id as chainProfileId', 'node_type as nodeType', 'labels', SIGNS.as('signs')])
    .where('state', 'not in', ['terminated', 'failed'])
    .execute();
  return rows as ScopedNode[];
}
