import { sql } from 'kysely';
import type { Db } from '../db/database.ts';

/** Whether an actor is an API key or a signed-in user, as opposed to the control plane or a manual signal. */
export function isPerson(actor: string): boolean {
  return actor.startsWith('key:') || actor.startsWith('user:');
}

/** Follows a refusal, for teams in which one admin hands out the keys. */
export const SAME_PERSON_ADVICE =
  'A key counts as whoever created it. If someone else holds it, run this on the server: hoodcloud confirm-api-key NAME';

/**
 * Whether both actors may be the same person. The creator of a key has seen its secret, so a key counts as its creator,
 * directly or through other keys, unless it was confirmed on the server. A policy counts as its author.
 */
export async function isSamePerson(db: Db, one: string, other: string): Promise<boolean> {
  const first = await lineageOf(db, policyAuthorOf(one) ?? one);
  const second = await lineageOf(db, policyAuthorOf(other) ?? other);
  return isBehind(first, second) || isBehind(second, first);
}

interface Ancestor {
  readonly actor: string;
  /** It is reached through a key of an earlier release, which is assumed to have been handed to someone else. */
  readonly distant: boolean;
}

function isBehind(one: readonly Ancestor[], other: readonly Ancestor[]): boolean {
  return one.some(({ actor, distant }) => !distant && other.some((ancestor) => ancestor.actor === actor));
}

/** The actor, and the users and keys that may know its secret. */
async function lineageOf(db: Db, actor: string): Promise<Ancestor[]> {
  const { rows } = await sql<Ancestor>`
    with recursive lineage(actor, distant) as (
      select ${actor}::text, false
      union
      select k.created_by, l.distant or k.holder = 'assumed'
        from api_keys k join lineage l on 'key:' || k.name = l.actor
       where k.holder <> 'confirmed'
    )
    select actor, distant from lineage`.execute(db);
  return rows.filter((row) => row.actor === actor || isPerson(row.actor));
}

/** The actor of what a policy does. It names whoever last changed the policy, who answers for it. */
export function policyActor(policy: string, author: string): string {
  return `policy:${policy} (${author})`;
}

/** The author of the policy that an actor stands for; null for any other actor. */
export function policyAuthorOf(actor: string): string | null {
  return /^policy:\S+ \((.+)\)$/s.exec(actor)?.[1] ?? null;
}
