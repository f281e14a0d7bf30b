import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ROLLOUT_STRATEGIES } from '../../state/rollout-strategy-name.ts';
import { type BatchPlanInput, InvalidBatchSizeError, planBatches } from './batch-plan.ts';

const anyPlan = fc.record({
  strategy: fc.constantFrom(...ROLLOUT_STRATEGIES),
  batchSize: fc.integer({ min: 1, max: 12 }),
  canarySize: fc.integer({ min: 1, max: 8 }),
  seed: fc.uuid(),
  nodes: fc.uniqueArray(fc.uuid(), { maxLength: 60 }),
});

/** Node ids by batch index. */
function batchesOf(input: BatchPlanInput): string[][] {
  const batches: string[][] = [];
  for (const [nodeId, index] of planBatches(input)) {
    const batch = batches[index] ?? [];
    batch.push(nodeId);
    batches[index] = batch;
  }
  return batches;
}

const sizesOf = (input: BatchPlanInput) => batchesOf(input).map((batch) => batch.length);

describe('every plan', () => {
  test('puts each node into exactly one batch', async () => {
    await fc.assert(
      fc.property(anyPlan, (input) => {
        expect([...planBatches(input).keys()].sort()).toEqual([...input.nodes].sort());
      }),
    );
  });

  test('has no empty batch and none that is larger than asked', async () => {
    await fc.assert(
      fc.property(anyPlan, (input) => {
        batchesOf(input).forEach((batch, index) => {
          expect(batch.length).toBeGreaterThanOrEqual(1);
          if (input.strategy === 'all_at_once') expect(index).toBe(0);
          else if (input.strategy === 'canary' && index === 0)
            expect(batch.length).toBeLessThanOrEqual(input.canarySize);
          else expect(batch.length).toBeLessThanOrEqual(input.batchSize);
        });
        expect(sizesOf(input)).not.toContain(undefined);
      }),
    );
  });

  test('fills every batch but the last, and no batch is empty', async () => {
    await fc.assert(
      fc.property(anyPlan, (input) => {
        const sizes = sizesOf(input);
        sizes.slice(0, -1).forEach((size, index) => {
          expect(size).toBe(input.strategy === 'canary' && index === 0 ? input.canarySize : input.batchSize);
        });
      }),
    );
  });

  test('does not depend on the order of the nodes, and is the same each time', async () => {
    await fc.assert(
      fc.property(anyPlan, (input) => {
        const plan = planBatches(input);
        expect(planBatches({ ...input, nodes: [...input.nodes].reverse() })).toEqual(plan);
        expect(planBatches(input)).toEqual(plan);
      }),
    );
  });
});

describe('canaries', () => {
  const nodes = Array.from({ length: 40 }, (_, index) => `node-${String(index).padStart(2, '0')}`);
  const canaries = (seed: string) =>
    batchesOf({ strategy: 'canary', batchSize: 10, canarySize: 2, seed, nodes })[0]?.sort();

  test('depend on the rollout: other rollouts select others', () => {
    const drawn = new Set(Array.from({ length: 200 }, (_, index) => String(canaries(`rollout-${index}`))));
    expect(drawn.size).toBeGreaterThan(100);
  });

  test('are spread over the fleet: in 2,000 rollouts each node is drawn about as often as any other', () => {
    const times = new Map<string, number>();
    for (let index = 0; index < 2_000; index += 1) {
      for (const nodeId of canaries(`rollout-${index}`) ?? []) times.set(nodeId, (times.get(nodeId) ?? 0) + 1);
    }
    // 100 are expected of each; 60 to 140 is four standard deviations.
    for (const nodeId of nodes) {
      expect(times.get(nodeId), nodeId).toBeGreaterThan(60);
      expect(times.get(nodeId), nodeId).toBeLessThan(140);
    }
  });

  test('the plan of a rollout never changes between releases of hoodcloud', () => {
    const plan = planBatches({
      strategy: 'canary',
      batchSize: 2,
      canarySize: 1,
      seed: 'r1',
      nodes: ['a', 'b', 'c', 'd'],
    });
    expect(Object.fromEntries(plan)).toMatchInlineSnapshot(`
      {
        "a": 2,
        "b": 0,
        "c": 1,
        "d": 1,
      }
    `);
  });
});

test.each([0, -1, 1.5, Number.NaN])('a size of %s is refused, naming the field', (size) => {
  const input = { strategy: 'canary', batchSize: 1, canarySize: 1, seed: 's', nodes: ['a'] } as const;
  expect(() => planBatches({ ...input, batchSize: size })).toThrow(InvalidBatchSizeError);
  expect(() => planBatches({ ...input, canarySize: size })).toThrow(/canary_size/);
});

test('10,000 nodes are planned in one go', () => {
  const nodes = Array.from({ length: 10_000 }, (_, index) => `n${index}`);
  expect(planBatches({ strategy: 'canary', batchSize: 100, canarySize: 5, seed: 's', nodes }).size).toBe(10_000);
});

describe('several node types', () => {
  const TYPES = ['archive', 'rpc', 'sentry', 'validator'];
  const typeOf = (id: string) => TYPES[id.charCodeAt(0) % 4] ?? '';
  const typed = (input: BatchPlanInput, nodeTypes: string[] | null): string[][] => {
    const facts = new Map(input.nodes.map((id) => [id, { chainProfileId: 'c', nodeType: typeOf(id), labels: {} }]));
    return batchesOf({ ...input, facts, nodeTypes }).map((batch) => batch.map(typeOf));
  };

  test.each([
    ['the least valuable first', null],
    ['in the order given', TYPES.toReversed()],
  ])('go one after the other, %s, and never share a batch', async (_, listed) => {
    await fc.assert(
      fc.property(anyPlan, (plan) => {
        fc.pre(plan.strategy !== 'all_at_once');
        const batches = typed(plan, listed);
        const places = batches.flat().map((type) => (listed ?? TYPES).indexOf(type));
        expect(places).toEqual(places.toSorted());
        expect(places).toHaveLength(plan.nodes.length);
        expect(batches.filter((batch) => new Set(batch).size > 1)).toEqual([]);
        const firsts = batches.filter(([type], index) => type !== batches[index - 1]?.[0]);
        if (plan.strategy === 'canary') expect(firsts.filter(({ length }) => length > plan.canarySize)).toEqual([]);
      }),
      { seed: 34 },
    );
  });
});

describe('with nodes that are down', () => {
  const anyNode = fc.record({
    chainProfileId: fc.constant('chain'),
    nodeType: fc.constantFrom('sentry', 'validator'),
    labels: fc.constant({}),
    downAs: fc.constantFrom(null, 'standby', 'stopped', 'failed'),
  });
  const anyFleet = fc.tuple(anyPlan, fc.array(anyNode, { minLength: 1, maxLength: 6 })).map(([plan, nodes]) => {
    const facts = new Map(nodes.map((node, index) => [`n${index}`, node]));
    return { ...plan, nodes: [...facts.keys()], facts };
  });

  test('a canary runs if any node does, however the canaries are chosen', async () => {
    const anyOrder = fc.constantFrom(
      null,
      { canary_node_ids: ['n0'] },
      { canary_selector: { node_types: ['sentry'] } },
    );
    await fc.assert(
      fc.property(anyFleet, anyOrder, (input, order) => {
        const runs = (id: string) => input.facts.get(id)?.downAs === null;
        const [canaries = []] = batchesOf({ ...input, strategy: 'canary', order, nodeTypes: null });
        expect(canaries.some(runs)).toBe(input.nodes.some(runs));
      }),
      { seed: 1 },
    );
  });

  test('those that stay down come last, whatever their type, and in batches of their own', async () => {
    await fc.assert(
      fc.property(anyFleet, fc.constantFrom(undefined, null), (input, nodeTypes) => {
        const staysDown = batchesOf({ ...input, strategy: 'rolling', nodeTypes }).flatMap((ids) => {
          const kinds = new Set(ids.map((id) => ['standby', 'stopped'].includes(input.facts.get(id)?.downAs ?? '')));
          expect(kinds.size).toBe(1);
          return [...kinds];
        });
        expect(staysDown).toEqual(staysDown.toSorted());
      }),
      { seed: 1 },
    );
  });
});

test.each([[null], [['full']], [['full', 'sentry']]])(
  'a full node that signs goes last and alone, of the types %j',
  (nodeTypes) => {
    const full = { chainProfileId: 'c', nodeType: 'full', labels: {} };
    const facts = new Map([
      ['a', { ...full, signs: true }],
      ['b', full],
      ['c', full],
    ]);
    const sizes = { batchSize: 9, canarySize: 3 };
    const plan = planBatches({ strategy: 'canary', ...sizes, seed: 's', nodes: [...facts.keys()], facts, nodeTypes });
    expect(Object.fromEntries(plan)).toEqual({ a: 1, b: 0, c: 0 });
  },
);

describe('a degraded node, which its sentries may have cut off,', () => {
  const node = (nodeType, state = 'healthy') => ({ chainProfileId: 'c', nodeType, labels: {}, state });
  const facts = new Map([
    ['standby', node('full', 'degraded')],
    ['rpc', node('rpc')],
    ['sentry', node('sentry', 'degraded')],
    ['validator', node('validator', 'degraded')],
  ]);
  const input = { strategy: 'canary', batchSize: 9, canarySize: 1, seed: 's', facts, nodeTypes: null };
  const order = (over) => batchesOf({ ...input, nodes: [...facts.keys()], ...over }).join(' ');

  test('gets a release after the sentries', () => {
    expect(order({})).toBe('rpc sentry standby validator');
  });

  test('keeps its place if no sentry gets the release', () => {
    expect(order({ nodes: ['standby', 'rpc', 'validator'] })).toBe('standby rpc validator');
  });

  test('follows them also where the types are listed', () => {
    expect(order({ nodeTypes: ['full', 'sentry', 'rpc', 'validator'] })).toBe('sentry standby rpc validator');
  });
});
