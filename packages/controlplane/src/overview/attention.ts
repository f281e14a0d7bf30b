import type { ApprovalView } from '@hoodcloud/contracts/http/approvals';
import { CALENDAR_INCIDENTS } from '@hoodcloud/contracts/http/incidents';
import type { AttentionView, ChainSummary, Overview } from '@hoodcloud/contracts/http/overview';
import { messagesOf } from '@hoodcloud/contracts/http/view-text';
import { isAgentOutdated } from '@hoodcloud/domain/release/agent-binary';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { timestamp } from '../http/views.ts';
import { loadShippedAgents } from '../nodes/shipped-agents.ts';
import { coverageGaps } from '../notifications/channel-coverage.ts';

const MOST_ITEMS = 50;
/** Incidents and new nodes can come by the thousand, and must not crowd out the other kinds. */
const MOST_OF_A_KIND = 15;
const RANK = { critical: 0, warning: 1, info: 2 } as const;

/** Items of one kind, and how many there are if not all are listed. */
export interface Found {
  readonly items: readonly AttentionView[];
  readonly total?: number;
}

/** Merges the items, most urgent first. Equally urgent ones keep their order. */
export function mostUrgent(found: readonly Found[]): Pick<Overview, 'attention' | 'attention_total'> {
  const items = found.flatMap((one) => one.items).sort((one, other) => RANK[one.severity] - RANK[other.severity]);
  return {
    attention: items.slice(0, MOST_ITEMS),
    attention_total: found.reduce((sum, one) => sum + (one.total ?? one.items.length), 0),
  };
}

const KIND_OF = { approve: 'approval', decide: 'paused', start: 'not_started' } as const;

export function waitingRollouts(approvals: readonly ApprovalView[]): Found {
  const items = approvals.map(
    ({ needs, subject_type, subject_id, chain_profile_id, brings, reasons, since, created_by }): AttentionView => ({
      kind: KIND_OF[needs],
      severity: needs === 'start' ? 'info' : 'warning',
      subject_type,
      subject_id,
      chain_profile_id,
      title: `${chain_profile_id}: ${brings}`,
      message: messagesOf(reasons) || `Created by ${created_by}.`,
      since,
    }),
  );
  return { items };
}

export function haltedChains(chains: readonly ChainSummary[]): Found {
  const items = chains
    .filter(({ halted }) => halted)
    .map(
      ({ chain_profile_id, best_height, height_grew_at }): AttentionView => ({
        kind: 'chain_halted',
        severity: 'critical',
        subject_type: 'chain',
        subject_id: chain_profile_id,
        chain_profile_id,
        title: chain_profile_id,
        message: `The nodes have confirmed no block above ${best_height?.toLocaleString('en')}.`,
        since: height_grew_at,
      }),
    );
  return { items };
}

/** Includes the calendar's reminders and failing sources. Acknowledged incidents are omitted, and a halt has its own item. */
export async function openIncidents(db: Db): Promise<Found> {
  const rows = await db
    .selectFrom('incidents as i')
    .leftJoin('nodes as n', 'n.id', 'i.node_id')
    .leftJoin('rollouts as r', 'r.id', 'i.rollout_id')
    .select(['i.id', 'i.category', 'i.severity', 'i.summary', 'i.created_at', 'n.name'])
    .select(
      sql<
        string | null
      >`coalesce(n.chain_profile_id, r.chain_profile_id, i.chain_profile_id, i.details->>'chain_profile_id')`.as(
        'chain',
      ),
    )
    .select(sql<string | null>`i.details->>'upcoming_id'`.as('upcomingId'))
    .select(sql<number>`(count(*) over ())::int`.as('total'))
    .where('i.status', '=', 'open')
    .where('i.category', '<>', 'chain_halted')
    .orderBy(sql`array_position(array['critical', 'warning', 'info'], i.severity::text)`)
    .orderBy('i.created_at', 'desc')
    .orderBy('i.id')
    .limit(MOST_OF_A_KIND)
    .execute();
  const items = rows.map((row): AttentionView => {
    const kind = CALENDAR_INCIDENTS.find((category) => category === row.category) ?? 'incident';
    const what = kind === 'incident' && row.category.replaceAll('_', ' ');
    const title = [row.name ?? row.chain, what].filter(Boolean).join(': ');
    return {
      kind,
      severity: row.severity,
      subject_type: row.upcomingId === null ? 'incident' : 'upcoming_upgrade',
      subject_id: row.upcomingId ?? row.id,
      chain_profile_id: row.chain,
      title,
      message: kind === 'incident' ? row.summary : gistOf(row.summary),
      since: timestamp(row.created_at),
    };
  });
  return { items, total: rows[0]?.total ?? 0 };
}

/** A reminder is written for chat. Beside its chain and a link, only the part between chain and command is news. */
function gistOf(summary: string): string {
  return /^[^:]+: (.+?) See hoodctl /.exec(summary)?.[1] ?? summary;
}

export async function pendingNodes(db: Db): Promise<Found> {
  const rows = await db
    .selectFrom('nodes')
    .select(['id', 'name', 'chain_profile_id', 'node_type', 'created_at'])
    .select(sql<number>`(count(*) over ())::int`.as('total'))
    .where('pending_approval', '=', true)
    .where('removed_at', 'is', null)
    .orderBy('created_at')
    .orderBy('name')
    .limit(MOST_OF_A_KIND)
    .execute();
  const items = rows.map(
    (row): AttentionView => ({
      kind: 'node_pending',
      severity: 'warning',
      subject_type: 'node',
      subject_id: row.id,
      chain_profile_id: row.chain_profile_id,
      title: row.name,
      message: `Enrolled on ${row.chain_profile_id} as ${row.node_type}, and waits for approval.`,
      since: timestamp(row.created_at),
    }),
  );
  return { items, total: rows[0]?.total ?? 0 };
}

/** One item for the whole fleet, because one command upgrades them all. */
export async function outdatedAgents(db: Db): Promise<Found> {
  const shipped = await loadShippedAgents(db);
  const builds = await db
    .selectFrom('nodes')
    .select(['platform', 'agent_version', 'agent_checksum'])
    .select([sql<number>`count(*)::int`.as('nodes'), sql<string>`min(id::text)`.as('id')])
    .where('removed_at', 'is', null)
    .groupBy(['platform', 'agent_version', 'agent_checksum'])
    .execute();
  const outdated = builds.filter((one) =>
    isAgentOutdated(one.agent_version, one.agent_checksum, shipped.get(one.platform)),
  );
  const nodes = outdated.reduce((sum, one) => sum + one.nodes, 0);
  const items = outdated.slice(0, 1).map(
    ({ id, platform }): AttentionView => ({
      kind: 'agent_outdated',
      severity: 'info',
      subject_type: 'node',
      subject_id: id,
      chain_profile_id: null,
      title: nodes === 1 ? '1 node' : `${nodes.toLocaleString('en')} nodes`,
      message: `The server has agent ${shipped.get(platform)?.version}. To install it: hoodctl agent upgrade`,
      since: null,
    }),
  );
  return { items };
}

export async function unnotifiedChains(db: Db, summaries: readonly ChainSummary[]): Promise<Found> {
  const all = summaries.map(({ chain_profile_id }) => chain_profile_id);
  const items = (await coverageGaps(db, all)).map(
    ({ chains: [first = '', ...others], message }): AttentionView => ({
      kind: 'no_notifications',
      severity: 'warning',
      subject_type: 'chain',
      subject_id: first,
      chain_profile_id: others.length === 0 ? first : null,
      title: others.length === 0 ? first : `${others.length + 1} chains`,
      message,
      since: null,
    }),
  );
  return { items };
}
