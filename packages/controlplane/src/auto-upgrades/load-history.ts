import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import type { EarlierRollout, ForkSign, Precedent } from '@hoodcloud/domain/automatic/automatic-facts';
import { forkWarningIn } from '@hoodcloud/domain/automatic/fork-signs';
import { isSameHeight } from '@hoodcloud/domain/fork/fork-position';
import { nodeTypesOf } from '@hoodcloud/domain/node/node-types';
import { isSameVersion, type VersionScheme } from '@hoodcloud/domain/release/find/version-scheme';
import { castsDoubtOnRelease } from '@hoodcloud/domain/rollout/decide/rollout-conditions';
import type { UpgradeAnnouncement } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { sql } from 'kysely';
import { policyAuthorOf } from '../auth/same-person.ts';
import type { Db } from '../db/database.ts';
import { outcomeFacts, selectOutcomes } from '../rollouts/read/outcome-facts.ts';
import { HANDOVER_ACTOR } from '../staging/end-handovers.ts';
import { AUTOMATIC_ACTOR } from './automatic-policies.ts';

/** Whether a rollout was canceled because its upgrade was withdrawn or its release replaced, and not by a person. */
export async function wasWithdrawn(db: Db, rolloutId: string): Promise<boolean> {
  const first = await db
    .selectFrom('rollout_controls')
    .select('actor')
    .where('rollout_id', '=', rolloutId)
    .where('kind', '=', 'cancel')
    .orderBy('seq')
    .executeTakeFirst();
  return first?.actor === AUTOMATIC_ACTOR || first?.actor === HANDOVER_ACTOR;
}

/** The rollouts that count as this upgrade's, oldest first. One for the same plan at another height does not. */
export async function loadEarlierRollouts(db: Db, upgrade: UpcomingUpgradeView): Promise<EarlierRollout[]> {
  if (upgrade.rollouts.length === 0) return [];
  const ids = upgrade.rollouts.map(({ id }) => id);
  const rows = await selectOutcomes(db).where('id', 'in', ids).orderBy('created_at').execute();
  const rollouts: EarlierRollout[] = [];
  for (const row of rows) {
    const { id, status, created_by, start_at_height } = row;
    if (upgrade.height !== null && !isSameHeight(upgrade.height, start_at_height ?? -1)) continue;
    if (await wasWithdrawn(db, id)) continue;
    const [castsDoubt, automatic] = [castsDoubtOnRelease(outcomeFacts(row)), policyAuthorOf(created_by) !== null];
    rollouts.push({ id, nodeTypes: nodeTypesOf(row), status, castsDoubt, automatic });
  }
  return rollouts;
}

/** The versions of a component that have had a height on any chain, or whose notes warn of a fork. */
export async function loadForkSigns(
  db: Db,
  { chain_profile_id: chain, binary_name: component }: UpcomingUpgradeView,
  announcements: readonly UpgradeAnnouncement[],
): Promise<ForkSign[]> {
  const { rows } = await sql<{ chain: string; version: string }>`
    select chain_profile_id as chain, coalesce(details->>'version', details->>'name') as version
      from upcoming_upgrades
     where details->>'binary_name' = ${component} and details->>'height' is not null
     order by 1, 2`.execute(db);
  const announced = announcements.flatMap(({ binary, version, plan, height, title, notes }) => {
    const name = version ?? plan;
    if (!name || (binary ?? component) !== component) return [];
    if (height) return [{ version: name, why: `${name} has a height on ${chain}` }];
    const words = forkWarningIn(`${title ?? ''} ${notes ?? ''}`);
    return words === null ? [] : [{ version: name, why: `the notes of ${name} say "${words}"` }];
  });
  return [
    ...rows.map((row) => ({ version: row.version, why: `${row.version} has a height on ${row.chain}` })),
    ...announced,
  ];
}

/**
 * A soak outlasts the watch after the health check, and later incidents name no rollout. A critical one counts even
 * when it is resolved: unjailing a validator does not clear the release.
 */
const HAS_LATER_TROUBLE = sql<boolean>`(
  exists (select from incidents i where i.rollout_id = rollouts.id and i.status <> 'resolved')
  or exists (select from rollout_nodes rn join nodes n on n.id = rn.node_id
               left join incidents i on i.node_id = n.id and i.severity = 'critical' and i.created_at >= rn.ended_at
              where rn.rollout_id = rollouts.id and rn.status = 'succeeded'
                and (i.id is not null or not rn.left_stopped and n.state in ('degraded', 'down'))))`;

/** By chain: how the upgrade's version did there, going by the last rollout that reached each type of node. */
export async function loadPrecedents(
  db: Db,
  { binary_name: component, version }: UpcomingUpgradeView,
  chains: readonly string[],
  scheme: VersionScheme | undefined,
): Promise<Map<string, Precedent>> {
  if (chains.length === 0) return new Map();
  const latest = sql<string>`(
    select distinct on (r.chain_profile_id, r.target_version, r.node_type, r.node_types) r.id
      from rollouts r
     where r.chain_profile_id = any(${[...chains]}::text[]) and r.binary_name = ${component}
       and (r.ended_at is null or r.direction = 'rollback' or r.failed_nodes > 0
            or r.succeeded_nodes > (select count(*) from rollout_nodes where rollout_id = r.id and left_stopped))
     order by r.chain_profile_id, r.target_version, r.node_type, r.node_types, r.created_at desc)`;
  const rows = await selectOutcomes(db).select(HAS_LATER_TROUBLE.as('troubled')).where('id', 'in', latest).execute();
  return new Map(
    chains.map((chain) => {
      const own = rows.filter(
        (row) => row.chain_profile_id === chain && isSameVersion(row.target_version, version, scheme),
      );
      const ends = own.flatMap(({ ended_at }) => ended_at?.getTime() ?? []);
      const completedAt = ends.length > 0 && ends.length === own.length ? Math.max(...ends) : null;
      const troubled = own.some((row) => row.troubled || castsDoubtOnRelease(outcomeFacts(row)));
      return [chain, { completedAt, troubled }];
    }),
  );
}
