import type { Turns, TurnUnit } from './turns.ts';

export const SIGNING_STATUSES = ['signing', 'not_signing', 'jailed', 'slashed', 'inactive', 'unknown'] as const;
export type SigningStatus = (typeof SIGNING_STATUSES)[number];

/** A validator's place on its chain. `inactive` is outside the active set, or no validator at all. */
export const STANDINGS = ['active', 'inactive', 'jailed', 'slashed'] as const;
export type Standing = (typeof STANDINGS)[number];

export interface SigningKeys {
  /** The validator's address, or a digest of several public keys. */
  readonly identity: string;
  readonly count: number;
}

/** What one heartbeat shows of a validator. Null fields could not be read. */
export interface SigningFacts extends Turns {
  readonly unit: TurnUnit;
  readonly keys: SigningKeys | null;
  readonly standing: Standing | null;
  /** A validator's key that was in its key file when it started with another. */
  readonly ignoredKey?: string;
  /** The rest of a sync committee that a restart should wait for. */
  readonly syncCommitteeSeconds?: number;
  /** The turn in progress; null while the node is down or catching up. */
  readonly currentTurn: number | null;
  /** How many more blocks it can miss before it is jailed. */
  readonly missableBlocks: number | null;
  readonly error: string | null;
}

/** The verdict on a heartbeat. `standing` is the last one that was known. */
export interface Signing extends SigningFacts {
  readonly status: SigningStatus;
  /** Why it is not signing, why that is unknown, or which keys are missing. */
  readonly cause: string | null;
  /** The keys with which it was last seen signing, or else one that it was given and has ignored; null if neither. */
  readonly signedAs: (SigningKeys & { readonly wasIgnored?: true }) | null;
  /** The first turn after it has caught up, until that turn has been read. */
  readonly firstTurn?: number;
  /** How many keys it signed with before it lost some, and the turn at which that was first seen. */
  readonly keyLoss?: { readonly before: number; readonly turn: number };
}
