import { isSameHeight } from '../fork/fork-position.ts';
import { isSameVersion, type VersionScheme } from '../release/find/version-scheme.ts';
import { bareVersion } from '../release/import/version-text.ts';
import { isEndedRollout } from '../state/rollout-status.ts';
import type { CalendarFacts, ManifestFacts, RolloutFacts, UpgradeIdentity } from './calendar-facts.ts';
import type { AnnouncementStatus, RecordedAnnouncement } from './upgrade-announcement.ts';

/** Who says that an upgrade is coming, most authoritative first. */
const ORIGINS = ['governance', 'api', 'manifest', 'rollout', 'registry', 'github'] as const;

/** What an announcement, a manifest or a rollout says about an upgrade. */
export interface Claim extends UpgradeIdentity {
  /** Unique within the chain. */
  readonly ref: string;
  readonly origin: (typeof ORIGINS)[number];
  readonly status: AnnouncementStatus;
  /** Whether it puts an upgrade in the calendar. Other claims only join one that is there. */
  readonly founds: boolean;
  /** The key of the upgrade that it was linked to. */
  readonly linkedKey?: string | undefined;
  readonly scheme?: VersionScheme | undefined;
  readonly announcement?: RecordedAnnouncement;
  readonly manifest?: ManifestFacts;
  readonly rollout?: RolloutFacts;
}

/** A total order, so that no result depends on the order in which claims arrived. */
export function byAuthority(a: Claim, b: Claim): number {
  const isPlan = (claim: Claim): number => Number(claim.announcement?.currentPlan === true);
  return ORIGINS.indexOf(a.origin) - ORIGINS.indexOf(b.origin) || isPlan(b) - isPlan(a) || (a.ref < b.ref ? -1 : 1);
}

export function claimsOf(facts: CalendarFacts): Claim[] {
  const announced = facts.announcements.map((announcement) => announcedClaim(announcement, facts.defaultBinary));
  const refs = new Set(announced.map(({ ref }) => ref));
  return [
    ...announced,
    ...facts.manifests.map(manifestClaim),
    ...facts.rollouts.map((rollout) => rolloutClaim(rollout, facts, refs)),
  ].map((claim) => ({ ...claim, scheme: facts.schemes?.[claim.binary] }));
}

function announcedClaim(announcement: RecordedAnnouncement, defaultBinary: string): Claim {
  const { source, key, status, binary, plan = null, version, height = null, resolved } = announcement;
  return {
    ref: `${source}:${key}`,
    origin: source,
    status,
    founds: true,
    binary: binary ?? defaultBinary,
    plan,
    version: version ?? resolved?.version ?? null,
    height,
    announcement,
  };
}

function manifestClaim(manifest: ManifestFacts): Claim {
  const { upgradeId, binary, plan, version, height, adopted } = manifest;
  const founds = height !== null && !adopted;
  const ref = `manifest:${upgradeId}`;
  return { ref, origin: 'manifest', status: 'scheduled', founds, binary, plan, version, height, manifest };
}

function rolloutClaim(rollout: RolloutFacts, { stored }: CalendarFacts, announced: ReadonlySet<string>): Claim {
  const { id, binary, plan, version, height, startAt, status, upcomingId } = rollout;
  const linked = stored.find((entry) => entry.id === upcomingId);
  // A linked rollout follows its announcements, and stands alone only once their source was switched off.
  const follows =
    linked !== undefined && (linked.state === 'cancelled' || linked.members.some((ref) => announced.has(ref)));
  const stands = !isEndedRollout(status) || status === 'completed' || status === 'failed';
  const founds = (height ?? startAt) !== null && stands && !follows;
  const claim = { ref: `rollout:${id}`, founds, binary, plan, version, height, linkedKey: linked?.key, rollout };
  return { ...claim, origin: 'rollout', status: 'scheduled' };
}

/** The claims about one upgrade. Its plan and height are those of the claim that founded it. */
export interface MergedUpgrade extends Omit<UpgradeIdentity, 'version'> {
  readonly key: string;
  readonly claims: Claim[];
}

const LIVELINESS: Readonly<Record<AnnouncementStatus, number>> = { scheduled: 2, proposed: 1, cancelled: 0 };

/**
 * Groups claims by upgrade. The most specific and authoritative claims found upgrades, and the rest join the one that
 * fits best. Two plans never merge: one that comes back at another height is another upgrade.
 */
export function mergeClaims(claims: readonly Claim[]): MergedUpgrade[] {
  const upgrades = new Map<string, MergedUpgrade>();
  for (const claim of claims.toSorted((a, b) => turnOf(a) - turnOf(b) || byAuthority(a, b))) {
    const key = keyOf(claim);
    const home = upgrades.get(claim.linkedKey ?? '') ?? bestHome(claim, [...upgrades.values()]) ?? upgrades.get(key);
    if (home !== undefined) home.claims.push(claim);
    else if (claim.founds)
      upgrades.set(key, { key, binary: claim.binary, plan: claim.plan, height: claim.height, claims: [claim] });
  }
  for (const upgrade of upgrades.values()) upgrade.claims.sort(byAuthority);
  return [...upgrades.values()];
}

/** What the most authoritative origin says. The chain's current plan overrules a proposal that has passed. */
export function statusOf({ claims }: MergedUpgrade): AnnouncementStatus {
  const founders = claims.filter(({ founds }) => founds).sort(byAuthority);
  const leading = founders.filter(({ origin }) => origin === founders[0]?.origin);
  const plans = leading.filter(({ announcement }) => announcement?.currentPlan);
  const says = (among: readonly Claim[], status: AnnouncementStatus): boolean =>
    among.some((claim) => claim.status === status);
  if (says(plans.length > 0 ? plans : leading, 'scheduled')) return 'scheduled';
  return says(leading, 'proposed') ? 'proposed' : 'cancelled';
}

/** The claims that may supply a version, files or text. Anyone can submit a proposal, so one that lost does not. */
export function standingClaims(upgrade: MergedUpgrade): Claim[] {
  const status = statusOf(upgrade);
  const plan = upgrade.claims.find((claim) => claim.announcement?.currentPlan && claim.status === status);
  return upgrade.claims.filter((claim) => {
    if (claim.origin !== 'governance') return LIVELINESS[claim.status] >= LIVELINESS[status];
    return claim === plan || status === 'cancelled' || claim.status === status;
  });
}

/** Plan names are compared as Cosmovisor does, without case. */
export function isSamePlan(a: string | null, b: string | null): boolean {
  return a !== null && a.toLowerCase() === b?.toLowerCase();
}

/** Whether a claim names the upgrade's height. */
export function isAtHeight({ height, origin }: Claim, upgrade: MergedUpgrade): boolean {
  if (height === null || upgrade.height === null) return false;
  return origin === 'rollout' ? isSameHeight(upgrade.height, height) : height === upgrade.height;
}

function turnOf({ founds, origin, plan, height }: Claim): number {
  if (!founds) return 5;
  if (height === null) return plan === null ? 4 : 3;
  if (origin === 'governance') return 0;
  return plan === null ? 2 : 1;
}

function keyOf({ ref, binary, plan, version, height }: Claim): string {
  if (plan !== null || height !== null) return JSON.stringify([binary, plan?.toLowerCase() ?? null, height]);
  return JSON.stringify([binary, version === null ? ref : bareVersion(version)]);
}

function bestHome(claim: Claim, upgrades: readonly MergedUpgrade[]): MergedUpgrade | undefined {
  const scored = upgrades.flatMap((upgrade) => {
    const fit = upgrade.binary === claim.binary ? fitOf(claim, upgrade) : 0;
    return fit === 0 ? [] : [{ upgrade, fit, life: LIVELINESS[statusOf(upgrade)] }];
  });
  return scored.sort((a, b) => b.fit - a.fit || b.life - a.life || (b.upgrade.height ?? 0) - (a.upgrade.height ?? 0))[0]
    ?.upgrade;
}

/** How well a claim fits an upgrade of its component; 0 if it is about another. */
function fitOf(claim: Claim, upgrade: MergedUpgrade): number {
  if (claim.height !== null) return claim.origin === 'governance' ? 0 : fitByHeight(claim, upgrade);
  if (claim.plan !== null) return Number(isSamePlan(claim.plan, upgrade.plan));
  const isCancelled = statusOf(upgrade) === 'cancelled';
  // A deadline of its own makes it more than the binary of a cancelled fork.
  if (isCancelled && (claim.announcement?.dueAt ?? claim.rollout?.startAt ?? null) !== null) return 0;
  const versions = standingClaims(upgrade).flatMap(({ version, founds }) => (founds && version ? [version] : []));
  const names = versions.length > 0 ? versions : [upgrade.plan];
  return Number(names.some((name) => isSameVersion(name, claim.version, claim.scheme)));
}

function fitByHeight(claim: Claim, upgrade: MergedUpgrade): number {
  const samePlan = isSamePlan(claim.plan, upgrade.plan);
  const isLive = statusOf(upgrade) !== 'cancelled';
  if (isAtHeight(claim, upgrade)) {
    if (samePlan) return isLive ? 4 : 2;
    // The registry's names are not always the plan's, and a wrong name in a manifest must be reported.
    return Number(claim.plan === null || (claim.origin !== 'api' && isLive));
  }
  // The chain has moved the plan. A rollout stays with the height that it would swap at.
  const mayFollow = claim.origin !== 'rollout' && upgrade.claims.some(({ origin }) => origin === 'governance');
  return samePlan && isLive && mayFollow ? 3 : 0;
}
