import type { KnownFork } from '../fork/known-fork.ts';
import type { ChosenDraft } from './choose-draft.ts';
import type { Claim } from './claims.ts';
import type { MergedUpgrade } from './merge-claims.ts';

/** How the release of a fork is recognized. */
export type ForkRelease = Pick<KnownFork, 'authority' | 'versions' | 'checksums' | 'scheme'>;

/**
 * Everything that names the release of an upgrade at a height, including fixes of it.
 * @returns null if the upgrade is no fork. A rollout that is merely scheduled for a height makes none.
 */
export function forkReleaseOf(
  { plan, height }: MergedUpgrade,
  standing: readonly Claim[],
  draft: ChosenDraft | null,
  scheme: ForkRelease['scheme'],
): ForkRelease | null {
  if (plan === null && height === null) return null;
  const naming = standing.filter((claim) =>
    claim.origin === 'rollout' ? claim.plan !== null : claim.announcement !== undefined || claim.height !== null,
  );
  if (naming.length === 0) return null;
  const announced = naming.flatMap(({ announcement }) => announcement?.source ?? []);
  const drafted = draft?.files.flatMap(({ checksum }) => checksum ?? []) ?? [];
  return {
    authority: announced.includes('governance') ? 'governance' : announced.length > 0 ? 'announcement' : 'operator',
    versions: [...new Set(naming.flatMap(({ version }) => version ?? []))].sort(),
    checksums: [...new Set([...drafted, ...naming.flatMap(({ manifest }) => manifest?.checksums ?? [])])].sort(),
    ...(scheme && { scheme }),
  };
}
