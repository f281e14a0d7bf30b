import type { RolloutNodeFacts } from '@hoodcloud/domain/rollout/snapshot/rollout-snapshot';
import { sql } from 'kysely';
import type { Database } from '../../db/database.ts';
import { selectNodeFacts } from './load-node-facts.ts';
import { nodeFacts } from './rollout-facts.ts';

/** After this time all rows are reloaded, which bounds memory use and stale reads after a database restore. */
const KEPT_MS = 30_000;

interface Reading {
  readonly facts: readonly RolloutNodeFacts[];
  /** Every transaction with an id below this one had ended when they were read. */
  readonly horizon: string;
}

interface Watched {
  latest: Reading;
  /** By node id: the index of its row in `facts`. */
  readonly places: ReadonlyMap<string, number>;
}

const watchedIn = new WeakMap<Database, Map<string, Watched>>();

/**
 * Returns the same up-to-date result as `loadNodeFacts`, for clients that poll. Only rows written since the last call
 * are fetched.
 * @param db must not be a transaction, whose writes might never be committed
 */
export async function watchedNodeFacts(db: Database, rolloutId: string): Promise<readonly RolloutNodeFacts[]> {
  const rollouts = watchedIn.get(db) ?? new Map<string, Watched>();
  watchedIn.set(db, rollouts);
  const watched = rollouts.get(rolloutId);
  const caughtUp = watched && (await catchUp(db, rolloutId, watched));
  if (caughtUp) return caughtUp;
  const latest = await read(db, rolloutId, null);
  if (!rollouts.has(rolloutId)) setTimeout(() => rollouts.delete(rolloutId), KEPT_MS).unref();
  rollouts.set(rolloutId, { latest, places: new Map(latest.facts.map(({ nodeId }, place) => [nodeId, place])) });
  return latest.facts;
}

/** @returns null when a row was added or changed its batch, which changes the order. Deletions are not detected. */
async function catchUp(db: Database, rolloutId: string, watched: Watched): Promise<RolloutNodeFacts[] | null> {
  const before = watched.latest;
  const written = await read(db, rolloutId, before.horizon);
  const facts = [...before.facts];
  for (const row of written.facts) {
    const place = watched.places.get(row.nodeId);
    if (place === undefined || facts[place]?.batchIndex !== row.batchIndex) return null;
    facts[place] = row;
  }
  watched.latest = { facts, horizon: written.horizon };
  return facts;
}

/** Reads the horizon first: a transaction that is open then may commit at any time, so its rows are fetched again. */
async function read(db: Database, rolloutId: string, since: string | null): Promise<Reading> {
  const { horizon } = await db
    .selectNoFrom(sql<string>`pg_snapshot_xmin(pg_current_snapshot())::xid::text`.as('horizon'))
    .executeTakeFirstOrThrow();
  const rows = await selectNodeFacts(db, rolloutId)
    .$if(since !== null, (query) => query.where(sql<boolean>`age(xmin) <= (select age(${since}::xid))`))
    .execute();
  return { facts: rows.map(nodeFacts), horizon };
}
