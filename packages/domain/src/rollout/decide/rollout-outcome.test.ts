import { expect, test } from 'vitest';
import { messageOf } from '../../reasons/reasons.ts';
import { aSnapshot, ended } from '../../testing/snapshot-builder.ts';
import { endOfRollback } from './rollout-outcome.ts';

test('a rollback names the nodes that are back because their own upgrade was undone', () => {
  const nodes = [ended('a', 'failed', { phase: 'ROLLED_BACK' }), ended('b', 'failed', { phase: 'FAILED' })];
  expect(messageOf(endOfRollback(aSnapshot({ nodes })).reason)).toMatch(/ Already back after a failed upgrade: a\.$/);
});
