import { type Reason, reason } from '../reasons/reasons.ts';
import { hasSuffix, versionStep } from '../release/find/compare-versions.ts';
import { parseDuration } from '../time/duration-text.ts';
import { isoTime } from '../time/iso-time.ts';
import type { AutomaticFacts, NodeTypeFacts, ReleasePolicy } from './automatic-facts.ts';
import { forkBetween } from './fork-signs.ts';

/** Why a release does not start on these nodes now; null if it does. What waiting cannot fix is reported first. */
export function releaseHold(
  policy: ReleasePolicy,
  facts: AutomaticFacts,
  nodes: NodeTypeFacts,
  now: number,
): Reason | null {
  const version = facts.version ?? 'an unknown version';
  if (facts.prerelease || hasSuffix(version)) return reason('automatic_prerelease', { version });
  return (
    downgradeHold(facts, nodes) ??
    stepHold(policy, facts, version, nodes) ??
    forkHold(facts, version, nodes) ??
    filesHold(facts, nodes) ??
    cooldownHold(policy, facts, now) ??
    precedentHold(policy, facts, now) ??
    (facts.forkAhead === null ? null : reason('automatic_fork_ahead', { fork: facts.forkAhead })) ??
    (facts.chainOwner && reason('automatic_chain_busy', { rollout: facts.chainOwner.id }))
  );
}

/** A rollout compares hashes, not versions, so it would also replace a newer binary. */
export function downgradeHold({ version, scheme }: AutomaticFacts, { versions }: NodeTypeFacts): Reason | null {
  const running = versions.find((one) => versionStep(one, version, scheme) === 'downgrade');
  return running ? reason('automatic_downgrade', { running, version: version ?? '' }) : null;
}

function stepHold(
  { up_to }: ReleasePolicy,
  { scheme }: AutomaticFacts,
  version: string,
  { versions }: NodeTypeFacts,
): Reason | null {
  const steps = versions.map((running) => versionStep(running, version, scheme));
  if (steps.includes('major')) return reason('automatic_not_covered', { what: 'major releases' });
  if (steps.includes('minor') && up_to === 'patch') return reason('automatic_not_covered', { what: 'minor releases' });
  if (!steps.includes('unknown')) return null;
  const running = versions[steps.indexOf('unknown')] ?? 'an unknown version';
  return reason('automatic_version_unknown', { version, running });
}

function forkHold(
  { forkSigns, scheme }: AutomaticFacts,
  version: string,
  { versions, manifest }: NodeTypeFacts,
): Reason | null {
  const why = manifest?.fork
    ? `the manifest ${manifest.upgradeId} declares one`
    : versions.map((running) => forkBetween(forkSigns, running, version, scheme)).find((sign) => sign !== null)?.why;
  return why === undefined ? null : reason('automatic_may_be_fork', { why });
}

/** Why the files that these nodes would install are not verified, unchanged ones; null if they are. */
export function filesHold({ draft, verifiesSignatures }: AutomaticFacts, { manifest }: NodeTypeFacts): Reason | null {
  if (draft?.changed) return reason('automatic_files_replaced');
  if (manifest === null && !draft?.usable) return reason('automatic_no_binary');
  if ((manifest ?? draft)?.verified) return null;
  if (!(manifest?.artifactsSigned ?? draft?.signed))
    return reason('automatic_unsigned', { why: 'it has no signature' });
  if (verifiesSignatures) return null;
  return reason('automatic_unsigned', {
    why: "no pinned key has verified its signature, and the chain's runtime.yaml does not require signatures",
  });
}

function cooldownHold({ cooldown }: ReleasePolicy, { knownSince }: AutomaticFacts, now: number): Reason | null {
  const until = endOf(knownSince, cooldown);
  return until > now ? reason('automatic_cooldown', { until: isoTime(until) }) : null;
}

function precedentHold({ after }: ReleasePolicy, facts: AutomaticFacts, now: number): Reason | null {
  for (const { chain, soak } of after.filter(({ chain }) => chain !== facts.chain)) {
    const { completedAt = null, troubled = false } = facts.precedents.get(chain) ?? {};
    if (troubled) return reason('automatic_waiting_for_chain', { chain, why: 'has had trouble with this version' });
    if (completedAt === null) {
      return reason('automatic_waiting_for_chain', { chain, why: 'has not completed a rollout of this version' });
    }
    const until = endOf(completedAt, soak);
    if (until > now) return reason('automatic_soaking', { chain, until: isoTime(until) });
  }
  return null;
}

const LATEST_TIME = Date.UTC(9999, 0);

function endOf(start: number, duration: string): number {
  return Math.min(start + (parseDuration(duration) ?? Number.POSITIVE_INFINITY), LATEST_TIME);
}

/** Why a governance plan is not staged on these nodes now; null if it is. */
export function planHold(facts: AutomaticFacts, nodes: NodeTypeFacts): Reason | null {
  if (facts.prerelease) return reason('automatic_prerelease', { version: facts.version ?? 'Its version' });
  return (
    downgradeHold(facts, nodes) ??
    (facts.isCurrentPlan ? null : reason('automatic_vote_open')) ??
    binaryHold(facts, nodes) ??
    ownerHold(facts, nodes)
  );
}

/** The chain vouches for the checksums in its plan, and an operator for a manifest. Any other draft is a release. */
function binaryHold(facts: AutomaticFacts, nodes: NodeTypeFacts): Reason | null {
  const { manifest } = nodes;
  const { draft, manifestMismatch } = facts;
  if (manifest !== null) {
    if (manifest.fork?.height === facts.height) return null;
    return reason('automatic_manifest_mismatch', { why: `Manifest ${manifest.upgradeId} does not declare this fork.` });
  }
  if (manifestMismatch !== null) return reason('automatic_manifest_mismatch', { why: manifestMismatch });
  return draft?.usable && draft.namedByPlan ? null : filesHold(facts, nodes);
}

/** Unlike a release, a fork does not wait, so a person must hear of a rollout that is in its way. */
function ownerHold({ chainOwner }: AutomaticFacts, { nodeType }: NodeTypeFacts): Reason | null {
  if (chainOwner === null) return null;
  if (chainOwner.ending) return reason('automatic_chain_busy', { rollout: chainOwner.id });
  return reason('automatic_fork_blocked', { rollout: chainOwner.id, type: nodeType });
}
