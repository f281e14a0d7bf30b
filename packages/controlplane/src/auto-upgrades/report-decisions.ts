import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { messageOf, type Reason, severityOf } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Database, Db } from '../db/database.ts';
import { resolveIncidentOf } from '../incidents/incident-service.ts';
import { openIncident } from '../incidents/open-incident.ts';
import { noteAutomatic } from '../upcoming/store/entries.ts';
import { AUTOMATIC_ACTOR } from './automatic-policies.ts';

const incidentKey = (upcomingId: string): string => `automatic_upgrade:${upcomingId}`;

/** Shows a reason on its upgrade. One that needs a person opens an incident once, and the next reason resolves it. */
export async function reportDecision(
  db: Database,
  upgrade: UpcomingUpgradeView,
  note: { readonly policy: string; readonly reason: Reason },
): Promise<void> {
  const { id, chain_profile_id: chain, binary_name, name, automatic: before } = upgrade;
  const { policy, reason } = note;
  const sentence = messageOf(reason);
  if (before?.policy === policy && before.reason.sentence === sentence) return;
  await db.transaction().execute(async (tx) => {
    await noteAutomatic(tx, id, note);
    if (before?.reason.code === reason.code) return;
    await resolve(tx, id);
    const severity = severityOf(reason);
    if (severity === 'info') return;
    await openIncident(tx, {
      category: 'automatic_upgrade',
      severity,
      nodeId: null,
      rolloutId: null,
      chain,
      dedupeKey: incidentKey(id),
      summary: `The policy ${policy} cannot start ${binary_name} ${name} on ${chain}. ${sentence}`,
      reason,
      actor: AUTOMATIC_ACTOR,
      details: { upcoming_id: id, policy },
    });
  });
}

/**
 * Removes the reasons and incidents of upgrades that are closed or no longer covered. A finished one keeps saying that
 * a policy started it.
 * @param decided the IDs of the upgrades that still have a reason
 * @param skipped chains that could not be evaluated, which stay as they are
 */
export async function clearOldDecisions(
  db: Database,
  decided: readonly string[],
  skipped: readonly string[],
): Promise<void> {
  const { rows } = await sql<{ id: string }>`
    select id from (
      select id::text, chain_profile_id from upcoming_upgrades
       where automatic is not null and not (state = 'done' and automatic->'reason'->>'code' = 'automatic_started')
      union
      select details->>'upcoming_id', chain_profile_id from incidents
       where category = 'automatic_upgrade' and status <> 'resolved' and rollout_id is null
    ) noted
     where id <> all(${[...decided]}::text[]) and chain_profile_id <> all(${[...skipped]}::text[])`.execute(db);
  for (const { id } of rows) {
    await db.transaction().execute(async (tx) => {
      await noteAutomatic(tx, id, null);
      await resolve(tx, id);
    });
  }
}

function resolve(tx: Db, upcomingId: string): Promise<void> {
  return resolveIncidentOf(tx, incidentKey(upcomingId), { actor: AUTOMATIC_ACTOR, reason: 'it no longer applies' });
}
