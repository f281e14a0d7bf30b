import type { ChosenDraft } from './choose-draft.ts';
import type { CalendarEntry } from './evaluate-upgrade.ts';

/** What can vouch for a draft's files in place of a person. */
export const DRAFT_PROOFS = ['signed_release', 'governance_plan'] as const;
export type DraftProof = (typeof DRAFT_PROOFS)[number];

type Facts = Pick<CalendarEntry, 'standing' | 'draft'>;

/** What vouches for every file of an upgrade's draft. Nothing that an API key can send counts. */
export function draftProofs({ draft, standing }: Facts): DraftProof[] {
  if (draft === null) return [];
  // A signature does not cover the version that its announcer claims, so a key could bring back any old release.
  const isSigned = draft.source !== 'api' && draft.files.every(({ verified }) => verified === true);
  const proven = { signed_release: isSigned, governance_plan: isVotedOn(draft, standing) };
  return DRAFT_PROOFS.filter((proof) => proven[proof]);
}

/** The chain has not voted on a checksum that was looked up, accepted, or read from a file that could have changed. */
function isVotedOn({ files }: ChosenDraft, standing: Facts['standing']): boolean {
  const plan = currentPlan(standing);
  if (plan === undefined || plan.problems?.some(({ code }) => code === 'plan_info_unchecked')) return false;
  return files.every(
    ({ platform, checksum, files: further = [] }) =>
      checksum !== null &&
      further.length === 0 &&
      plan.draft?.files.some((voted) => voted.platform === platform && voted.checksum === checksum),
  );
}

function currentPlan(standing: Facts['standing']): Facts['standing'][number] | undefined {
  return standing.find(
    ({ source, currentPlan, status }) => source === 'governance' && currentPlan && status === 'scheduled',
  );
}

/**
 * Why a draft may become a manifest without a person's signature, or else why not.
 * @param accepted `trust.drafts` of the chain's profile
 */
export function trustInDraft(
  entry: Facts & { readonly progress: { readonly total: number } },
  accepted: readonly DraftProof[],
): { readonly proof: DraftProof } | { readonly why: string } {
  const all = draftProofs(entry);
  // A node that lies about the plan harms only itself if it is the only one.
  const isHearsay =
    entry.progress.total > 1 && currentPlan(entry.standing)?.problems?.some(({ code }) => code === 'plan_unconfirmed');
  const proofs = all.filter((proof) => proof !== 'governance_plan' || !isHearsay);
  const proof = proofs.find((one) => accepted.includes(one));
  if (proof !== undefined) return { proof };
  if (proofs[0] !== undefined) {
    const what =
      proofs[0] === 'signed_release' ? 'It is signed by a pinned key' : "The chain's plan names its checksums";
    return { why: `${what}; to trust that, add ${proofs[0]} to trust.drafts in the chain's profile.yaml.` };
  }
  if (all.length > 0) return { why: 'Only one node has reported its plan; a second one must confirm it.' };
  if (entry.draft?.source === 'api')
    return { why: 'It was announced with an API key, which cannot vouch for a binary.' };
  return {
    why: "No pinned key is known to have signed its files, and the chain's plan does not name their checksums.",
  };
}
