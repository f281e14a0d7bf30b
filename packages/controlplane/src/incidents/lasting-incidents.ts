import type { Database, Db } from '../db/database.ts';
import { resolveIncidentOf } from './incident-service.ts';
import { type NewIncident, openIncident } from './open-incident.ts';

/** A problem that is there now. */
export interface Finding {
  readonly incident: NewIncident;
  /** How long it must last before it is reported. Default: not at all. */
  readonly lastsMs?: number;
  /** It keeps its incident open, but opens none, as while a rollout is changing the node. */
  readonly isExcused?: boolean;
  /** A person who resolved its incident after this time has accepted it. Omitted: it cannot be accepted. */
  readonly acceptedAfter?: Date;
}

/** Keeps one incident open for each problem that lasts, and resolves it when the problem is gone. */
export class LastingIncidents {
  readonly #db: Database;
  readonly #actor: string;
  readonly #categories: readonly NewIncident['category'][];
  readonly #needsPerson: (dedupeKey: string) => boolean;
  #foundSince = new Map<string, number>();

  /**
   * @param categories those of all findings; no other code may open incidents of them
   * @param needsPerson whether an incident stays open after its finding, because harm may have been done
   */
  constructor(
    db: Database,
    actor: string,
    categories: readonly NewIncident['category'][],
    needsPerson: (dedupeKey: string) => boolean = () => false,
  ) {
    this.#needsPerson = needsPerson;
    this.#db = db;
    this.#actor = actor;
    this.#categories = categories;
  }

  /** @returns how many incidents were opened or resolved */
  async update(findings: readonly Finding[], at: Date): Promise<number> {
    const now = at.getTime();
    const open = await this.#openKeys();
    const counting = findings.filter(({ isExcused }) => !isExcused);
    this.#foundSince = new Map(
      counting.map(({ incident: { dedupeKey: key } }) => [key, this.#foundSince.get(key) ?? now]),
    );
    const due: NewIncident[] = [];
    for (const { incident, lastsMs = 0, acceptedAfter } of counting) {
      const key = incident.dedupeKey;
      if (open.has(key) || now - (this.#foundSince.get(key) ?? now) < lastsMs) continue;
      if (!acceptedAfter || !(await wasAccepted(this.#db, incident, acceptedAfter))) due.push(incident);
    }
    const current = new Set(findings.map(({ incident }) => incident.dedupeKey));
    const over = [...open].filter((key) => !current.has(key) && !this.#needsPerson(key));
    if (due.length + over.length === 0) return 0;
    await this.#db.transaction().execute(async (tx) => {
      for (const incident of due) await openIncident(tx, incident);
      for (const key of over)
        await resolveIncidentOf(tx, key, { actor: this.#actor, reason: 'The host no longer reports the problem.' });
    });
    return due.length + over.length;
  }

  async #openKeys(): Promise<Set<string>> {
    const rows = await this.#db
      .selectFrom('incidents')
      .select('dedupe_key')
      .where('status', '<>', 'resolved')
      .where('category', 'in', this.#categories)
      .execute();
    return new Set(rows.map(({ dedupe_key }) => dedupe_key));
  }
}

/** Whether someone other than the loop that opens this incident has resolved it since `after`. */
export async function wasAccepted(db: Db, { dedupeKey, actor }: NewIncident, after: Date): Promise<boolean> {
  const found = await db
    .selectFrom('incidents')
    .select('id')
    .where('dedupe_key', '=', dedupeKey)
    .where('resolved_by', '<>', actor)
    .where('resolved_at', '>', after)
    .executeTakeFirst();
  return found !== undefined;
}
