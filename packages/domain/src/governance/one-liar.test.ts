import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { advanceChainHeight, type ChainHeight } from '../health/chain-height.ts';
import { agreedHeight, type HeightWitness } from '../health/height-witnesses.ts';
import { decideNext } from '../rollout/decide/decide-next.ts';
import { reported } from '../testing/decision-line.ts';
import { aNode, aRow, aSnapshot } from '../testing/snapshot-builder.ts';
import { governanceAnnouncements } from './governance-announcements.ts';
import type { ChainPlan, GovernanceReading, UpgradeProposal } from './governance-state.ts';
import { nextPollStep, type PollEnd, type PollMemory } from './poll-step.ts';
import type { NodeAnswer } from './poll-tally.ts';

// A chain has three nodes. Two are honest, and the third reports whatever the generator likes.
const SEEDED = { seed: 34, numRuns: 600 };
const START = 1_800_000_000_000;
const H = 5_000;
const anyHeight = fc.oneof(fc.nat(400), fc.integer({ min: H - 2, max: H + 40 }), fc.maxSafeNat());

const V2: ChainPlan = { name: 'v2', height: H, info: 'the binary', appVersion: null };
const REAL_PLANS = [null, V2, { ...V2, height: H + 500 }];
const proposalOf = (id: number, plan: ChainPlan): UpgradeProposal => {
  return { id, status: 'voting', title: '', summary: '', votingEndsAt: null, plan };
};
const anyPlan = fc.constantFrom(...REAL_PLANS, { ...V2, info: 'another binary' }, { ...V2, name: 'v9' });

/** The fields in which the liar's answer differs from the truth; a string is an error. */
const lie = fc.oneof(
  { weight: 1, arbitrary: fc.constantFrom('no answer', 'noded has no endpoints.rpc in agent.yaml') },
  {
    weight: 9,
    arbitrary: fc.record(
      {
        height: anyHeight,
        plan: anyPlan,
        network: fc.constantFrom('n-1', 'n-1', 'chain', 'other'),
        blockTime: fc.constantFrom(0, START, START * 2),
        knownPlanApplied: fc.boolean(),
        proposals: fc.constantFrom([], [proposalOf(99, { ...V2, name: 'v9' })]),
        removedProposals: fc.subarray([1, 2, 3]),
        lastProposal: fc.option(fc.nat(1000)),
      },
      { requiredKeys: [] },
    ),
  },
);

const polls = fc.array(
  fc.record({
    plan: fc.constantFrom(...REAL_PLANS),
    isProposed: fc.boolean(),
    /** The honest nodes that cannot answer this poll. */
    silent: fc.oneof(fc.constant([]), fc.subarray([0, 1])),
    lie,
    heartbeat: fc.record({ height: fc.option(anyHeight), isSyncing: fc.boolean(), isValidator: fc.boolean() }),
  }),
  { minLength: 1, maxLength: 8 },
);

test('no single node causes or hides a plan or a proposal', async () => {
  const property = fc.property(polls, fc.nat(2), (steps, place) => {
    let memory: PollMemory = { state: null, failures: [] };
    const [proposals, announced] = [[] as UpgradeProposal[], new Map<string, string>()];
    for (const [index, { plan, isProposed, silent, lie, heartbeat }] of steps.entries()) {
      // Far enough apart for a lone node's patience to run out.
      const [now, height] = [START + index * 11 * 60_000, 100 + index * 10];
      if (isProposed) proposals.push(proposalOf(proposals.length + 1, { ...V2, name: 'v3' }));
      const { state: before } = memory;
      const isAsked = ({ id }: UpgradeProposal) =>
        id > (before?.lastProposal ?? 0) || before?.proposals.some((one) => one.id === id);
      const truth: GovernanceReading = {
        ...{ network: 'n-1', height, blockTime: now, plan, knownPlanApplied: false, removedProposals: [] },
        ...{
          proposals: proposals.filter(isAsked),
          lastProposal: proposals.length,
          moreProposals: false,
          proposalsError: null,
        },
      };
      const honest = [0, 1].map((one) => ({
        ...{ name: `honest-${one}`, height, isSyncing: false, isValidator: one === 0 },
        answer: silent.includes(one) ? 'no answer' : { ...truth, height: height + one },
      }));
      const liar = { name: 'liar', ...heartbeat, answer: typeof lie === 'string' ? lie : { ...truth, ...lie } };
      const end = poll(memory, honest.toSpliced(place, 0, liar), now);
      memory = end.memory;
      const { state: after } = memory;
      if (end.accepted !== null && after !== null) {
        const options = { binary: 'noded', member: null, fetched: () => undefined };
        const step = { before, reading: end.accepted, after };
        for (const { key, status } of governanceAnnouncements(step, options)) announced.set(key, status);
      }

      // With an honest node silent as well, the poll may fail, but then it says so and changes nothing.
      if (end.accepted === null) expect([after?.plan, typeof end.error]).toEqual([before?.plan, 'string']);
      else expect(after?.plan).toEqual(plan);
      expect(announced.has('proposal/99')).toBe(false);
      if (silent.length > 0) continue;
      const standing = [...announced].filter(([, status]) => status !== 'cancelled').map(([key]) => key);
      const real = [...proposals.map(({ id }) => `proposal/${id}`), ...(plan ? [`plan/v2@${plan.height}`] : [])];
      expect(standing.sort()).toEqual(real.sort());
    }
  });
  await fc.assert(property, SEEDED);
});

function poll(memory: PollMemory, nodes, now: number): PollEnd {
  const voters = nodes.map((node) => ({ ...node, isAvailable: true }));
  for (const answers: NodeAnswer[] = []; ;) {
    const step = nextPollStep({ chain: 'chain', memory, voters, answers, now });
    if (step.kind === 'end') return step;
    const { name: node, answer } = step.node;
    answers.push(typeof answer === 'string' ? { node, error: answer } : { node, reading: answer });
  }
}

const NOW = 10_000_000;
const sighting = fc.record({ height: anyHeight, grewAt: fc.constantFrom(NOW, NOW, 0, null) });
const anyHeartbeat = fc.record({
  own: sighting,
  reference: fc.option(sighting),
  isSyncing: fc.boolean(),
  down: fc.boolean(),
  notice: fc.option(fc.record({ height: anyHeight, plan: fc.constantFrom(null, 'v2') })),
});
const rollouts = fc.constantFrom(
  { activation: 'rollout' },
  { stage: true, activation: 'height' },
  { stage: true, activation: 'plan', forkPlan: 'v2' },
);

/** Feeds the liar's heartbeats to the chain's height, and returns the honest nodes that the rollout starts after each. */
function startedAfter(lies, honest: { height: number; grewAt: number; notice: object | null }[], rollout): string[][] {
  let stored: ChainHeight = { bestHeight: null, grewAt: null };
  return lies.map(({ own, reference, isSyncing, down, notice }) => {
    const plain = { isSyncing: false, inMaintenance: false, reference: null };
    const witnesses: HeightWitness[] = [
      ...honest.map((one) => ({ ...plain, ...one })),
      { ...plain, ...own, isSyncing, reference },
    ];
    stored = advanceChainHeight(
      stored,
      agreedHeight(witnesses, { now: NOW, maxBlockIntervalMs: 60_000 })?.height ?? 0,
      NOW,
    );
    const nodes = [...honest.map((one) => ({ ...one, down: false })), { ...own, down, notice }];
    const ids = ['a', 'b', 'liar'];
    const snapshot = aSnapshot({
      rollout: { strategy: 'all_at_once', startAtHeight: H, ...rollout },
      chain: {
        ...stored,
        heightGrewAt: stored.grewAt,
        haltNoticeHeights: nodes.flatMap((one) => one.notice?.height ?? []),
      },
      nodes: ids.map((id) => aRow(id, { stageState: rollout.stage ? 'staged' : null })),
      fleet: nodes.map(({ grewAt, ...one }, index) =>
        aNode(ids[index], { fork: { ...one, heightGrewAt: grewAt, swappedBefore: false } }),
      ),
    });
    return reported(decideNext(snapshot, NOW)).match(/\b[ab](?=#)/g) ?? [];
  });
}

const lies = fc.array(anyHeartbeat, { minLength: 1, maxLength: 4 });

test('no single node causes the swap of another, whether that one follows the chain, lags or is stuck', async () => {
  const height = fc.oneof(fc.integer({ min: 1, max: H - 1 }), fc.constant(H - 1));
  const node = fc.record({ height, grewAt: fc.constantFrom(NOW, 0), notice: fc.constant(null) });
  const property = fc.property(lies, node, node, rollouts, (told, a, b, rollout) => {
    expect(startedAfter(told, [a, b], rollout).flat()).toEqual([]);
  });
  await fc.assert(property, SEEDED);
});

test('no single node keeps the others from their swap at a real halt, or takes a stuck node along', async () => {
  const halted = { height: H - 1, grewAt: 0, notice: { height: H, plan: 'v2' } };
  const property = fc.property(lies, rollouts, fc.boolean(), (told, rollout, isStuck) => {
    const b = isStuck ? { height: 35, grewAt: 0, notice: null } : halted;
    for (const started of startedAfter(told, [halted, b], rollout))
      expect(started).toEqual(isStuck ? ['a'] : ['a', 'b']);
  });
  await fc.assert(property, SEEDED);
});
