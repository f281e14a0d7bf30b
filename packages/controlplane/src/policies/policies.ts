import { isDeepStrictEqual } from 'node:util';
import type { PolicyKind, PutPolicyInput } from '@hoodcloud/contracts/http/policies';
import { ACTIVE_ROLLOUT_STATUSES } from '@hoodcloud/domain/state/rollout-status';
import { type Selectable, sql } from 'kysely';
import { type Db, json } from '../db/database.ts';
import type { PoliciesTable } from '../db/generated/tables.ts';
import { appendEvent } from '../events/append-event.ts';
import { wakeRollout } from '../temporal/temporal-outbox.ts';

export interface PolicyRef {
  readonly kind: PolicyKind;
  readonly name: string;
}

type PolicyRow = Selectable<PoliciesTable>;

/** Locks a policy by name, so that its creation is serialized too, and returns its row; null when there is none. */
export async function lockPolicy(tx: Db, { kind, name }: PolicyRef): Promise<PolicyRow | null> {
  await sql`select pg_advisory_xact_lock(hashtextextended(${`policy ${kind}/${name}`}, 0))`.execute(tx);
  const row = await tx
    .selectFrom('policies')
    .selectAll()
    .where('kind', '=', kind)
    .where('name', '=', name)
    .forNoKeyUpdate()
    .executeTakeFirst();
  return row ?? null;
}

/** Whether a put would change nothing. */
export function isAsSaid(row: PolicyRow, said: PutPolicyInput): boolean {
  return (
    isDeepStrictEqual(row.spec, JSON.parse(JSON.stringify(said.spec))) && row.managed_by === (said.managed_by ?? null)
  );
}

/** Creates or replaces a policy, appends the event and wakes every active rollout to re-evaluate. */
export async function writePolicy(
  tx: Db,
  { kind, name }: PolicyRef,
  before: PolicyRow | null,
  { spec, managed_by = null, reason, actor }: PutPolicyInput & { readonly actor: string },
): Promise<void> {
  const values = { spec: json(spec), managed_by, updated_by: actor, updated_at: new Date() };
  const { id } = before
    ? await tx
        .updateTable('policies')
        .set({ ...values, revision: before.revision + 1 })
        .where('id', '=', before.id)
        .returning('id')
        .executeTakeFirstOrThrow()
    : await tx
        .insertInto('policies')
        .values({ kind, name, ...values, created_by: actor })
        .returning('id')
        .executeTakeFirstOrThrow();
  await appendEvent(tx, {
    kind: before ? 'policy_changed' : 'policy_created',
    subjectType: 'policy',
    subjectId: id,
    actor,
    data: {
      kind,
      name,
      before: specOf(before),
      after: spec as Record<string, unknown>,
      managed_by,
      reason: reason ?? null,
    },
  });
  await wakeActiveRollouts(tx);
}

/** Deletes a policy, appends the event and wakes every active rollout to re-evaluate. */
export async function removePolicy(tx: Db, row: PolicyRow, actor: string): Promise<void> {
  await tx.deleteFrom('policies').where('id', '=', row.id).execute();
  const data = { kind: row.kind, name: row.name, before: specOf(row), after: null, managed_by: row.managed_by };
  await appendEvent(tx, { kind: 'policy_deleted', subjectType: 'policy', subjectId: row.id, actor, data });
  await wakeActiveRollouts(tx);
}

function specOf(row: PolicyRow | null): Record<string, unknown> | null {
  return row === null ? null : (row.spec as Record<string, unknown>);
}

/** Wakes every active rollout to re-evaluate what it is waiting for. */
async function wakeActiveRollouts(db: Db): Promise<void> {
  const rollouts = await db
    .selectFrom('rollouts')
    .select('id')
    .where('status', 'in', ACTIVE_ROLLOUT_STATUSES)
    .execute();
  for (const { id } of rollouts) await wakeRollout(db, id);
}
