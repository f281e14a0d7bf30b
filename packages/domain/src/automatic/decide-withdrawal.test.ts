import { expect, it } from 'vitest';
import type { ForkPosition } from '../fork/fork-position.ts';
import { decideWithdrawal, type WithdrawalFacts } from './decide-withdrawal.ts';

const FORK = { plan: 'v2', height: 500 };
const RELEASE: WithdrawalFacts = {
  status: 'running',
  automatic: true,
  hasBegun: false,
  fork: null,
  positions: [],
  cancelCause: null,
  fromGovernance: false,
  filesChanged: false,
  hasHeight: false,
  forkAhead: null,
  stagesForks: false,
};
const CANCELED = { ...RELEASE, fork: FORK, cancelCause: 'withdrawn', fromGovernance: true, hasHeight: true } as const;

function at(height: number, fields: Partial<ForkPosition> = {}): Partial<WithdrawalFacts> {
  const position = { height: 100, heightGrewAt: null, down: false, notice: null, swappedBefore: false };
  return { positions: [position, { ...position, height, ...fields }] };
}

it.each<[string, Partial<WithdrawalFacts>, string | undefined]>([
  ['canceled', at(498), 'cancel'],
  ['replaced', { cancelCause: 'replaced' }, 'cancel'],
  ['with other files', { cancelCause: null, filesChanged: true }, undefined],
  ['unchanged', { cancelCause: null, forkAhead: 'v2' }, undefined],
  ['only dismissed from the calendar', { cancelCause: 'dismissed' }, undefined],
  ['withdrawn by another source than the chain', { fromGovernance: false }, undefined],
  ["a person's", { automatic: false }, 'pause'],
  ["a person's, paused already", { automatic: false, status: 'paused' }, undefined],
  ["a person's, where a policy stages the next plan", { automatic: false, stagesForks: true }, 'cancel'],
  ['a node is at the last block', at(499), undefined],
  ['a node is at the height', at(500), undefined],
  ['a node has exited with the plan file', at(490, { down: true, notice: FORK }), undefined],
  ['a node has a new binary', at(505, { binaryChanged: true }), undefined],
  ['a node has been swapped', { hasBegun: true }, undefined],
  ['the old binary has passed the height', at(501), 'cancel'],
])('the rollout of a plan: %s', (_, fields, control) => {
  expect(decideWithdrawal({ ...CANCELED, ...fields })?.control).toBe(control);
});

it.each<[string, Partial<WithdrawalFacts>, string | undefined]>([
  ['unchanged', {}, undefined],
  ['deleted', { cancelCause: 'withdrawn' }, 'cancel'],
  ['deleted after the canary', { cancelCause: 'withdrawn', hasBegun: true }, 'pause'],
  ['with a replaced file', { filesChanged: true }, 'cancel'],
  ['that turns out to be a fork after the canary', { hasHeight: true, hasBegun: true }, 'pause'],
  ['in the way of a fork', { forkAhead: 'v2' }, 'cancel'],
  ['under way when a fork is proposed', { forkAhead: 'v2', hasBegun: true }, undefined],
  ["a person's", { automatic: false, cancelCause: 'withdrawn' }, undefined],
])('the rollout of a release: %s', (_, fields, control) => {
  expect(decideWithdrawal({ ...RELEASE, ...fields })?.control).toBe(control);
});
