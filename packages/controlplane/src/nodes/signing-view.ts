import type { MissedTurnsView, SigningView } from '@hoodcloud/contracts/http/signing';
import type { MissedTurns } from '@hoodcloud/domain/signing/missed-turns';
import type { Signing } from '@hoodcloud/domain/signing/signing';
import { isValidator, signingSummary } from '@hoodcloud/domain/signing/signing-status';
import { isOnline } from './liveness.ts';

interface SigningRow {
  readonly signing: unknown;
  readonly node_type: string;
  readonly last_heartbeat_at: Date | null;
}

const NOT_REPORTED = 'its agent is too old to read it, or its chain needs a signing_expression';

/** Null for a node that is no validator. One that is only called a validator is shown, so that nobody assumes it signs. */
export function signingView(row: SigningRow, now: Date): SigningView | null {
  const signing = row.signing as Signing | null;
  if (row.node_type !== 'validator' && !(signing && isValidator(signing))) return null;
  const online = isOnline(row.last_heartbeat_at, now);
  const verdict =
    online && signing ? signing : { status: 'unknown' as const, cause: online ? NOT_REPORTED : 'its agent is offline' };
  return {
    status: verdict.status,
    summary: signingSummary(verdict),
    unit: signing?.unit ?? 'block',
    identity: (signing?.keys ?? signing?.signedAs)?.identity || null,
    keys: signing?.keys?.count ?? null,
    ...(signing?.keyLoss && { keys_before: signing.keyLoss.before }),
    turns: signing?.turns ?? '',
    last_turn: signing?.lastTurn ?? 0,
    missable_blocks: signing?.missableBlocks ?? null,
  };
}

/** `rollout_nodes.missed`. It has no count if the node was no active validator. */
export type StoredMissed = { readonly attempt: number } & (MissedTurns | { readonly isFinal: true });

/** What the row's latest attempt missed. */
export function missedView(row: { readonly missed: unknown; readonly attempt_count: number }): MissedTurnsView | null {
  const missed = row.missed as StoredMissed | null;
  if (missed?.attempt !== row.attempt_count || !('count' in missed)) return null;
  return { count: missed.count, unit: missed.unit, at_least: missed.atLeast };
}
