import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { reason, severityOf } from '../../reasons/reasons.ts';
import { aSnapshot, ended } from '../../testing/snapshot-builder.ts';
import { decideNext } from './decide-next.ts';
import { afterDecision, castsDoubtOnRelease, type OutcomeFacts, rolloutConditions } from './rollout-conditions.ts';

const NOW = 10_000_000;
const QUIET: OutcomeFacts = {
  status: 'failed',
  statusReason: null,
  failedNodes: 0,
  waitingFor: [],
  isBusy: false,
  regression: null,
};
const FATES = {
  upgraded: { status: 'succeeded' },
  standby: { status: 'succeeded', statusReason: 'left_stopped' },
  current: { status: 'skipped', statusReason: 'already_at_target' },
  pinned: { status: 'skipped', statusReason: 'node_pinned' },
  undone: { status: 'rolled_back' },
  broken: { status: 'failed' },
} as const;

it('succeeds exactly if no node lacks the release, whatever failures are tolerated or were repaired', async () => {
  const fleets = fc.array(fc.constantFrom(...Object.keys(FATES)), { minLength: 1, maxLength: 4 });
  const property = fc.property(fleets, fc.constantFrom('running', 'failed'), (fates, status) => {
    const has = (...some: string[]) => fates.some((fate) => some.includes(fate));
    const nodes = fates.map((fate, index) => ({ ...ended(`n${index}`, 'succeeded'), ...FATES[fate] }));
    const rollout = { status, statusReason: 'all_nodes_ended', forceContinue: true };
    const end = decideNext(aSnapshot({ rollout, nodes }), NOW);
    const facts = afterDecision(QUIET, end);
    const isLacking = has('pinned', 'undone', 'broken');
    expect(rolloutConditions(facts).Succeeded.status).toBe(String(!isLacking));
    expect(severityOf(end.reason)).toBe(isLacking || has('standby') ? 'warning' : 'info');
    if (isLacking && !has('upgraded', 'current')) expect(end.status).toBe('failed');
    if (has('upgraded')) expect(castsDoubtOnRelease(facts)).toBe(has('undone', 'broken'));
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

it('the end of a rollout that does not pause for a regression is a warning', () => {
  const troubled = [{ nodeId: 'a', why: '', regressedAt: 1 }];
  const snapshot = aSnapshot({ rollout: { strategy: 'all_at_once' }, nodes: [ended('a', 'succeeded')] });
  expect(severityOf(decideNext({ ...snapshot, troubled }, NOW).reason)).toBe('warning');
});

it.each([
  [['not_started'], 'true'],
  [['component_queued'], 'false'],
  [['component_queued', 'start_approval_needed'], 'true'],
] as const)('a pending rollout that waits for %j needs an operator: %s', (codes, expected) => {
  const waitingFor = codes.map((code) => reason(code));
  expect(rolloutConditions({ ...QUIET, status: 'pending', waitingFor }).NeedsOperator.status).toBe(expected);
});
