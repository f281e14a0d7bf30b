import type { PlanScheduleView } from '@hoodcloud/contracts/http/rollout-plan';
import type { CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import type { PastUpgrades } from '@hoodcloud/domain/plan/plan-estimate';
import { covers, type ScopedNode } from '@hoodcloud/domain/policy/policy-scope';
import { messageOf } from '@hoodcloud/domain/reasons/reasons';
import { firstStart, type TimeRules, timeHolds } from '@hoodcloud/domain/rollout/gates/time-gates';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { loadPolicies } from '../policies/load-policies.ts';

/**
 * When the first node would start, given windows, freezes and `start_at`, and what currently blocks nodes.
 * @param nodes the eligible nodes by id, and the ids of the first batch
 */
export async function planSchedule(
  db: Db,
  request: CreateRolloutRequest,
  nodes: { readonly first: readonly string[]; readonly all: ReadonlyMap<string, ScopedNode> },
  now: Date,
): Promise<PlanScheduleView> {
  const rules: TimeRules = {
    startAt: request.start_at === undefined ? null : Date.parse(request.start_at),
    windows: request.windows ?? null,
    policies: { windows: await loadPolicies(db, 'maintenance_window'), freezes: await loadPolicies(db, 'freeze') },
  };
  const first = nodes.first.flatMap((id) => nodes.all.get(id) ?? []);
  const starts = alike(rules, first).map((node) => firstStart(node, rules, now.getTime()));
  const known = starts.filter((at) => at !== null);
  return {
    first_start_at: known.length === 0 ? null : new Date(Math.min(...known)).toISOString(),
    holds: holdsNow(rules, [...nodes.all.values()], now.getTime()),
  };
}

/** One node for each distinct set of matching policies. */
function alike({ policies }: TimeRules, nodes: readonly ScopedNode[]): ScopedNode[] {
  const scopes = [...policies.windows, ...policies.freezes].map(({ spec }) => spec.scope);
  const kinds = new Map(nodes.map((node) => [scopes.map((scope) => Number(covers(scope, node))).join(''), node]));
  return [...kinds.values()];
}

/** What currently blocks nodes, sorted by end time so that the result does not depend on the node order. */
function holdsNow(rules: TimeRules, nodes: readonly ScopedNode[], now: number): PlanScheduleView['holds'] {
  const counts = new Map<string, { nodes: number; readonly until: number }>();
  for (const node of nodes) {
    for (const { reason, until = Number.POSITIVE_INFINITY } of timeHolds(node, rules, now)) {
      const sentence = messageOf(reason);
      const counted = counts.get(sentence) ?? { nodes: 0, until };
      counted.nodes += 1;
      counts.set(sentence, counted);
    }
  }
  const inOrder = [...counts].sort(([one, a], [other, b]) => a.until - b.until || (one < other ? -1 : 1));
  return inOrder.map(([sentence, counted]) => ({ sentence, nodes: counted.nodes }));
}

/** Recent upgrades predict the next one better than the whole history does. */
const MOST_UPGRADES = 500;

/** Medians over the latest succeeded upgrades of a binary on a chain; null when there was none. */
export async function pastUpgrades(db: Db, chainProfileId: string, binaryName: string): Promise<PastUpgrades | null> {
  const { rows } = await sql<{ upgrades: number; work: number | null; downtime: number | null }>`
    select count(*)::int as upgrades,
           percentile_cont(0.5) within group (order by work) as work,
           percentile_cont(0.5) within group (order by downtime_ms) as downtime
      from (select n.downtime_ms,
                   greatest(0, n.duration_ms
                     - case when r.skip_validation or n.left_stopped then 0 else r.health_wait_ms end) as work
              from rollout_nodes n join rollouts r on r.id = n.rollout_id
             where r.chain_profile_id = ${chainProfileId} and r.binary_name = ${binaryName}
               and n.status = 'succeeded' and n.attempt_direction = 'upgrade'
               and n.attempt_count > 0 and n.duration_ms is not null
             order by n.ended_at desc limit ${MOST_UPGRADES}) latest`.execute(db);
  const [row] = rows;
  if (!row || row.work === null) return null;
  return {
    upgrades: row.upgrades,
    workMs: Math.round(row.work),
    downtimeMs: row.downtime === null ? null : Math.round(row.downtime),
  };
}
