import { type ApprovalView, approvalListSchema } from '@hoodcloud/contracts/http/approvals';
import { includesScope } from '@hoodcloud/contracts/http/scopes';
import type { FastifyInstance } from 'fastify';
import { sql } from 'kysely';
import { isSamePerson } from '../auth/same-person.ts';
import type { Database, Db } from '../db/database.ts';
import { type Identity, identityOf } from '../http/actor.ts';
import { route } from '../http/route.ts';
import { storedReason, storedReasons, timestamp } from '../http/views.ts';
import { controlEtag } from '../rollouts/read/control-etag.ts';

interface WaitingRow {
  readonly subject_type: ApprovalView['subject_type'];
  readonly id: string;
  readonly chain_profile_id: string;
  readonly brings: string;
  readonly status: 'pending' | 'running' | 'paused';
  readonly status_reason: string | null;
  readonly status_reason_params: unknown;
  readonly waiting: unknown;
  readonly since: Date;
  readonly created_by: string;
  readonly two_person_approval: boolean;
}

const NEEDS = { running: 'approve', paused: 'decide', pending: 'start' } as const;

/** `GET /approvals`: everything that is waiting for an operator. Actions use the rollout and group endpoints. */
export function approvalRoutes(api: FastifyInstance, db: Database): void {
  route(api, 'GET', '/approvals', {
    scope: 'read',
    operationId: 'listApprovals',
    summary: 'List what is waiting for an operator',
    description:
      'Returns the rollouts and groups that need an approval, are paused or have not been started. Those ' +
      'that have not been started come last; otherwise the longest wait comes first. `refusal` explains why ' +
      'the caller cannot act on an item. To act, use the endpoints of the rollout or group.',
    response: { 200: approvalListSchema },
    handler: async (request) => ({ items: await listApprovals(db, identityOf(request)) }),
  });
}

/** Lists what is waiting for an operator, longest wait first, and whether this caller may act on it. */
export async function listApprovals(db: Db, caller: Identity): Promise<ApprovalView[]> {
  return Promise.all((await waitingRows(db)).map((row) => approvalView(db, row, caller)));
}

/**
 * A running rollout awaits approval if its last decision says so. It has been waiting since its canaries finished or,
 * before its first node, since it started. A paused component is omitted if its group is paused too, because the
 * operator acts on the group. A queued component is listed only for an approval, like a running one.
 */
async function waitingRows(db: Db): Promise<readonly WaitingRow[]> {
  const { rows } = await sql<WaitingRow>`
    select * from (
      select 'rollout' as subject_type, r.id, r.chain_profile_id, r.binary_name || ' ' || r.target_version as brings,
             case when r.status = 'pending' and r.group_id is not null then 'running' else r.status end as status,
             r.status_reason, r.status_reason_params, r.last_decision->'reasons' as waiting, r.created_by,
             r.two_person_approval
               or coalesce(r.last_decision @> '{"reasons": [{"code": "start_approval_needed"}]}', false) as two_person_approval,
             case when r.status <> 'running' then r.status_changed_at
                  else coalesce((select max(ended_at) from rollout_nodes where rollout_id = r.id and batch_index = 0),
                                r.status_changed_at) end as since
        from rollouts r
        left join rollout_groups g on g.id = r.group_id
       where (r.status in ('running', 'pending') and r.last_decision @> any (array['{"reasons": [{"code": "waiting_for_approval"}]}',
                                                                     '{"reasons": [{"code": "start_approval_needed"}]}']::jsonb[]))
          or (r.status = 'paused' and g.status is distinct from 'paused')
          or (r.status = 'pending' and r.group_id is null)
      union all
      select 'rollout_group', g.id, g.chain_profile_id,
             (select string_agg(key || ' ' || value, ', ' order by key) from jsonb_each_text(g.desired_versions)),
             g.status, g.status_reason, g.status_reason_params, null, g.created_by, false, g.status_changed_at
        from rollout_groups g
       where g.status in ('paused', 'pending')
    ) waiting
     order by status = 'pending', since, id`.execute(db);
  return rows;
}

async function approvalView(db: Db, row: WaitingRow, caller: Identity): Promise<ApprovalView> {
  const { subject_type, id: subject_id, chain_profile_id, brings, created_by, two_person_approval } = row;
  const own = storedReason(row.status_reason, row.status_reason_params);
  return {
    subject_type,
    subject_id,
    chain_profile_id,
    brings,
    needs: NEEDS[row.status],
    reasons: row.status === 'running' ? storedReasons(row.waiting) : own === null ? [] : [own],
    since: timestamp(row.since),
    created_by,
    two_person_approval,
    refusal: await refusalOf(db, row, caller),
    etag: await controlEtag(db, `${subject_type}s`, subject_id),
  };
}

async function refusalOf(db: Db, row: WaitingRow, { actor, scopes }: Identity): Promise<string | null> {
  if (!includesScope(scopes, 'operate')) return `${actor} cannot do this: it requires the operate scope.`;
  if (row.status !== 'running' || !row.two_person_approval) return null;
  if (!(await isSamePerson(db, row.created_by, actor))) return null;
  return `A second person is required: ${row.created_by} created the rollout, and ${actor} counts as the same person.`;
}
