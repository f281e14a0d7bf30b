import type { RolloutOverrides } from '@hoodcloud/contracts/http/policies';
import { heldByRestarts } from '@hoodcloud/domain/rollout/gates/halt-restarts';
import { type HeldRule, heldRules } from '@hoodcloud/domain/rollout/gates/start-gates';
import { DomainError } from '@hoodcloud/domain/state/errors';
import { isSamePerson, SAME_PERSON_ADVICE } from '../../auth/same-person.ts';
import { type Db, databaseNow } from '../../db/database.ts';
import { appendEvent, rolloutSubject } from '../../events/append-event.ts';
import { reasonView, timestamp } from '../../http/views.ts';
import { wakeRollout } from '../../temporal/temporal-outbox.ts';
import { type ChainLimits, loadRolloutSnapshot } from '../snapshot/load-rollout-snapshot.ts';
import { loadOpenRestarts } from '../store/halt-restarts.ts';
import { nameNodesIn } from '../store/name-nodes.ts';

/** The rule is not blocking this rollout, so there is nothing to override. */
export class RuleHoldsNothingError extends DomainError {
  constructor(rule: string, held: readonly HeldRule[]) {
    const others = held.map((one) => one.rule.name);
    const what =
      others.length === 0 ? 'No rule that can be overridden is blocking it.' : `Blocking rules: ${others.join(', ')}.`;
    super('rule_holds_nothing', `${rule} is not blocking this rollout. ${what}`, { holding: others.join(', ') });
  }
}

export interface OverrideRequest {
  readonly rolloutId: string;
  readonly rule: string;
  readonly reason: string;
  readonly expiresInSeconds: number;
  readonly actor: string;
}

/**
 * Records an override of a rule until it expires, and wakes the rollout.
 * @throws RuleHoldsNothingError, DomainError `second_person_needed`
 */
export async function overrideRule(tx: Db, chains: ChainLimits, order: OverrideRequest): Promise<void> {
  const { rolloutId, rule, actor } = order;
  const now = await databaseNow(tx);
  const held = await holding(tx, chains, rolloutId, now);
  const found = held.find((one) => one.rule.name === rule);
  if (!found) throw new RuleHoldsNothingError(rule, held);
  if (found.rule.persons > 1) await refuseSamePerson(tx, order, new Date(now));
  const expiresAt = new Date(now + order.expiresInSeconds * 1000);
  await tx
    .insertInto('rule_overrides')
    .values({
      rollout_id: rolloutId,
      rule,
      actor,
      reason: order.reason,
      created_at: new Date(now),
      expires_at: expiresAt,
    })
    .execute();
  await appendEvent(tx, {
    kind: 'rule_overridden',
    ...rolloutSubject(rolloutId),
    severity: 'warning',
    actor,
    data: { rule, reason: order.reason, expires_at: timestamp(expiresAt) },
  });
  await wakeRollout(tx, rolloutId);
}

async function refuseSamePerson(tx: Db, { rolloutId, rule, actor }: OverrideRequest, now: Date): Promise<void> {
  const standing = await tx
    .selectFrom('rule_overrides')
    .select('actor')
    .where('rollout_id', '=', rolloutId)
    .where('rule', '=', rule)
    .where('expires_at', '>', now)
    .execute();
  for (const first of standing) {
    if (await isSamePerson(tx, first.actor, actor))
      throw new DomainError(
        'second_person_needed',
        `A second person is required: ${first.actor} has already overridden ${rule}, and ${actor} counts as the same person. Someone else must confirm the override.${first.actor === actor ? '' : ` ${SAME_PERSON_ADVICE}`}`,
        { rule },
      );
  }
}

async function holding(db: Db, chains: ChainLimits, rolloutId: string, now: number): Promise<HeldRule[]> {
  const snapshot = await loadRolloutSnapshot(db, rolloutId, chains, new Date(now), 'whole');
  if (snapshot === null) return [];
  const restarts =
    snapshot.rollout.activation === 'height'
      ? await loadOpenRestarts(db, snapshot.chain.chainProfileId, new Date(now))
      : [];
  return [...heldRules(snapshot, now), ...heldByRestarts(restarts, { snapshot, now })];
}

/** A rollout's overrides, and the overridable rules that currently block it. */
export async function overridesOf(db: Db, chains: ChainLimits, rolloutId: string): Promise<RolloutOverrides> {
  const now = await databaseNow(db);
  const rows = await db
    .selectFrom('rule_overrides')
    .selectAll()
    .where('rollout_id', '=', rolloutId)
    .orderBy('created_at')
    .execute();
  const standing = rows.filter((row) => now < row.expires_at.getTime());
  const held = await holding(db, chains, rolloutId, now);
  const reasons = await nameNodesIn(
    db,
    held.map(({ reason }) => reason),
  );
  return {
    items: rows.map(({ id, rule, actor, reason, created_at, expires_at }) => ({
      id,
      rule,
      actor,
      reason,
      created_at: timestamp(created_at),
      expires_at: timestamp(expires_at),
      expired: now >= expires_at.getTime(),
    })),
    holding: held.map(({ rule, reason, nodeIds }, index) => ({
      rule: rule.name,
      persons: rule.persons,
      agreed: [...new Set(standing.filter((row) => row.rule === rule.name).map(({ actor }) => actor))],
      nodes: nodeIds.length,
      reason: reasonView(reasons[index] ?? reason),
    })),
  };
}
