import { type AutomaticUpgrade, automaticUpgradeSchema } from '@hoodcloud/contracts/http/automatic-upgrade-policy';
import { policyActor } from '../auth/same-person.ts';
import type { Db } from '../db/database.ts';

/** The actor that stops rollouts and raises incidents, which it also does where no policy applies. */
export const AUTOMATIC_ACTOR = 'system:automatic-upgrades';

export interface ActingPolicy {
  readonly name: string;
  readonly spec: AutomaticUpgrade;
  /** Who creates its rollouts. */
  readonly actor: string;
}

/** The policies for automatic upgrades, sorted by name. */
export async function loadActingPolicies(db: Db): Promise<ActingPolicy[]> {
  const rows = await db
    .selectFrom('policies')
    .select(['name', 'spec', 'updated_by'])
    .where('kind', '=', 'automatic_upgrade')
    .orderBy('name')
    .execute();
  return rows.map(({ name, spec, updated_by }) => ({
    name,
    spec: automaticUpgradeSchema.parse(spec),
    actor: policyActor(name, updated_by),
  }));
}
