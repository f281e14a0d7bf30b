import { isOverridden, type RuleOverride } from '../../policy/rule-override.ts';
import { type Reason, reason } from '../../reasons/reasons.ts';
import {
  ageStart,
  cooldownEnd,
  foreignArtifacts,
  isSignerUntrusted,
  type TrustFacts,
  unsignedArtifacts,
} from '../../release/trust-rules.ts';
import { isoTime } from '../../time/iso-time.ts';
import type { RolloutSnapshot } from '../snapshot/rollout-snapshot.ts';
import { type Hold, OPEN, oncePerDecision, type StartGate, wait } from './start-gate.ts';

const HOUR_MS = 3_600_000;

/**
 * Checks the chain's trust rules again before a rollout's first node, since they may have become stricter and the
 * release may have become old enough. They are not checked once a node has started.
 */
export const trust: StartGate = (_candidate, { snapshot, now }) => beforeTheFirst(snapshot, now);

const beforeTheFirst = oncePerDecision((snapshot: RolloutSnapshot, now) => {
  const releases = releasesOf(snapshot);
  if (releases.length === 0 || hasBegun(snapshot)) return OPEN;
  return wait(...releases.flatMap((facts) => trustHolds(facts, now)));
});

function releasesOf({ trust: own, followerTrust = [] }: RolloutSnapshot): readonly TrustFacts[] {
  return own ? [own, ...followerTrust] : followerTrust;
}

/** Whether the rollout has started no node and still needs a second person's approval. */
export function startApprovalDue(snapshot: RolloutSnapshot): boolean {
  const { direction } = snapshot.rollout;
  return direction === 'upgrade' && releasesOf(snapshot).some(approvalHold) && !hasBegun(snapshot);
}

function hasBegun({ nodes }: RolloutSnapshot): boolean {
  return nodes.some(({ attemptCount }) => attemptCount > 0);
}

/** Whether the release satisfies every trust rule of the chain that is not overridden. */
export function isTrusted(facts: TrustFacts, overrides: readonly RuleOverride[], now: number): boolean {
  return standingTrustHolds(facts, overrides, now).length === 0;
}

/** The trust rules that the release fails and that are not overridden. */
export function standingTrustHolds(facts: TrustFacts, overrides: readonly RuleOverride[], now: number): Hold[] {
  return trustHolds(facts, now).filter(({ rule }) => rule === undefined || !isOverridden(rule, overrides, now));
}

/**
 * Every trust rule that the release currently fails. A missing signature cannot be overridden, because hosts require it
 * too. Neither can an approval, because anyone who could override it can give it.
 */
function trustHolds(facts: TrustFacts, now: number): Hold[] {
  const holds: Hold[] = [];
  const unsigned = unsignedArtifacts(facts);
  if (unsigned.length > 0) holds.push({ reason: reason('signature_demanded', { url: listed(unsigned) }) });
  if (isSignerUntrusted(facts)) {
    const signer = facts.manifest?.key ?? null;
    const who = signer === null ? 'no key' : `minisign key ${signer}`;
    holds.push({ reason: reason('manifest_signer_untrusted', { signer: who }) });
  }
  const foreign = foreignArtifacts(facts, facts.artifacts);
  if (foreign.length > 0) {
    const why = reason('origin_not_allowed', { url: listed(foreign) });
    holds.push({ reason: why, rule: { name: 'trust/origin', persons: 2 } });
  }
  const tooYoung = cooldownReason(facts, now);
  if (tooYoung !== null) holds.push({ ...tooYoung, rule: { name: 'trust/cooldown', persons: 2 } });
  const approval = approvalHold(facts);
  if (approval !== null) holds.push(approval);
  return holds;
}

function approvalHold(facts: TrustFacts | null): Hold | null {
  const { approval = null } = facts ?? {};
  if (approval === null || approval.approvedBy !== null) return null;
  return { reason: reason('start_approval_needed', { creator: approval.creator }) };
}

/** Why a release is too new, and until when; null if it is old enough. */
export function cooldownReason(facts: TrustFacts, now: number): { reason: Reason; until: number } | null {
  const until = cooldownEnd(facts, now);
  if (until === null) return null;
  const { at, known } = ageStart(facts, now);
  const hours = Math.round(((facts.rules.minimumAgeMs ?? 0) / HOUR_MS) * 100) / 100;
  const params = { known, since: isoTime(at), hours, until: isoTime(until) };
  return { reason: reason('release_too_young', params), until };
}

function listed(artifacts: readonly { readonly url: string }[]): string {
  return artifacts.map(({ url }) => url).join(', ');
}
