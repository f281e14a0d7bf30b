import { archiveKind, readAnnouncedChecksum, releaseInAddress } from '../release/import/announcement.ts';
import { evaluateAnnouncement } from '../release/import/evaluate-announcement.ts';
import type { ImportDefect, ImportDefectCode } from '../release/import/import-defects.ts';
import { isKnownPlatform } from '../release/import/platform-name.ts';
import { type PlanBinaries, planAnnouncement, readPlanInfo } from '../release/import/upgrade-plan.ts';
import type { DraftFile, UpgradeAnnouncement, UpgradeProblem } from '../upcoming/upgrade-announcement.ts';
import {
  type ChainPlan,
  type GovernanceReading,
  type GovernanceState,
  type UpgradeProposal,
  wasApplied,
} from './governance-state.ts';

/** Where a defect of a plan is. */
export const INFO_PLACE = { file: 'plan', field: 'info' } as const;

/** The plan's name identifies the upgrade, and the calendar reports a missing checksum itself. */
const NOT_REPORTED: readonly ImportDefectCode[] = ['version_missing', 'checksum_missing'];
/** The host verifies every download as SHA-256, and refuses plain HTTP unless its own configuration allows it. */
const LEFT_TO_THE_HOST: readonly ImportDefectCode[] = ['checksum_without_algorithm', 'url_not_https'];

export interface DraftOptions {
  /** The binary's name inside an archive, if the profile has it. */
  readonly member: string | null;
  /** What an `info` that is a URL has led to; undefined if it was not fetched. */
  readonly fetched: (info: string) => PlanBinaries | undefined;
}

export type PlanDraft = Pick<UpgradeAnnouncement, 'version' | 'draft' | 'problems'>;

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

/** What a plan's `info` gives for a manifest. The version is known only if its URLs name one release. */
export function planDraft(plan: ChainPlan, { member, fetched }: DraftOptions): PlanDraft {
  if (plan.appVersion !== null) return {};
  const info = plan.info.trim();
  const read = readPlanInfo(info, INFO_PLACE);
  const binaries =
    read.kind === 'binaries' ? read : read.kind === 'unusable' ? { files: [], defects: [read.defect] } : fetched(info);
  if (binaries === undefined) {
    const message = `The plan's info is the URL ${info}. Set watch.governance.info_url to have it read.`;
    return { problems: [{ code: 'plan_info_not_read', message, stops: false }] };
  }
  const linux = binaries.files.filter(({ platform }) => platform.startsWith('linux/') && isKnownPlatform(platform));
  const version = linux.map(({ url }) => releaseInAddress(url)).find((tag) => tag !== null) ?? null;
  const announcement = planAnnouncement({ ...plan, place: INFO_PLACE }, binaries, version);
  const wishes = {
    platforms: [],
    members: member === null ? {} : { '*': member },
    allowPrerelease: true,
    verify: false,
  };
  const { defects } = evaluateAnnouncement(announcement, wishes);
  const files = linux.map(
    ({ platform, url, checksum }): DraftFile => ({
      platform,
      url,
      checksum: checksum && readAnnouncedChecksum(checksum.text).checksum,
      ...(member !== null && archiveKind(url) === 'archive' && { member }),
    }),
  );
  return {
    version: version?.slice(version.lastIndexOf('/') + 1) ?? null,
    draft: files.length === 0 ? null : { files },
    problems: defects.filter(({ code }) => !NOT_REPORTED.includes(code)).map((one) => problemOf(one, files.length > 0)),
  };
}

/** Without files there is no draft to stop. */
function problemOf({ code, message, stops }: ImportDefect, hasFiles: boolean): UpgradeProblem {
  return { code, message, stops: stops && hasFiles && !LEFT_TO_THE_HOST.includes(code) };
}
