import type { FieldError } from '@hoodcloud/contracts/http/problem';
import type { PlanShareView, RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import type { CreateRolloutRequest } from '@hoodcloud/contracts/http/rollout-requests';
import { type QuorumFacts, shareText, staysBelow } from '@hoodcloud/domain/policy/quorum-facts';

/** With more batches than this, only the largest share is reported. */
const MOST_BATCHES = 20;

/** The share of the chain's voting power that each batch takes down at once. */
export function powerShares(
  power: QuorumFacts | null,
  request: Pick<CreateRolloutRequest, 'max_in_flight'>,
  batches: RolloutPlanView['batches'],
): PlanShareView[] {
  if (power === null || power.total === null) return [];
  const { total } = power;
  const shares = batches.map(({ index, nodes }) => {
    const down = mostDown(
      power,
      nodes.map(({ node_id }) => node_id),
      request.max_in_flight,
    );
    return { measure: 'power' as const, zone: null, batch_index: index, ...countable(down, total) };
  });
  const some = shares.filter(({ down }) => down > 0);
  if (some.length <= MOST_BATCHES) return some;
  return some.toSorted((one, other) => other.down - one.down).slice(0, 1);
}

/**
 * An `all_at_once` rollout that exceeds a profile's quorum limit can be created only by acknowledging the exact share. The
 * quorum guard still applies to its nodes.
 */
export function unacknowledgedShare(
  power: QuorumFacts | null,
  request: Pick<CreateRolloutRequest, 'strategy' | 'max_in_flight' | 'acknowledge_quorum_share'>,
  nodeIds: readonly string[],
): FieldError[] {
  if (power === null || power.byDefault || request.strategy !== 'all_at_once') return [];
  const { total, limit, chain } = power;
  const voting = nodeIds.filter((id) => !power.voters.get(id)?.isHalted);
  if (voting.length === 0 && nodeIds.length > 0) return [];
  const down = mostDown(power, voting, request.max_in_flight);
  if (total !== null && staysBelow(down, total, limit)) return [];
  const figure = total === null ? 'unknown' : shareText(down, total);
  if (request.acknowledge_quorum_share === figure) return [];
  const most = `${limit.numerator}/${limit.denominator}`;
  const message = `Upgrading all nodes at once takes down ${figure} of the voting power of ${chain}, and less than ${most} may be down: use batches, or acknowledge it with acknowledge_quorum_share "${figure}" (--acknowledge-quorum-share ${figure}).`;
  return [{ field: 'acknowledge_quorum_share', code: 'quorum_share_not_acknowledged', message }];
}

/** The largest combined voting power of any `atOnce` of the nodes. */
function mostDown({ voters }: QuorumFacts, nodeIds: readonly string[], atOnce: number | undefined): bigint {
  const byKey = new Map(nodeIds.flatMap((id) => voters.get(id) ?? []).map(({ key, power }) => [key, power ?? 0n]));
  const powers = [...byKey.values()].sort((one, other) => (one < other ? 1 : one > other ? -1 : 0));
  return powers.slice(0, atOnce).reduce((sum, power) => sum + power, 0n);
}

/** Scales both values so that a JSON number represents them exactly. */
function countable(down: bigint, total: bigint): { down: number; total: number } {
  const unit = total / BigInt(Number.MAX_SAFE_INTEGER) + 1n;
  return { down: Number(down / unit), total: Number(total / unit) };
}
