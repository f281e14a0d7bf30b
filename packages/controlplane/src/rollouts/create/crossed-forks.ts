import { namesText } from '@hoodcloud/contracts/http/plan-text';
import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { lacksFork } from '@hoodcloud/domain/fork/old-release';
import { forkRiskText } from '@hoodcloud/domain/release/rollback-risk';
import { sql } from 'kysely';
import type { Db } from '../../db/database.ts';
import { forkHeightOf } from '../release/release-spec.ts';
import type { RolloutDraft } from './rollout-draft.ts';
import type { PlannedNode } from './survey-fleet.ts';

/** An upgrade to a version from before a fork harms a node as the fork's rollback does, so it needs the same consent. */
export async function crossedForkProblems(
  db: Db,
  { request, upgrade, scheme }: RolloutDraft,
  nodes: readonly PlannedNode[],
): Promise<FieldError[]> {
  const { binary_name: binary, target_version: target } = upgrade;
  if (request.acknowledge_state_risk || target === null) return [];
  // A later rollout for the same height may have replaced a release that had the fork already.
  const forks = await db
    .selectFrom('rollouts as r')
    .innerJoin('rollout_nodes as rn', 'rn.rollout_id', 'r.id')
    .distinctOn('r.start_at_height')
    .selectAll('r')
    .select(sql<string[]>`array_agg(distinct rn.previous_version::text)`.as('before'))
    .where('r.chain_profile_id', '=', request.chain_profile_id)
    .where('r.binary_name', '=', binary)
    .where('r.activation', '<>', 'rollout')
    .where('rn.previous_version', 'is not', null)
    .where(sql<boolean>`(rn.attempt_count > 0 or rn.stage_state = 'activated')`)
    .groupBy('r.id')
    .orderBy('r.start_at_height', 'desc')
    .orderBy('r.created_at')
    .execute();
  for (const fork of forks) {
    const height = forkHeightOf(fork);
    const versions = { before: fork.before, release: fork.target_version ?? '' };
    if (height === null || !lacksFork(target, versions, scheme)) continue;
    const withFork = nodes.filter(
      ({ eligibility, version }) => eligibility.kind === 'eligible' && !lacksFork(version ?? '', versions, scheme),
    );
    const names = await namesPast(db, height, withFork);
    if (names.length === 0) continue;
    const crossed = `${namesText(names)} ${names.length === 1 ? 'has' : 'have'} crossed`;
    const message = `${binary} ${target} is from before the fork at height ${height}, which ${crossed}. ${forkRiskText(height)} To install it anyway, set acknowledge_state_risk (--acknowledge-state-risk).`;
    return [{ field: 'acknowledge_state_risk', code: 'state_risk_not_acknowledged', message }];
  }
  return [];
}

/** The names of those nodes that were last seen beyond a height. */
export async function namesPast(db: Db, height: number, nodes: readonly PlannedNode[]): Promise<string[]> {
  const { rows } = await sql<{ name: string }>`
    select name from nodes where id = any(${nodes.map(({ id }) => id)}::uuid[]) and height > ${height}
     order by name`.execute(db);
  return rows.map(({ name }) => name);
}
