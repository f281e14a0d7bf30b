import { type NamedPolicy, POLICY_SPECS, type PolicyKind, type PolicySpec } from '@hoodcloud/contracts/http/policies';
import { storedMaintenanceWindowSchema } from '@hoodcloud/contracts/policies/policy-specs';
import type { Db } from '../db/database.ts';

/** All policies of a kind, sorted by name. */
export async function loadPolicies<Kind extends PolicyKind>(db: Db, kind: Kind): Promise<NamedPolicy<Kind>[]> {
  const rows = await db
    .selectFrom('policies')
    .select(['name', 'spec'])
    .where('kind', '=', kind)
    .orderBy('name')
    .execute();
  const schema = kind === 'maintenance_window' ? storedMaintenanceWindowSchema : POLICY_SPECS[kind];
  return rows.map(({ name, spec }) => ({ name, spec: schema.parse(spec) as PolicySpec<Kind> }));
}
