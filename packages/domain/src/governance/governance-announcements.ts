import type { UpgradeAnnouncement, UpgradeProblem } from '../upcoming/upgrade-announcement.ts';
import {
  type ChainPlan,
  type GovernanceReading,
  type GovernanceState,
  type UpgradeProposal,
  wasApplied,
} from './governance-state.ts';
import { type DraftOptions, planDraft } from './plan-draft.ts';

export interface AnnouncementOptions extends DraftOptions {
  readonly binary: string;
}

export interface GovernanceStep {
  readonly before: GovernanceState | null;
  readonly reading: GovernanceReading;
  readonly after: GovernanceState;
}

/**
 * The announcements of a new state, and the last word on those that it no longer has: what was applied stays
 * scheduled, and the rest is cancelled.
 */
export function governanceAnnouncements(
  { before, reading, after }: GovernanceStep,
  options: AnnouncementOptions,
): UpgradeAnnouncement[] {
  const current = announcementsOf(after, options);
  if (before === null) return current;
  // A proposal may pass and be applied between two polls.
  const reached = reading.proposals
    .filter(({ status, plan }) => status === 'passed' && plan !== null && plan.height <= reading.height)
    .map(proposalKey);
  const ended = announcementsOf(before, options)
    .filter(({ key }) => !current.some((one) => one.key === key))
    .map((one): UpgradeAnnouncement => {
      const isApplied = one.status === 'scheduled' ? wasApplied(before, reading) : reached.includes(one.key);
      return { ...one, status: isApplied ? 'scheduled' : 'cancelled' };
    });
  return [...current, ...ended];
}

/** The plans that are announced. A proposal that still collects its deposit is not: spam rarely gets further. */
export function announcedPlans({ plan, proposals }: GovernanceState): ChainPlan[] {
  return [plan, ...proposals.filter(isAnnounced).map((one) => one.plan)].filter((one) => one !== null);
}

function isAnnounced({ status }: UpgradeProposal): boolean {
  return status === 'voting' || status === 'passed';
}

function proposalKey({ id }: UpgradeProposal): string {
  return `proposal/${id}`;
}

const UNCONFIRMED: UpgradeProblem = {
  code: 'plan_unconfirmed',
  message: 'Only one node could be asked for this plan, so nothing confirms it.',
  stops: false,
};

function announcementsOf(state: GovernanceState, options: AnnouncementOptions): UpgradeAnnouncement[] {
  const { plan, proposals, isConfirmed = true } = state;
  const proposed = proposals.filter(isAnnounced).flatMap((one): UpgradeAnnouncement[] => {
    if (one.plan === null) return [];
    const status = one.status === 'passed' ? 'scheduled' : 'proposed';
    return [{ key: proposalKey(one), status, ...ofPlan(one.plan, options), ...ofProposal(one) }];
  });
  if (plan === null) return proposed;
  const origin = proposals.find(({ status }) => status === 'passed');
  const fields = ofPlan(plan, options);
  const current: UpgradeAnnouncement = {
    key: `plan/${plan.name || `app-version-${plan.appVersion}`}@${plan.height}`,
    status: 'scheduled',
    currentPlan: true,
    ...fields,
    ...(origin && ofProposal(origin)),
    problems: [...(fields.problems ?? []), ...proposals.flatMap(threatOf), ...(isConfirmed ? [] : [UNCONFIRMED])],
  };
  return [current, ...proposed];
}

function ofPlan(plan: ChainPlan, options: AnnouncementOptions): Omit<UpgradeAnnouncement, 'key' | 'status'> {
  const title = plan.appVersion === null ? null : `Application version ${plan.appVersion}`;
  return { binary: options.binary, plan: plan.name || null, height: plan.height, title, ...planDraft(plan, options) };
}

function ofProposal({ id, title, summary, votingEndsAt }: UpgradeProposal): Partial<UpgradeAnnouncement> {
  return { title: `Proposal ${id}${title && `: ${title}`}`, notes: summary, votingEndsAt };
}

function threatOf({ id, status, plan }: UpgradeProposal): UpgradeProblem[] {
  if (status !== 'voting') return [];
  const [code, verb] = plan === null ? ['cancel_proposed', 'cancel'] : ['replacement_proposed', 'replace'];
  return [{ code, message: `Proposal ${id}, which is being voted on, would ${verb} this plan.`, stops: false }];
}
