import { expect, test } from 'vitest';
import { aBudget, aNode, aRow, aSnapshot, ended, type SnapshotParts } from '../../testing/snapshot-builder.ts';
import { selectStagedStarts } from './attempt-start.ts';
import { decideNext } from './decide-next.ts';

const now = 10_000;
const staged = (nodeId: string) => aRow(nodeId, { stageState: 'staged' });
const many = (count: number) => Array.from({ length: count }, (_, index) => staged(`n${index}`));

function selected({ rollout, ...parts }: SnapshotParts, most = 10_000): string[] {
  const snapshot = aSnapshot({ ...parts, rollout: { strategy: 'all_at_once', stage: true, ...rollout } });
  return selectStagedStarts(snapshot, decideNext(snapshot, now), now, most);
}

test('selects more nodes than a wave, up to the given number', () => {
  expect(selected({ nodes: many(600) })).toHaveLength(600);
  expect(selected({ nodes: many(600) }, 550)).toHaveLength(550);
});

test('a node that is offered or that the decision offers keeps its slot', () => {
  const offered = aRow('a', { stageState: 'staged', offeredAt: now - 1 });
  const nodes = [offered, aRow('b', { stageState: 'not_ready' }), staged('c'), staged('d')];
  expect(selected({ nodes, rollout: { maxInFlight: 3 } })).toEqual(['c']);
  expect(selected({ nodes, budgets: [aBudget({ maxUnavailable: 3 })] })).toEqual(['c']);
});

test('a retry that runs in spite of the failure limit releases no other node', () => {
  const nodes = [ended('a', 'failed', { requestedAttempt: 2 }), staged('b')];
  expect(selected({ nodes, rollout: { maxFailures: 0 } })).toEqual([]);
  expect(selected({ nodes, rollout: { maxFailures: 1, failureThreshold: 1 } })).toEqual(['b']);
});

test('twice the nodes under a budget are twice the work, not four times', () => {
  const reads = (count: number) => {
    let seen = 0;
    const nodes = many(count);
    const counting: ProxyHandler<ReturnType<typeof aNode>> = {
      get: (node, key) => {
        seen += 1;
        return Reflect.get(node, key);
      },
    };
    const fleet = nodes.map(({ nodeId }) => new Proxy(aNode(nodeId), counting));
    const budgets = [aBudget({ members: count, maxUnavailable: count / 2 })];
    expect(selected({ nodes, fleet, budgets })).toHaveLength(count / 2);
    return seen;
  };
  expect(reads(800) / reads(400)).toBeLessThan(2.5);
});
