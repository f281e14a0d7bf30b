import type { GovernanceReport, ChainPlan as WirePlan } from '@hoodcloud/contracts/wire/agent-v1';
import {
  type ChainPlan,
  type GovernanceReading,
  PROPOSAL_STATUSES,
  type UpgradeProposal,
} from '@hoodcloud/domain/governance/governance-state';
import type { NodeAnswer } from '@hoodcloud/domain/governance/poll-tally';
import type { AskedNode } from '../../commands/governance-queries.ts';
import { storableText } from '../../db/storable-json.ts';

/** Longer than an agent takes when every request of a query is slow. */
const ANSWER_TIMEOUT_MS = 75_000;

/** @returns null while the node may still answer */
export function nodeAnswer({ name: node, report, askedAt, isConnected }: AskedNode, now: number): NodeAnswer | null {
  if (report === null) {
    if (!isConnected) return { node, error: 'its agent disconnected' };
    return now - askedAt < ANSWER_TIMEOUT_MS ? null : { node, error: 'its agent did not answer' };
  }
  if (report.error !== '') return { node, error: report.error.slice(0, 300) };
  // An empty report must not be taken for a chain without a plan.
  if (report.height === 0n || report.network === '') return { node, error: 'its agent sent an incomplete report' };
  return { node, reading: readingOf(report) };
}

/** Text is made storable here, so that a plan compares equal to its stored form. */
function readingOf(report: GovernanceReport): GovernanceReading {
  return {
    network: storableText(report.network, 100),
    height: numberOf(report.height),
    blockTime: numberOf(report.blockTimeMs),
    // Before SDK 0.43 a plan could have a time instead.
    plan: report.plan?.height ? planOf(report.plan) : null,
    knownPlanApplied: report.knownPlanApplied,
    proposals: report.proposals.flatMap(({ id, title, summary, votingEndsMs, plan, ...rest }): UpgradeProposal[] => {
      const status = PROPOSAL_STATUSES.find((known) => known === rest.status);
      if (status === undefined) return [];
      const texts = { title: storableText(title), summary: storableText(summary) };
      const votingEndsAt = votingEndsMs > 0n && votingEndsMs < LATEST_TIME ? Number(votingEndsMs) : null;
      return [{ id: numberOf(id), status, ...texts, votingEndsAt, plan: plan ? planOf(plan) : null }];
    }),
    removedProposals: report.removedProposals.map(numberOf),
    lastProposal: report.lastProposal === undefined ? null : numberOf(report.lastProposal),
    moreProposals: report.moreProposals,
    proposalsError: report.proposalsError.slice(0, 300) || null,
  };
}

const LATEST_TIME = Date.UTC(9999, 0);

function planOf({ name, height, info, appVersion }: WirePlan): ChainPlan {
  const texts = { name: storableText(name), info: storableText(info) };
  return { ...texts, height: numberOf(height), appVersion: numberOf(appVersion) || null };
}

/** Anyone can propose a height of 2^63 − 1. */
function numberOf(value: bigint): number {
  return Math.min(Number(value), Number.MAX_SAFE_INTEGER);
}
