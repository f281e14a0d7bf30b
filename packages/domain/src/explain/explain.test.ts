import * as fc from 'fast-check';
import { describe, expect, it, test } from 'vitest';
import { messageOf, REASONS, type ReasonCode } from '../reasons/reasons.ts';
import { ROLLOUT_STRATEGIES } from '../state/rollout-strategy-name.ts';
import { randomStep, START, take } from '../testing/random-steps.ts';
import { aPendingWorld } from '../testing/small-world.ts';
import { answerOf } from '../testing/why-case.ts';
import { WHY_CASES } from '../testing/why-cases.ts';
import { explainNode } from './explain-node.ts';
import { explainRollout } from './explain-rollout.ts';
import { HISTORY_ONLY, isWaitingReason, WAITING_REASONS, type WaitingReasonCode } from './waiting-reasons.ts';

const NOW = Date.parse('2026-01-01T00:00:00Z');
const codes = Object.keys(WAITING_REASONS) as WaitingReasonCode[];

describe('waiting reasons', () => {
  test.each(codes)('%s is reported in a state that produces it', (code) => {
    const answer = answerOf(WHY_CASES[code](NOW), NOW);
    expect(answer.map((one) => one.code)).toContain(code);
    for (const one of answer) expect(messageOf(one), 'every parameter of the sentence is filled').not.toMatch(/\?|\{/);
  });

  it('every reason is either a waiting reason with a next step, or history only', () => {
    const decided = [...codes, ...Object.keys(HISTORY_ONLY)].sort();
    expect(decided).toEqual((Object.keys(REASONS) as ReasonCode[]).sort());
    expect(codes.filter((code) => !WAITING_REASONS[code].next.endsWith('.'))).toEqual([]);
  });

  it('names who requested the control in progress, and why', () => {
    const reported = (code: WaitingReasonCode) => answerOf(WHY_CASES[code](NOW), NOW).map(messageOf);
    expect(reported('pausing')).toContain('Paused by ann: because');
    expect(reported('canceling')).toContain('Canceled by ann: because');
    expect(reported('rollback_draining')).toContain('Rollback requested by ann: because');
  });

  it('reports the progress of the step and how long it usually takes', () => {
    expect(answerOf(WHY_CASES.agent_step(NOW), NOW).map(messageOf)).toEqual([
      'The agent has been running acquire_artifact since 2025-12-31T23:59:48.000Z (40 %, 10 of 26 MB); it usually takes 9 s.',
    ]);
    const first = { ...WHY_CASES.agent_step(NOW), earlier: {} };
    expect(answerOf(first, NOW).map(messageOf)[0]).toContain('there is no earlier run to estimate its duration from');
  });

  it('reports to a later batch what the batch before it waits for', () => {
    expect(answerOf(WHY_CASES.batch_waits(NOW), NOW).map(messageOf)).toEqual([
      'Batch 2 waits for batch 1: 1 node in flight, 1 not started.',
    ]);
  });
});

const aWorld = fc.record({
  nodes: fc.integer({ min: 1, max: 6 }),
  strategy: fc.constantFrom(...ROLLOUT_STRATEGIES),
  batchSize: fc.integer({ min: 1, max: 3 }),
  failureThreshold: fc.constantFrom(0, 0.5, 1),
  maxInFlight: fc.option(fc.integer({ min: 1, max: 3 })),
  offlinePolicy: fc.constantFrom('skip', 'wait'),
});

test('whatever nodes, hosts, chain and operators do, the rollout and its nodes always have a reason', async () => {
  await fc.assert(
    fc.property(aWorld, fc.array(randomStep(1), { maxLength: 40 }), ({ nodes, ...rollout }, steps) => {
      const world = aPendingWorld(nodes, rollout);
      for (const step of [START, ...steps]) {
        take(world, step);
        const snapshot = world.snapshot();
        const why = explainRollout(snapshot, null, world.now);
        const usual = () => null;
        const answers = snapshot.nodes.map((row) => {
          const attempt = { nodeId: row.nodeId, command: null, health: [], statusReason: null };
          return explainNode(row, { attempt, agent: snapshot.fleet.get(row.nodeId), usual }, () => why);
        });
        for (const answer of [why.reasons, ...answers]) {
          expect(answer).not.toEqual([]);
          for (const { code } of answer) expect(isWaitingReason(code), code).toBe(true);
        }
      }
    }),
    { numRuns: 200 },
  );
});

it('no advice to check a silent host leads its operator to boot a validator that has been failed over', () => {
  const advice = Object.values(WAITING_REASONS)
    .map(({ next }) => next)
    .filter((next) => next.startsWith('Check the host: its agent'));
  expect(advice).not.toEqual([]);
  for (const next of advice)
    expect(next).toContain('If it is a validator whose standby has taken over, do not boot it');
});

it.each(['agent_offline', 'command_undelivered', 'agent_silent', 'heartbeats_stopped'])(
  'a rollout that waits with %s says how to go on without the host',
  (code) => {
    expect(WAITING_REASONS[code].next).toContain('hoodctl rollout skip');
  },
);

it('a canary that has failed through no fault of the release can be retried', () => {
  const { next, withoutRollback } = WAITING_REASONS.canary_failed;
  for (const advice of [next, withoutRollback]) expect(advice).toContain('hoodctl rollout retry');
});
