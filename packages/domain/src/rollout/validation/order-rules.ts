import { namedBatchText, type Ramp } from '../batching/batch-order.ts';
import type { RolloutRuleInput } from './rollout-rule-input.ts';
import { type Violation, violation } from './violation.ts';

const wrong = (code: string, field: string, message: string) => violation('range', code, field, message);

function canaries({ strategy, order, canarySize }: RolloutRuleInput): Violation[] {
  const { canary_node_ids: ids, canary_selector: selector } = order;
  const given = [...(ids ? ['canary_node_ids'] : []), ...(selector ? ['canary_selector'] : [])];
  if (strategy !== 'canary') {
    return given.map((field) =>
      wrong('canary_order_without_canaries', field, `${field} is for the canary strategy, not for ${strategy}.`),
    );
  }
  if (ids && selector) {
    const message = 'canary_node_ids cannot be combined with canary_selector: remove one of them.';
    return [wrong('canaries_given_twice', 'canary_selector', message)];
  }
  if (!ids || canarySize === null || canarySize === 1 || canarySize === new Set(ids).size) return [];
  const message = `canary_size is ${canarySize} but canary_node_ids lists ${new Set(ids).size}: remove canary_size.`;
  return [wrong('canary_size_beside_ids', 'canary_size', message)];
}

function batches({ strategy, order: { batches } }: RolloutRuleInput): Violation[] {
  if (batches === undefined) return [];
  if (strategy === 'all_at_once') {
    return [wrong('batches_without_order', 'batches', 'all_at_once has one batch: remove batches.')];
  }
  return batches.flatMap((batch, position) => {
    const field = `batches.${position}`;
    if (batch.count !== undefined && batch.percent !== undefined) {
      return [wrong('batch_size_given_twice', `${field}.percent`, `${field} has both count and percent: remove one.`)];
    }
    const same = batches.findIndex((other) => namedBatchText(other) === namedBatchText(batch));
    const all = batch.count === undefined && batch.percent === undefined;
    if (!all || same === position) return [];
    return [wrong('batch_named_twice', field, `${field} selects the same nodes as batches.${same}: remove it.`)];
  });
}

function rampField({ start, factor, max }: Ramp): Violation[] {
  const found: Violation[] = [];
  if (!Number.isInteger(start) || start < 1) {
    found.push(
      wrong('ramp_out_of_range', 'ramp.start', `ramp.start is ${start}: it must be a whole number of at least 1.`),
    );
  }
  if (!(factor > 1 && factor <= 100)) {
    found.push(
      wrong('ramp_out_of_range', 'ramp.factor', `ramp.factor is ${factor}: it must be more than 1 and at most 100.`),
    );
  }
  if (max !== undefined && (!Number.isInteger(max) || max < start)) {
    found.push(
      wrong('ramp_out_of_range', 'ramp.max', `ramp.max is ${max}: it must be a whole number of at least ramp.start.`),
    );
  }
  return found;
}

function ramp({ strategy, batchSize, order: { ramp } }: RolloutRuleInput): Violation[] {
  if (ramp === undefined) return [];
  if (strategy === 'all_at_once') {
    return [wrong('ramp_without_order', 'ramp', 'all_at_once has one batch: remove ramp.')];
  }
  if (batchSize !== 1) {
    const message = `batch_size is ${batchSize}, but ramp also sets the batch sizes: remove one of them.`;
    return [wrong('ramp_beside_batch_size', 'ramp', message)];
  }
  return rampField(ramp);
}

/** Conflicting ordering options, each reported on the field at fault. */
export function orderMakesSense(input: RolloutRuleInput): Violation[] {
  return [...canaries(input), ...batches(input), ...ramp(input)];
}
