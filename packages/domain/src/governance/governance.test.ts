import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { governanceAnnouncements } from './governance-announcements.ts';
import {
  type ChainPlan,
  type GovernanceReading,
  type GovernanceState,
  nextState,
  type UpgradeProposal,
} from './governance-state.ts';
import { failuresAfter, nodeToAsk } from './node-to-ask.ts';
import { nextPollStep, type PollMemory } from './poll-step.ts';

const NOW = 1_800_000_000_000;
const OPTIONS = { binary: 'noded', member: null, fetched: () => undefined };
const planOf = (name: string, height = 500, info = ''): ChainPlan => ({ name, height, info, appVersion: null });
const V2 = planOf('v2');

function proposal(id: number, status: UpgradeProposal['status'], plan: ChainPlan | null): UpgradeProposal {
  return { id, status, plan, title: 'Title', summary: 'Text', votingEndsAt: NOW };
}

function at(height: number, fields: Partial<GovernanceReading> = {}): GovernanceReading {
  const proposals = {
    proposals: [],
    removedProposals: [],
    lastProposal: 0,
    moreProposals: false,
    proposalsError: null,
  };
  return { network: 'n-1', height, blockTime: NOW, plan: null, knownPlanApplied: false, ...proposals, ...fields };
}

/** What the store holds after these readings. */
function announced(...readings: GovernanceReading[]) {
  let before: GovernanceState | null = null;
  const stored = new Map();
  for (const reading of readings) {
    const after = nextState(before, reading);
    for (const one of governanceAnnouncements({ before, reading, after }, OPTIONS)) stored.set(one.key, one);
    before = after;
  }
  return stored;
}

const statuses = (...readings: GovernanceReading[]) =>
  Object.fromEntries([...announced(...readings)].map(([key, { status }]) => [key, status]));

describe('announcements', () => {
  const voting = at(100, { proposals: [proposal(1, 'voting', V2)] });
  const passed = at(200, { plan: V2, proposals: [proposal(1, 'passed', V2)] });
  const both = (status: string) => ({ 'proposal/1': status, 'plan/v2@500': status });

  it.each<[string, GovernanceReading[], object]>([
    ['is being voted on', [voting], { 'proposal/1': 'proposed' }],
    ['cannot be read again', [voting, at(110)], { 'proposal/1': 'proposed' }],
    ['collects its deposit', [at(100, { proposals: [proposal(1, 'deposit', V2)] })], {}],
    ['has height 0', [at(100, { proposals: [proposal(1, 'voting', planOf('A sentence', 0))] })], {}],
    ['passed long ago', [at(900, { proposals: [proposal(1, 'passed', V2)] })], {}],
    ['is rejected', [voting, at(200, { proposals: [proposal(1, 'rejected', V2)] })], { 'proposal/1': 'cancelled' }],
    ['fails', [voting, at(600, { proposals: [proposal(1, 'failed', V2)] })], { 'proposal/1': 'cancelled' }],
    ['is withdrawn', [voting, at(200, { removedProposals: [1] })], { 'proposal/1': 'cancelled' }],
    ['passes', [voting, passed], both('scheduled')],
    ['is applied', [voting, passed, at(500, { knownPlanApplied: true }), at(510)], both('scheduled')],
    ['is applied unseen', [voting, at(600, { proposals: passed.proposals })], { 'proposal/1': 'scheduled' }],
    ['is cancelled', [voting, passed, at(300)], both('cancelled')],
    ['was cancelled unseen', [voting, passed, at(600)], both('cancelled')],
    ['is moved', [passed, at(300, { plan: planOf('v2', 700) })], { ...both('cancelled'), 'plan/v2@700': 'scheduled' }],
  ])('of a proposal that %s', (_, readings, expected) => {
    expect(statuses(...readings)).toEqual(expected);
  });

  it("keep Celestia's signal scheduled once its height is reached", () => {
    const signal = { name: '', height: 500, info: '', appVersion: 4 };
    expect([...announced(at(100, { plan: signal }), at(500)).values()]).toMatchObject([
      { status: 'scheduled', plan: null, height: 500, title: 'Application version 4' },
    ]);
  });

  it('give the plan the title of its own proposal, and warn of those that would end it', () => {
    const others = [proposal(2, 'voting', null), proposal(3, 'voting', planOf('v2', 500, 'another binary'))];
    const plan = announced(passed, at(210, { plan: V2, proposals: others })).get('plan/v2@500');
    expect(plan.title).toBe('Proposal 1: Title');
    expect(plan.problems.map(({ code }) => code)).toEqual([
      'plan_info_empty',
      'replacement_proposed',
      'cancel_proposed',
    ]);
  });

  it('are not pushed out by spam', () => {
    const spam = Array.from({ length: 50 }, (_, index) => proposal(index + 2, 'deposit', V2));
    expect(statuses(voting, at(110, { proposals: spam }))).toEqual({ 'proposal/1': 'proposed' });
    expect(nextState(null, at(110, { proposals: spam })).proposals).toHaveLength(20);
  });
});

describe('a poll', () => {
  const scheduled = nextState(null, at(200, { plan: V2 }));
  /** Nodes a, b, c… give these answers if they are asked; null is an offline node. */
  function poll(given: (GovernanceReading | string | null)[], known: Partial<PollMemory> = {}, now = NOW) {
    const node = { height: 200, isSyncing: false, isValidator: false };
    const voters = given.map((answer, index) => ({
      ...node,
      name: 'abcdefgh'.charAt(index),
      answer,
      isAvailable: !!answer,
    }));
    const memory = { state: scheduled, failures: [], ...known };
    for (const answers = []; ;) {
      const step = nextPollStep({ chain: 'chain', memory, voters, answers, now });
      if (step.kind === 'end') return { ...step, asked: answers.map((one) => one.node).join('') };
      const { name, answer } = step.node;
      answers.push(typeof answer === 'string' ? { node: name, error: answer } : { node: name, reading: answer });
    }
  }
  const kept = at(210, { plan: V2 });

  it('asks two nodes, also while nothing changes, and takes the lower height', () => {
    expect(poll([at(9000, { plan: V2 }), kept, kept])).toMatchObject({ asked: 'ab', accepted: { height: 210 } });
    expect(poll([at(210), at(211), kept])).toMatchObject({ asked: 'ab', accepted: { plan: null }, warning: null });
  });

  it.each([null, planOf('v2', 500, 'another binary')])('does not let one node change the plan to %j', (plan) => {
    const liar = at(299, { plan });
    expect(poll([liar, kept, kept])).toMatchObject({
      accepted: { plan: V2 },
      warning: expect.stringMatching(/^Outvoted: a /),
    });
    expect(poll([liar, kept], { dissenters: ['a'] })).toMatchObject({
      accepted: null,
      error: expect.stringMatching(
        /^Nodes disagree about the plan: a reports .*; b reports the plan "v2" at height 500/,
      ),
      disputes: [{ node: 'a' }],
    });
  });

  it('remembers a dissenter that misses a poll, until it agrees or is gone', () => {
    const kept = at(210, { plan: V2 });
    expect(poll([null, kept, kept], { dissenters: ['a', 'gone'] }).memory.dissenters).toEqual(['a']);
    expect(poll([kept, kept, kept], { dissenters: ['a'] }).memory.dissenters).toEqual([]);
  });

  it('believes one of two nodes after ten minutes alone, and one of three never', () => {
    const { accepted, memory } = poll([at(210), null]);
    expect(accepted).toBeNull();
    const later = NOW + 600_000;
    expect(poll([at(300, { blockTime: later }), null], memory, later).memory.state).toMatchObject({
      plan: null,
      isConfirmed: false,
    });
    expect(poll([at(300, { blockTime: later }), null, 'no answer'], memory, later)).toMatchObject({
      accepted: null,
      disputes: [{ node: 'a', claim: 'no plan' }],
    });
  });

  it('does not wait for nodes that were set up without the endpoint', () => {
    const none = 'noded has no endpoints.rpc in agent.yaml';
    expect(poll([none, none, at(210)]).accepted).not.toBeNull();
  });

  it('lets the others correct a height or network that one node once gave alone', () => {
    const later = NOW + 120_000;
    const honest = at(210, { plan: V2, blockTime: later });
    for (const wrong of [at(9000), at(200, { network: 'test-1' })]) {
      const { memory } = poll([wrong], { state: null });
      expect(poll([{ ...wrong, blockTime: later }, honest, honest], memory, later).memory.state?.plan).toEqual(V2);
    }
  });

  it('does not blame the first node across a fork, nor the last', () => {
    const [halted, crossed] = [at(499, { plan: V2 }), at(505, { knownPlanApplied: true })];
    expect(poll([crossed, halted, halted])).toMatchObject({ accepted: { plan: V2 }, memory: { dissenters: [] } });
    const { memory } = poll([halted, crossed, crossed]);
    expect(poll([halted, at(510), at(510)], memory)).toMatchObject({ accepted: { plan: null }, disputes: [] });
  });

  it.each([
    [at(199), 'it is at height 199, behind 200'],
    [at(300, { blockTime: NOW - 3_600_000 }), 'its last block, 300, is 60 min old'],
    [at(9000, { network: 'test-1' }), 'it is on network test-1, not n-1'],
    [at(500), 'it passed height 500 without applying the plan'],
  ])('refuses reading %#', (reading, error) => {
    expect(poll([reading])).toMatchObject({ accepted: null, error: expect.stringContaining(`a: ${error}`) });
  });

  it('accepts a chain that has halted for its plan, or has a new ID after it', () => {
    expect(poll([at(499, { plan: V2, blockTime: 0 })]).accepted).not.toBeNull();
    expect(poll([at(520, { network: 'n-2', knownPlanApplied: true })]).accepted).not.toBeNull();
  });

  it('gives up after six nodes', () => {
    expect(poll(Array(8).fill(at(1)))).toMatchObject({ asked: 'abcdef', accepted: null });
  });

  it('never cancels or revives a plan because nodes lag', async () => {
    const height = fc.integer({ min: 1, max: 700 });
    const polls = fc.array(fc.array(height, { minLength: 1, maxLength: 3 }), { maxLength: 12 });
    await fc.assert(
      fc.property(fc.boolean(), polls, (isCancelled, heights) => {
        const end = isCancelled ? 300 : 500;
        const accepted: GovernanceReading[] = [];
        let state: GovernanceState | null = null;
        for (const ofNodes of heights) {
          const readings = ofNodes.map((h) =>
            at(h, {
              plan: h >= 200 && h < end ? V2 : null,
              knownPlanApplied: !isCancelled && h >= end && !!state?.plan,
            }),
          );
          const result = poll(readings, { state });
          if (result.accepted === null) continue;
          accepted.push(result.accepted);
          state = result.memory.state;
          const status = statuses(...accepted)['plan/v2@500'];
          const isOver = isCancelled && accepted.some((one) => one.height >= end);
          if (status !== undefined) expect(status).toBe(isOver ? 'cancelled' : 'scheduled');
        }
      }),
      { seed: 23, numRuns: 300 },
    );
  });
});

it('asks a full node at the head first, then a validator, then those that lag or have failed', () => {
  const node = { height: 1000, isSyncing: false, isValidator: false };
  let nodes = [
    { ...node, name: 'failed' },
    { ...node, name: 'lagging', height: 10 },
    { ...node, name: 'validator', isValidator: true },
    { ...node, name: 'full', height: 999 },
  ];
  const failures = failuresAfter([['full', NOW - 3_600_000]], ['failed'], ['failed'], NOW);
  const order = [];
  for (let next = nodeToAsk(nodes, failures); next !== null; next = nodeToAsk(nodes, failures)) {
    order.push(next.name);
    nodes = nodes.filter((one) => one !== next);
  }
  expect(order).toEqual(['full', 'validator', 'lagging', 'failed']);
});
