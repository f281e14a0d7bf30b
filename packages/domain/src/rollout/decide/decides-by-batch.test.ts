import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { explainRollout } from '../../explain/explain-rollout.ts';
import { aChain, aControl, aNode, aRollout, aRow, ended, inFlight } from '../../testing/snapshot-builder.ts';
import { withoutOtherBatches } from '../../testing/without-other-batches.ts';
import type { RolloutNodeFacts, RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { controlFacts } from './control-verdict.ts';

const NOW = 1_000_000;
const times = fc.constantFrom(100_000, 200_000, 950_000, 999_000).map((at) => ({ startedAt: at, endedAt: at + 500 }));
const row = fc.tuple(
  fc.integer({ min: -1, max: 4 }),
  fc.oneof(
    { weight: 8, arbitrary: times.map((at) => ended('', 'succeeded', at)) },
    { weight: 2, arbitrary: times.map((at) => ended('', 'failed', at)) },
    { weight: 5, arbitrary: fc.constant(aRow('')) },
    {
      weight: 2,
      arbitrary: fc.constantFrom(
        aRow('', { offeredAt: NOW - 1 }),
        aRow('', { status: 'skipped', statusReason: 'retry_by_operator' }),
        ended('', 'failed', { requestedAttempt: 2 }),
        inFlight(''),
      ),
    },
  ),
);
const rollout = fc.record({
  strategy: fc.constantFrom('rolling', 'canary'),
  status: fc.constantFrom('running', 'running', 'running', 'paused', 'completed'),
  failureThreshold: fc.constantFrom(0.2, 0.5, 1),
  minAttempted: fc.constantFrom(1, 4),
});
const controls = fc.array(fc.constantFrom('pause', 'resume', 'cancel', 'rollback'), { maxLength: 1 });

const snapshots = fc
  .tuple(rollout, fc.array(row, { minLength: 4, maxLength: 12 }), controls)
  .map(([facts, rows, kinds]): RolloutSnapshot => {
    const nodes: RolloutNodeFacts[] = rows
      .filter(([batchIndex, { status }]) => batchIndex >= 0 || status !== 'pending') // batch -1 starts out skipped
      .toSorted(([one], [other]) => one - other)
      .map(([batchIndex, state], at) => ({ ...state, batchIndex, nodeId: `n${at}` }));
    return {
      ...{ rollout: aRollout(facts), nodes, controls: kinds.map((kind) => aControl(kind, 150_000)), chain: aChain() },
      ...{ overrides: [], windows: [], freezes: [], budgets: [], quorum: null },
      fleet: new Map(nodes.map(({ nodeId }) => [nodeId, aNode(nodeId)])),
    };
  });

function outcomeOf(snapshot: RolloutSnapshot) {
  const { decision, reasons, turn } = explainRollout(snapshot, null, NOW);
  return { decision, reasons, turn, controls: controlFacts(snapshot, { rollout: null, node: null }) };
}

test('the decision, its explanation and the legal controls do not depend on the rows of other batches', async () => {
  let shortened = 0;
  await fc.assert(
    fc.property(snapshots, (whole) => {
      const part = withoutOtherBatches(whole, NOW);
      if (part.nodes.length < whole.nodes.length) shortened += 1;
      expect(outcomeOf(part)).toEqual(outcomeOf(whole));
    }),
    { numRuns: 1_500, seed: 24 },
  );
  expect(shortened).toBeGreaterThan(500);
});
