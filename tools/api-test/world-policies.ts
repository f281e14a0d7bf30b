import { POLICY_SPECS, type PolicyKind } from '@hoodcloud/contracts/http/policies';
import type { Database } from '@hoodcloud/controlplane/db/database';
import { json } from '@hoodcloud/controlplane/db/database';
import type { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';

/** Prefix of the chains on which `overrideRule` is tested. The freeze in its example covers them. */
const OVERRIDDEN = 'overriderule';
const COPIES = [0, 1, 2];

/** One policy of each kind that blocks nothing, to be read, changed and deleted. */
const HARMLESS: Readonly<Record<PolicyKind, object>> = {
  disruption_budget: { max_unavailable: 100 },
  maintenance_window: {
    scope: { chains: ['nobodys'] },
    time_zone: 'Europe/Berlin',
    weekly: [{ days: ['mon'], from: '22:00', to: '04:00' }],
  },
  freeze: {
    scope: { chains: ['nobodys'] },
    from: '2020-01-01T00:00:00Z',
    to: '2020-01-02T00:00:00Z',
    reason: 'long over',
  },
  automatic_upgrade: { scope: { chains: ['nobodys'] }, forks: {} },
};
const PAYOUT = {
  scope: { chains: COPIES.map((copy) => `${OVERRIDDEN}-${copy}`) },
  from: '2020-01-01T00:00:00Z',
  to: '2100-01-01T00:00:00Z',
  reason: 'payout week',
};

const camel = (kind: PolicyKind) => kind.replaceAll(/(?:^|_)(\w)/g, (_, letter: string) => letter.toUpperCase());

/** Policies for each kind's operations, and a freeze to override. */
export async function addPolicies(
  { database: { db } }: ApiFixture,
  add: (operation: string, parameters: Readonly<Record<string, string>>) => void,
): Promise<void> {
  for (const kind of Object.keys(HARMLESS) as PolicyKind[]) {
    for (const copy of COPIES) {
      for (const verb of ['get', 'delete']) add(`${verb}${camel(kind)}`, { name: `policy-${copy}` });
      add(`put${camel(kind)}`, { name: `new-${copy}` });
    }
  }
  await restorePolicies(db);
}

/** Deletes what requests created, and recreates what they deleted. */
export async function restorePolicies(db: Database): Promise<void> {
  await db.deleteFrom('policies').where('name', 'like', 'new-%').execute();
  const standing = (Object.keys(HARMLESS) as PolicyKind[]).flatMap((kind) =>
    COPIES.map((copy) => ({ kind, name: `policy-${copy}`, spec: json(POLICY_SPECS[kind].parse(HARMLESS[kind])) })),
  );
  const freeze = { kind: 'freeze', name: 'payout', spec: json(POLICY_SPECS.freeze.parse(PAYOUT)) } as const;
  await db
    .insertInto('policies')
    .values([...standing, freeze].map((row) => ({ ...row, created_by: 'system:test', updated_by: 'system:test' })))
    .onConflict((conflict) => conflict.columns(['kind', 'name']).doNothing())
    .execute();
}
