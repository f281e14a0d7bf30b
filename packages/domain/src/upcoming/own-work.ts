import { isEndedRollout } from '../state/rollout-status.ts';
import { isHeightReached, type ManifestFacts, oldestFirst, type RolloutFacts } from './calendar-facts.ts';
import type { ChosenDraft } from './choose-draft.ts';
import type { Claim } from './claims.ts';
import { isAtHeight, isSamePlan, type MergedUpgrade } from './merge-claims.ts';
import type { UpgradeProblem } from './upgrade-announcement.ts';

/** The manifests and rollouts that would carry out an upgrade, and why others that name it would not. */
export interface OwnWork {
  readonly manifests: readonly ManifestFacts[];
  /** Oldest first. */
  readonly rollouts: readonly RolloutFacts[];
  readonly problems: readonly UpgradeProblem[];
}

export function ownWorkOf(upgrade: MergedUpgrade, draft: ChosenDraft | null, bestHeight: number | null): OwnWork {
  const isReached = isHeightReached(upgrade, bestHeight);
  const fits = (claim: Claim): boolean => isReached || fitsFork(claim, upgrade);
  const fitting = upgrade.claims.filter(fits);
  const all = fitting.flatMap(({ manifest }) => manifest ?? []);
  const written = all.filter(({ adopted }) => !adopted);
  const adopted = all.filter(
    (manifest) =>
      manifest.adopted &&
      isOfDraft(manifest, draft) &&
      !written.some(({ nodeType }) => nodeType === null || nodeType === manifest.nodeType),
  );
  const rollouts = fitting.flatMap(({ rollout }) => rollout ?? []).sort(oldestFirst);
  const isActive = ({ status }: RolloutFacts): boolean => !isEndedRollout(status);
  const misfits = upgrade.claims.filter((claim) => {
    if (fits(claim)) return false;
    // A rollout can add the height that its manifest lacks.
    return claim.rollout ? isActive(claim.rollout) : claim.manifest?.adopted === false && !rollouts.some(isActive);
  });
  return { manifests: [...written, ...adopted], rollouts, problems: misfits.map((claim) => misfit(claim, upgrade)) };
}

/** A binary that is installed before its plan's height crashes, and one that waits for another plan is never swapped. */
function fitsFork(claim: Claim, upgrade: MergedUpgrade): boolean {
  if (upgrade.plan === null || upgrade.height === null) return true;
  return isAtHeight(claim, upgrade) && (claim.plan === null || isSamePlan(claim.plan, upgrade.plan));
}

function isOfDraft({ checksums }: ManifestFacts, draft: ChosenDraft | null): boolean {
  if (draft === null) return false;
  const drafted = draft.files.flatMap(({ checksum, files = [] }) => [
    checksum,
    ...files.flatMap((file) => file.checksum ?? []),
  ]);
  return checksums.length === drafted.length && drafted.every((checksum) => checksums.includes(checksum ?? ''));
}

function misfit({ origin, manifest, rollout, plan, height }: Claim, upgrade: MergedUpgrade): UpgradeProblem {
  const what = manifest ? `Manifest ${manifest.upgradeId}` : `Rollout ${rollout?.id}`;
  const has = height === null ? 'has no fork' : `is for ${plan === null ? '' : `plan "${plan}" at `}height ${height}`;
  const message = `${what} ${has}, but the upgrade is plan "${upgrade.plan}" at height ${upgrade.height}.`;
  return { code: `${origin}_mismatch`, message, stops: false };
}
