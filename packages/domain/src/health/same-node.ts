import { reason } from '../reasons/reasons.ts';
import type { SigningKeys } from '../signing/signing.ts';
import { isValidator } from '../signing/signing-status.ts';
import type { HealthCriterion, HealthInput, HealthReading } from './health-input.ts';

/** A restart may rewind to the last flushed state or snapshot. On a young chain, half of it is too much. */
const REWIND_BLOCKS = { always: 20, atMost: 10_000 } as const;

/** The keys before and now, if a validator's have changed. Getting back the keys that it had lost is no change. */
function keyChange({ signing }: HealthReading, { baseline, policy }: HealthInput): [SigningKeys, SigningKeys] | null {
  const before = baseline?.signing;
  if (!before?.keys || !signing?.keys) return null;
  if ([before.keys.identity, before.signedAs?.identity].includes(signing.keys.identity)) return null;
  // A CometBFT node that is no validator makes up a key whenever it finds none.
  const matters = policy.expectsSigning || before.isValidator || isValidator(signing) || signing.unit === 'epoch';
  return matters ? [before.keys, signing.keys] : null;
}

/** `added`: it may now sign with a key that another host uses. */
function kindOfKeyChange(reading: HealthReading, input: HealthInput): 'added' | 'missing' | 'replaced' | null {
  const change = keyChange(reading, input);
  if (change === null) return null;
  const [before, now] = change;
  if (now.count < before.count) return 'missing';
  return now.count > before.count || reading.signing?.standing === 'active' ? 'added' : 'replaced';
}

function keyCriterion(kind: 'added' | 'missing' | 'replaced', decisiveMs: number): HealthCriterion {
  return {
    decisiveMs,
    fails: (reading, input) => kindOfKeyChange(reading, input) === kind,
    reasonOf: (reading, input) => {
      const [before, now] = keyChange(reading, input) ?? [];
      const text = (keys?: SigningKeys): string =>
        before?.count === now?.count
          ? `the identity ${keys?.identity}`
          : `${keys?.count} key${keys?.count === 1 ? '' : 's'}`;
      return reason(kind === 'added' ? 'keys_added' : 'keys_changed', { before: text(before), now: text(now) });
    },
  };
}

function newlyUnwell({ othersUnwell = [] }: HealthReading, { baseline, policy }: HealthInput): readonly string[] {
  return policy.toleratesDegraded ? [] : othersUnwell.filter((name) => baseline?.othersWell?.includes(name));
}

/** The criteria by which the node after an upgrade is the one from before it. */
export const SAME_NODE_CRITERIA = {
  network: {
    decisiveMs: 0,
    fails: ({ network }, { baseline, policy }) => {
      // A fork may start a new chain ID.
      const mayChange = policy.kind === 'fork' || policy.resyncs;
      return !mayChange && Boolean(network && baseline?.network) && network !== baseline?.network;
    },
    reasonOf: ({ network }, { baseline }) =>
      reason('network_changed', { before: baseline?.network ?? '?', now: network ?? '?' }),
  },
  keys_added: keyCriterion('added', 0),
  keys_replaced: keyCriterion('replaced', 0),
  // Some clients answer while they are still decrypting their keystores.
  keys_missing: keyCriterion('missing', 30_000),
  jailed: {
    decisiveMs: 0,
    fails: ({ signing }, { baseline, policy }) =>
      !policy.isRollback &&
      baseline?.signing?.mustSign === true &&
      baseline.signing.standing === 'active' &&
      (signing?.status === 'jailed' || signing?.status === 'slashed'),
    reasonOf: ({ signing }) => reason('stopped_signing', { cause: `it is ${signing?.status}` }),
  },
  // A validator with a third of the power halts its chain when it stops signing, so no commit shows its misses.
  own_vote: {
    decisiveMs: 30_000,
    fails: ({ ownVote }, { baseline }) =>
      ownVote === false && baseline?.signing?.mustSign === true && baseline.heightGrowing,
    reasonOf: () => reason('stopped_signing', { cause: 'the chain stands still, and its vote is missing' }),
  },
  height_kept: {
    fails: ({ height }, { baseline, policy }) => {
      const before = baseline?.height ?? null;
      if (height === null || before === null || policy.resyncs || policy.isRollback) return false;
      return before - height > Math.max(REWIND_BLOCKS.always, Math.min(REWIND_BLOCKS.atMost, before / 2));
    },
    reasonOf: ({ height }, { baseline }) =>
      reason('height_lost', { before: baseline?.height ?? '?', now: height ?? '?' }),
  },
  others_well: {
    fails: (reading, input) => newlyUnwell(reading, input).length > 0,
    reasonOf: (reading, input) =>
      reason('other_component_unhealthy', { binary: newlyUnwell(reading, input).join(', ') }),
  },
} as const satisfies Readonly<Record<string, HealthCriterion>>;
