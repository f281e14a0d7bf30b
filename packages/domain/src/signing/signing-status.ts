import type { Signing, SigningFacts, SigningStatus } from './signing.ts';
import { isSigned, MARKS, MISS_LIMIT, missedInARow, missesMost, readTurns, TURNS_KEPT, turnCount } from './turns.ts';

const GETS_NO_BLOCKS = 'it gets no new blocks';
const CATCHING_UP = 'it is catching up';

/** Whether a validator runs while its chain goes on without it. */
export function isCutOff(signing: Pick<Signing, 'cause'> | null): boolean {
  return signing?.cause?.startsWith(GETS_NO_BLOCKS) ?? false;
}

/** Whether it has caught up and has had no turn since, so that all its misses are from before. */
export function isJustBack(signing: Signing): boolean {
  return signing.firstTurn !== undefined && signing.standing === 'active' && !isCutOff(signing);
}

/** What the rest of the heartbeat says about the validator's node. */
export interface SignerNode {
  /** The component that signs is running. */
  readonly isRunning: boolean;
  /** It has had no new block for too long, so its view of the chain is old. */
  readonly isStuck: boolean;
  /** How many blocks its chain has gone on without it, while it gets none. */
  readonly leftBehind?: number;
  /** The other nodes are far ahead of it, so the signatures that it knows of are old. */
  readonly isFarBehind?: boolean;
}

/**
 * Whether a validator signs. A node that lost its key follows the chain like any other, so the keys that last signed
 * are remembered.
 * @param previous the result for its previous heartbeat
 */
export function judgeSigning(facts: SigningFacts, node: SignerNode, previous: Signing | null): Signing {
  const hasSameKeys = !facts.keys || facts.keys.identity === (previous?.keys ?? previous?.signedAs)?.identity;
  // The standing of a wrong key must not outlast its process, or a validator that is down would pass for an inactive one.
  const earlier = !facts.keys && previous && hasLostKeys(previous) ? 'active' : previous?.standing;
  const firstTurn = firstTurnOf(facts, previous);
  const known = {
    ...facts,
    ...(firstTurn !== undefined && { firstTurn }),
    standing: facts.standing ?? (hasSameKeys ? earlier : null) ?? null,
    signedAs: keysOwed(facts, previous?.signedAs ?? null),
  };
  const [status, cause] = statusOf(known, node);
  const signedAs = status === 'signing' ? (facts.keys ?? known.signedAs ?? UNNAMED) : known.signedAs;
  const keyLoss = keyLossOf(facts, previous);
  const missing = status === 'signing' && keyLoss && facts.keys;
  const note = missing ? `only ${missing.count} of its ${keyLoss.before} keys are loaded` : cause;
  return { ...known, status, cause: note, signedAs, ...(keyLoss && { keyLoss }) };
}

/** Epochs are too long to wait for. */
function firstTurnOf({ unit, currentTurn, lastTurn }: SigningFacts, previous: Signing | null): number | undefined {
  if (unit !== 'block' || currentTurn === null) return undefined;
  const first = previous?.cause === CATCHING_UP ? currentTurn : previous?.firstTurn;
  return first !== undefined && first > lastTurn ? first : undefined;
}

/** A standby that ignores the key it was started with is that validator too, until it runs with a key of its own. */
function keysOwed({ keys, standing, ignoredKey }: SigningFacts, signedAs: Signing['signedAs']): Signing['signedAs'] {
  if (signedAs !== null && !signedAs.wasIgnored) return signedAs;
  if (ignoredKey !== undefined) return { identity: ignoredKey, count: 1, wasIgnored: true };
  return standing === 'inactive' && keys?.identity !== signedAs?.identity ? null : signedAs;
}

/** The remaining keys attest as if nothing had happened. The loss lasts until they return or a person accepts it. */
function keyLossOf({ keys, lastTurn }: SigningFacts, previous: Signing | null): Signing['keyLoss'] {
  const earlier = previous?.keyLoss;
  if (keys === null) return earlier;
  const loss = earlier ?? { before: previous?.signedAs?.count ?? 0, turn: lastTurn };
  return loss.before > 1 && keys.count < loss.before ? loss : undefined;
}

/** Stands for the keys of a client that does not name them. */
const UNNAMED = { identity: '', count: 1 };

/** Whether the node runs with other keys than those that last signed, and they are no validator's. */
export function hasLostKeys({ keys, signedAs, standing }: Pick<Signing, 'keys' | 'signedAs' | 'standing'>): boolean {
  if (keys === null || !signedAs?.identity || keys.identity === signedAs.identity) return false;
  return standing === 'inactive' || keys.count === 0;
}

/** The validator key that a node runs without, and that a restart or a repair may bring back. */
export function missingKey(signing: Signing): string | undefined {
  return signing.ignoredKey ?? (hasLostKeys(signing) ? signing.signedAs?.identity : undefined);
}

/** Whether the chain has taken away all of its turns. When one of several keys is slashed, the others must still sign. */
export function isRemoved({ standing, keys, signedAs }: Pick<Signing, 'standing' | 'keys' | 'signedAs'>): boolean {
  return standing === 'jailed' || (standing === 'slashed' && ((keys ?? signedAs)?.count ?? 1) <= 1);
}

function statusOf(signing: Omit<Signing, 'status' | 'cause'>, node: SignerNode): [SigningStatus, string | null] {
  const { standing, unit, turns, error, keys, signedAs } = signing;
  const missed = missedInARow(turns);
  const othersSign = node.isRunning && missed < MISS_LIMIT[unit];
  if ((standing === 'jailed' || standing === 'slashed') && (isRemoved(signing) || othersSign)) return [standing, null];
  if (standing === 'inactive' && signedAs?.wasIgnored && keys?.identity !== signedAs.identity)
    return ['not_signing', `it was started with ${signedAs.identity} in its key file, but runs with another key`];
  if (hasLostKeys(signing)) {
    return [
      'not_signing',
      keys?.count ? `its key is ${keys.identity}, but it signed as ${signedAs?.identity}` : 'it has no key loaded',
    ];
  }
  if (standing === 'inactive') return ['inactive', null];
  if (!node.isRunning) return [standing === null ? 'unknown' : 'not_signing', 'it is not running'];
  // An Ethereum validator may still attest through a fallback, but nobody votes on a block that they do not have.
  if (unit === 'block' && standing === 'active' && (node.leftBehind ?? 0) > MISS_LIMIT.block) {
    return ['not_signing', `${GETS_NO_BLOCKS}, and its chain is ${node.leftBehind} ahead`];
  }
  if (node.isStuck) return ['unknown', 'it sees no new blocks, so either the node or its chain has halted'];
  if (signing.currentTurn === null) return ['unknown', error ?? CATCHING_UP];
  if (missed >= MISS_LIMIT[unit]) return ['not_signing', `it missed the last ${turnCount(missed, unit)}`];
  if (missesMost(turns)) return ['not_signing', `it misses most ${unit}s`];
  if (unit === 'block' && node.isFarBehind) return ['unknown', 'it is far behind its chain'];
  // Signatures that are followed only by unread turns say nothing about now.
  const reach = 2 * MISS_LIMIT[unit];
  const isRecent = signing.currentTurn - signing.lastTurn <= 2 * reach;
  if (isRecent && [...turns.slice(-reach)].some(isSigned)) return ['signing', null];
  return [
    'unknown',
    error ?? (readTurns(turns) === '' ? `no ${unit} has been read yet` : 'no recent signature has been read'),
  ];
}

/**
 * The facts for a chain whose profile defines signing by an expression. Each heartbeat is a turn.
 * @param holds null if the expression's metrics are missing
 */
export function factsOfExpression(holds: boolean | null, isSynced: boolean, previous: Signing | null): SigningFacts {
  const before = previous?.unit === 'check' ? previous : null;
  // The expression is false on nodes that are no validators, so only one that has signed can miss a turn.
  const isValidator = holds === true || Boolean(before?.signedAs);
  const unsigned = isValidator ? MARKS.missed : MARKS.notDue;
  const mark = holds === null ? MARKS.unread : holds ? MARKS.signed : unsigned;
  const lastTurn = (before?.lastTurn ?? 0) + 1;
  return {
    unit: 'check',
    keys: null,
    standing: isValidator ? 'active' : null,
    turns: `${before?.turns ?? ''}${mark}`.slice(-TURNS_KEPT),
    lastTurn,
    currentTurn: isSynced && holds !== null ? lastTurn : null,
    missableBlocks: null,
    error: holds === null ? 'the metrics of signing_expression are missing' : null,
  };
}

/** Every CometBFT node has a key, so having one does not make a validator. */
export function isValidator({ standing, signedAs }: Pick<Signing, 'standing' | 'signedAs'>): boolean {
  return Boolean(signedAs) || (standing !== null && standing !== 'inactive');
}

/** Whether the status means that rewards are being lost. */
export function isSigningFault(status: SigningStatus | undefined): boolean {
  return status === 'not_signing' || status === 'jailed' || status === 'slashed';
}

const SENTENCES: Readonly<Record<SigningStatus, string>> = {
  signing: 'Signing',
  not_signing: 'Not signing',
  jailed: 'Jailed',
  slashed: 'Slashed',
  inactive: 'Not in the active set',
  unknown: 'Signing is unknown',
};

/** Such as `Not signing: it missed the last 7 blocks.` */
export function signingSummary({ status, cause }: Pick<Signing, 'status' | 'cause'>): string {
  return `${SENTENCES[status]}${cause ? `: ${cause.replace(/\.$/, '')}` : ''}.`;
}
