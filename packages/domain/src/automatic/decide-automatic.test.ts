import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { messageOf } from '../reasons/reasons.ts';
import { versionStep } from '../release/find/compare-versions.ts';
import type { AutomaticFacts, AutomaticPolicy, EarlierRollout, NodeTypeFacts } from './automatic-facts.ts';
import { decideAutomatic } from './decide-automatic.ts';
import { forkWarningIn } from './fork-signs.ts';

const HOUR = 3_600_000;
const NOW = Date.parse('2026-06-10T12:00:00Z');
const RELEASES = { up_to: 'patch', cooldown: '24h', after: [] } as const;
const DRAFT = { usable: true, signed: true, changed: false, namedByPlan: false };
const OWN = {
  upgradeId: 'mine',
  version: 'v2.0.0',
  changes: '',
  forEveryType: false,
  fork: null,
  artifactsSigned: true,
  verified: false,
};
const PLAN = { plan: 'v2', height: 500, version: 'v2.0.0', isCurrentPlan: true, knownSince: NOW };
const NAMED = { ...PLAN, draft: { ...DRAFT, signed: false, namedByPlan: true }, verifiesSignatures: false };

function policy(spec: Partial<AutomaticPolicy['spec']> = {}, name = 'auto'): AutomaticPolicy {
  return { name, spec: { scope: { chains: ['main'] }, releases: RELEASES, forks: {}, ...spec } };
}

function nodes(fields: Partial<NodeTypeFacts> = {}): NodeTypeFacts {
  return { nodeType: 'validator', versions: ['v1.5.0'], bestHeight: 100, manifest: null, ...fields };
}
const fleet = (fields: Partial<NodeTypeFacts>) => ({ nodeTypes: [nodes(fields)] });
const rollout = (status: EarlierRollout['status'], nodeType = 'validator') => ({
  id: 'r1',
  nodeTypes: [nodeType],
  status,
  castsDoubt: ['failed', 'canceled', 'rolled_back'].includes(status),
  automatic: true,
});

/** A signed patch release whose cooldown ends at this moment. */
function facts(fields: Partial<AutomaticFacts>): AutomaticFacts {
  return {
    chain: 'main',
    component: 'noded',
    version: 'v1.5.1',
    prerelease: false,
    plan: null,
    height: null,
    hasDeadline: false,
    isCurrentPlan: false,
    knownSince: NOW - 24 * HOUR,
    draft: DRAFT,
    manifestMismatch: null,
    verifiesSignatures: true,
    nodeTypes: [nodes()],
    rollouts: [],
    chainOwner: null,
    forkAhead: null,
    forkSigns: [],
    precedents: new Map(),
    ...fields,
  };
}

/** `start TYPE`, or the reason's code without its prefix. */
function verdict(fields: Partial<AutomaticFacts>, policies = [policy()]): string | null {
  const decision = decideAutomatic(policies, facts(fields), NOW);
  if (decision?.kind !== 'hold') return decision && `start ${decision.nodes.nodeType}`;
  expect(messageOf(decision.reason)).not.toMatch(/[?{]/);
  return decision.reason.code.replace('automatic_', '');
}

describe('a release', () => {
  it.each<[string, Partial<AutomaticFacts>, string]>([
    ['a signed patch after its cooldown', {}, 'start validator'],
    ['in its cooldown', { knownSince: NOW - 24 * HOUR + 1 }, 'cooldown'],
    ['a minor one', { version: 'v1.6.0' }, 'not_covered'],
    ['a minor one for a single node', fleet({ versions: ['v1.5.0', 'v1.4.9'] }), 'not_covered'],
    ['marked as a pre-release', { prerelease: true }, 'prerelease'],
    ['with a suffix', { version: 'v1.5.1-mocha' }, 'prerelease'],
    ['older than one node', fleet({ versions: ['v1.5.0', 'v1.5.2'] }), 'downgrade'],
    ['for a node of unknown version', fleet({ versions: ['v1.5.0', null] }), 'version_unknown'],
    ['that every node runs', fleet({ versions: ['1.5.1'] }), 'nothing_to_do'],
    ['without a binary', { draft: { ...DRAFT, usable: false } }, 'no_binary'],
    ['without a signature', { draft: { ...DRAFT, signed: false } }, 'unsigned'],
    ['whose signature nobody verifies', { verifiesSignatures: false }, 'unsigned'],
    ["with an operator's unsigned artifacts", fleet({ manifest: { ...OWN, artifactsSigned: false } }), 'unsigned'],
    [
      'with a signed manifest',
      { ...fleet({ manifest: { ...OWN, verified: true } }), verifiesSignatures: false },
      'start validator',
    ],
    ['with a replaced file', { draft: { ...DRAFT, changed: true } }, 'files_replaced'],
    ['with a halt height', { height: 500 }, 'not_covered'],
    ['with a plan that has no height yet', { plan: 'v2' }, 'not_covered'],
    ['with a deadline', { hasDeadline: true }, 'not_covered'],
    ['whose manifest has a fork', fleet({ manifest: { ...OWN, fork: { plan: null, height: 5 } } }), 'may_be_fork'],
    ['that is a fork elsewhere', { forkSigns: [{ version: 'v1.5.1-rc1', why: 'x' }] }, 'may_be_fork'],
    ['that contains a fork', { version: 'v1.5.2', forkSigns: [{ version: '1.5.1', why: 'x' }] }, 'may_be_fork'],
    ['between two forks', { forkSigns: ['v1.5', 'v2'].map((version) => ({ version, why: 'x' })) }, 'start validator'],
    ['before a fork', { forkAhead: 'v2' }, 'fork_ahead'],
    ['on a busy chain', { chainOwner: { id: 'r0', ending: false } }, 'chain_busy'],
    ['that has its rollout', { rollouts: [rollout('running')] }, 'started'],
    ['whose rollout skipped nodes', { rollouts: [rollout('completed')] }, 'started'],
  ])('%s', (_, fields, expected) => expect(verdict(fields)).toBe(expected));

  it.each([
    [undefined, 'waiting_for_chain'],
    [{ completedAt: null, troubled: false }, 'waiting_for_chain'],
    [{ completedAt: NOW - 3 * HOUR, troubled: true }, 'waiting_for_chain'],
    [{ completedAt: NOW - HOUR, troubled: false }, 'soaking'],
    [{ completedAt: NOW - 2 * HOUR, troubled: false }, 'start validator'],
  ])('follows the testnet, and not its own chain: %j', (precedent, expected) => {
    const after = ['main', 'test'].map((chain) => ({ chain, soak: '2h' }));
    const precedents = new Map(precedent && [['test', precedent]]);
    expect(verdict({ precedents }, [policy({ releases: { ...RELEASES, after } })])).toBe(expected);
  });

  it('never starts as a major step, a downgrade, a pre-release, unsigned or replaced', async () => {
    const number = fc.nat(2);
    const version = fc.tuple(number, number, number);
    const flags = fc.record({ signed: fc.boolean(), changed: fc.boolean(), rc: fc.boolean() });
    const minors = [policy({ releases: { ...RELEASES, up_to: 'minor' } })];
    const property = fc.property(version, version, flags, (from, to, { rc, ...draft }) => {
      const given = { version: `v${to.join('.')}${rc ? '-rc.1' : ''}`, draft: { ...DRAFT, ...draft } };
      const isSmallStep = from[0] === to[0] && (from[1] === to[1] ? to[2] > from[2] : to[1] > from[1] && from[0] > 0);
      const starts = verdict({ ...given, ...fleet({ versions: [from.join('.')] }) }, minors) === 'start validator';
      expect(starts).toBe(isSmallStep && draft.signed && !draft.changed && !rc);
    });
    await fc.assert(property, { seed: 1, numRuns: 1000 });
  });
});

describe('a governance plan', () => {
  it.each<[string, Partial<AutomaticFacts>, string]>([
    ['that names its checksums needs no signature or cooldown', {}, 'start validator'],
    ['whose checksums the chain has changed', { draft: { ...NAMED.draft, changed: true } }, 'start validator'],
    ['that is being voted on', { isCurrentPlan: false }, 'vote_open'],
    ['without a binary', { draft: null }, 'no_binary'],
    ['whose checksum was found elsewhere', { draft: { ...DRAFT, signed: false } }, 'unsigned'],
    ['with a signed release', { draft: DRAFT, verifiesSignatures: true }, 'start validator'],
    ['with a manifest', { draft: null, ...fleet({ manifest: { ...OWN, fork: PLAN } }) }, 'start validator'],
    ['whose manifest has no fork', fleet({ manifest: OWN }), 'manifest_mismatch'],
    ['whose manifest is for another height', { manifestMismatch: 'It differs.' }, 'manifest_mismatch'],
    ['for a pre-release', { prerelease: true }, 'prerelease'],
    ['for an older version', { version: 'v1.4.0' }, 'downgrade'],
    ['at which the nodes have halted', fleet({ bestHeight: 500 }), 'start validator'],
    ['that a node has passed', fleet({ bestHeight: 501 }), 'nothing_to_do'],
    ['behind another rollout', { chainOwner: { id: 'r0', ending: false } }, 'fork_blocked'],
    ['behind the rollout of the plan that it replaced', { chainOwner: { id: 'r0', ending: true } }, 'chain_busy'],
  ])('%s', (_, fields, expected) => expect(verdict({ ...NAMED, ...fields })).toBe(expected));
});

describe('node types', () => {
  const nodeTypes = [nodes({ nodeType: 'full' }), nodes()];

  const only = (...node_types: string[]) => [policy({ scope: { chains: ['main'], node_types } })];

  it('go into one rollout, validators last unless the policy has an order', () => {
    expect([verdict({ nodeTypes }), verdict({ ...NAMED, nodeTypes })]).toEqual(Array(2).fill('start full, validator'));
    expect(verdict({ nodeTypes }, only('validator', 'full'))).toBe('start validator, full');
    expect(verdict({ nodeTypes }, only('validator'))).toBe('start validator');
  });

  it('with a manifest of their own get a rollout of their own for a release', () => {
    expect(verdict({ nodeTypes: [nodes({ nodeType: 'full' }), nodes({ manifest: OWN })] })).toBe('start full');
  });

  const fork = (fields: object) => ({ ...OWN, fork: { plan: 'v2', height: 500 }, ...fields });
  it.each([
    ['a manifest for the validators alone', fork({}), null, 'mine', 2],
    ['a fix for the other type alone', fork({}), fork({ upgradeId: 'fix', version: 'v2.0.1' }), 'fix', 2],
    ['the same changes for each', fork({ changes: 'a' }), fork({ upgradeId: 'full', changes: 'a' }), 'mine', 2],
    ['changes that are only for the validators', fork({ changes: 'a' }), null, 'mine', 1],
    ['changes that are only for the other type', fork({}), fork({ upgradeId: 'full', changes: 'a' }), 'mine', 1],
  ])('cross a fork together unless a change would be lost or misplaced: %s', (_, own, other, used, types) => {
    const both = [nodes({ nodeType: 'full', manifest: other }), nodes({ manifest: own })];
    const decision = decideAutomatic([policy()], facts({ ...NAMED, nodeTypes: both }), NOW);
    expect(decision).toMatchObject({ nodes: { manifest: { upgradeId: used }, types: { length: types } } });
  });

  it.each([
    ['completed', 'start validator'],
    ['canceled', 'has_rollout'],
    ['failed', 'has_rollout'],
    ['rolled_back', 'has_rollout'],
  ] as const)('after the first is %s', (status, expected) => {
    expect(verdict({ nodeTypes, rollouts: [rollout(status, 'full')] })).toBe(expected);
  });
});

it('policies add up, and none covers another chain or component', () => {
  const [forks, releases] = [policy({ releases: undefined }, 'a'), policy({ forks: undefined }, 'b')];
  expect([verdict({}, [forks]), verdict(NAMED, [releases])]).toEqual(['not_covered', 'not_covered']);
  expect(verdict({}, [forks, releases])).toBe('start validator');
  expect(verdict({ knownSince: NOW }, [forks, releases])).toBe('cooldown');
  expect([verdict({ chain: 'other' }), verdict({}, [policy({ components: ['relayer'] })])]).toEqual([null, null]);
});

it.each([
  ['v1.9.0', 'v1.10.0', 'minor'],
  ['1.14.0-stable', 'v1.14.1', 'patch'],
  ['v2.0.0-rc1', 'v2.0.0', 'patch'],
  ['v0.37.9', 'v0.38.0', 'major'],
  ['main', 'v1.0.0', 'unknown'],
])('the step from %s to %s is %s', (from, to, step) => expect(versionStep(from, to)).toBe(step));

it.each([
  ['This release is **consensus-breaking**.', 'consensus-breaking'],
  ['### State Machine\nBreaking', 'State Machine Breaking'],
  ['Prepares the Osaka hardfork', 'hardfork'],
  ['A non-state-breaking fix. It is **not** consensus breaking, and not a hard fork.', null],
])('release notes: %j warns with %j', (notes, words) => expect(forkWarningIn(notes)).toBe(words));

it('a failed node in a completed rollout keeps a release from the next type of node, but not a fork', () => {
  const rollouts = [{ ...rollout('completed', 'full'), castsDoubt: true }];
  const given = { rollouts, nodeTypes: [nodes({ nodeType: 'full' }), nodes()] };
  expect(verdict(given)).toBe('has_rollout');
  const fork = { plan: 'v2', height: 500, isCurrentPlan: true, draft: { ...DRAFT, namedByPlan: true } };
  expect(verdict({ ...given, ...fork }, [policy({ forks: {} })])).toBe('start validator');
});
