import { expect, it } from 'vitest';
import { rolloutNodeView } from '../testing/sample-views.ts';
import { failureLines } from './group-nodes.ts';

it('a check that fails for the whole node blames no single component, and offers the log of each', () => {
  const failed = (release: string, rollout_id: string) => ({
    release,
    node: rolloutNodeView({ rollout_id, node_name: 'eth-1', status: 'failed', error_message: 'Keys are missing.' }),
  });
  expect(failureLines([failed('geth v2', 'a'), failed('teku v3', 'b')])).toEqual([
    '✗ geth v2 + teku v3 on eth-1: failed. Keys are missing.',
    'Next: hoodctl rollout logs a eth-1   (geth v2)',
    'Next: hoodctl rollout logs b eth-1   (teku v3)',
  ]);
});
