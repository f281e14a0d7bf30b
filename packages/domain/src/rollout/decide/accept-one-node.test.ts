import { expect, test } from 'vitest';
import { effectiveControls } from '../../state/rollout-control.ts';
import { aSnapshot, inFlight } from '../../testing/snapshot-builder.ts';
import { answerToStall } from './check-controls.ts';
import { controlFacts, controlVerdict } from './control-verdict.ts';

const forceA = { id: '1', kind: 'force', nodeId: 'a', actor: 'key:ops', createdAt: 20 };

test('a force that names a node accepts its present stall, and no other', () => {
  const answer = (nodeId, stalledAt) => {
    const facts = { nodeId, stalledAt, direction: 'upgrade', rolloutStatus: 'paused' };
    return answerToStall({ kind: 'stalled', reasons: [] }, facts, [forceA]).kind;
  };
  expect([answer('a', 10), answer('b', 10), answer('a', 30)]).toEqual(['healthy', 'stalled', 'stalled']);
});

test('it leaves the limits of the rollout in force', () => {
  expect(effectiveControls([forceA]).force).toBeNull();
});

test('it is refused for a node whose check has not stalled', () => {
  const snapshot = aSnapshot({ nodes: [inFlight('a'), inFlight('b')], stalledChecks: [{ nodeId: 'a', why: '' }] });
  const refusal = (id) => controlVerdict('force', controlFacts(snapshot, { rollout: null, node: null }, id)).code;
  expect([null, 'a', 'b', 'c'].map(refusal)).toEqual([undefined, undefined, 'check_not_stalled', 'check_not_stalled']);
});
