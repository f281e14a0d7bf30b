import type { DisruptionBudget } from '@hoodcloud/contracts/policies/policy-specs';
import { hasNodeType, type NamedNodeTypes, nodeTypesOf, SENTRY, VALIDATOR } from '@hoodcloud/domain/node/node-types';
import { missesForLackOfBlocks } from '@hoodcloud/domain/node-health/node-conditions';
import { type BudgetFacts, type BudgetGroup, budgetGroupOf } from '@hoodcloud/domain/policy/disruption-budget-facts';
import type { ScopedNode } from '@hoodcloud/domain/policy/policy-scope';
import { NO_MEMBER_STATES } from '@hoodcloud/domain/rollout/snapshot/availability';
import { type RawBuilder, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { DOWN_AS, IS_REPLACED } from '../nodes/down-as.ts';
import { SIGNS } from '../nodes/down-validators.ts';
import { loadConditions } from '../nodes/node-conditions.ts';
import { loadUnreachedSentries } from '../nodes/unreached-sentries.ts';
import { loadPolicies } from './load-policies.ts';
import { FLYING, isDown, isUnavailable } from './unavailable-nodes.ts';

/** How many names of unavailable nodes are loaded per group; reasons list no more than this. */
const MOST_NAMES = 6;

/**
 * Every disruption budget that can apply to a node of the rollout's chain, with current counts. Counting happens in the database,
 * one row per group, so a fleet of 10,000 nodes costs one table scan.
 * @param onlyFor count only the groups of this node
 */
export async function loadBudgets(
  db: Db,
  rollout: NamedNodeTypes & {
    readonly chain_profile_id: string;
    readonly activation?: string;
    readonly direction?: string;
  },
  now: Date,
  onlyFor?: ScopedNode,
): Promise<BudgetFacts[]> {
  const { chain_profile_id: chainProfileId } = rollout;
  // A fork halts every sentry anyway.
  const isFork = (rollout.activation ?? 'rollout') !== 'rollout' && rollout.direction === 'upgrade';
  const guardsSentries =
    !isFork &&
    hasNodeType(nodeTypesOf(rollout), SENTRY) &&
    !(rollout.direction === 'rollback' && (await areValidatorsCutOff(db, chainProfileId, now)));
  const builtIn = guardsSentries ? [sentryBudget(chainProfileId)] : [];
  const budgets = [...(await loadPolicies(db, 'disruption_budget')), ...builtIn];
  const facts: BudgetFacts[] = [];
  for (const { name, spec } of budgets) {
    if (spec.scope.chains !== undefined && !spec.scope.chains.includes(chainProfileId)) continue;
    const per = spec.per ?? null;
    const group = onlyFor && budgetGroupOf({ scope: spec.scope, per }, onlyFor);
    if (group === null) continue;
    const groups = await countGroups(db, spec, now, group);
    const isBuiltIn = builtIn.some((one) => one.spec === spec);
    const ofSentries = isBuiltIn && {
      unreached: await loadUnreachedSentries(db, now, isAvailable(chainProfileId, now)),
    };
    facts.push({
      name,
      isBuiltIn,
      scope: spec.scope,
      per,
      maxUnavailable: spec.max_unavailable,
      groups,
      ...ofSentries,
    });
  }
  return facts;
}

function isAvailable(chain: string, now: Date): RawBuilder<unknown> {
  return sql`sentry.chain_profile_id = ${chain} and exists (
    select from nodes n ${FLYING} where n.id = sentry.id and not ${isUnavailable(now)})`;
}

/** A validator behind sentries has no other peers, so a rollout never takes them all. */
export function sentryBudget(chain: string): { name: string; spec: DisruptionBudget } {
  return {
    name: 'half-of-the-sentries',
    spec: { scope: { chains: [chain], node_types: [SENTRY] }, max_unavailable: '50%' },
  };
}

/** The sentries that still run then serve no validator, and to spare them would only delay their rollback. */
async function areValidatorsCutOff(db: Db, chain: string, now: Date): Promise<boolean> {
  const which = sql`n.chain_profile_id = ${chain} and n.removed_at is null and ${SIGNS} and not ${IS_REPLACED}`;
  const validators = [...(await loadConditions(db, now, which)).values()];
  return validators.length > 0 && validators.every(missesForLackOfBlocks);
}

interface GroupRow {
  readonly value: string;
  readonly members: number;
  readonly unavailable: number;
  readonly down: number;
  readonly names: string[] | null;
}

async function countGroups(
  db: Db,
  { scope, per }: DisruptionBudget,
  now: Date,
  only: string | undefined,
): Promise<Map<string, BudgetGroup>> {
  const value = per === undefined ? sql`''` : sql`coalesce(n.labels->>${per}, '')`;
  const { rows } = await sql<GroupRow>`
    select value, count(*)::int as members, count(*) filter (where unavailable)::int as unavailable,
           count(*) filter (where down)::int as down,
           (array_agg(name order by name) filter (where unavailable))[1:${sql.lit(MOST_NAMES)}] as names
      from (select ${value} as value, n.name, ${isUnavailable(now)} as unavailable, ${isDown(now)} as down
              from nodes n ${FLYING}
             where n.state <> all(${[...NO_MEMBER_STATES]}::text[]) and ${inScope(scope)}
               and (${DOWN_AS}) is distinct from 'standby') member
     where ${only === undefined ? sql`true` : sql`value = ${only}`}
     group by value order by value`.execute(db);
  return new Map(rows.map(({ value: key, names, ...counts }) => [key, { ...counts, names: names ?? [] }]));
}

/** The SQL equivalent of the domain's `covers`. */
function inScope({ chains, node_types, labels }: DisruptionBudget['scope']): RawBuilder<boolean> {
  const parts = [sql<boolean>`true`];
  if (chains !== undefined) parts.push(sql`n.chain_profile_id = any(${chains}::text[])`);
  if (node_types !== undefined)
    parts.push(sql`(n.node_type = any(${node_types}::text[]) or ${node_types.includes(VALIDATOR)} and ${SIGNS})`);
  for (const [label, wanted] of Object.entries(labels ?? {})) {
    parts.push(sql`n.labels->>${label} = any(${[wanted].flat()}::text[])`);
  }
  return sql.join(parts, sql` and `);
}
