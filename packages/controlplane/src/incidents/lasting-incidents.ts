import { type Selectable, sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { IncidentsTable } from '../db/generated/tables.ts';
import { resolveIncident } from './incident-service.ts';
import { type NewIncident, openIncident, restateIncident } from './open-incident.ts';
import { rolloutBefore } from './rollout-before.ts';

export type StoredIncident = Omit<Selectable<IncidentsTable>, 'details'> & Required<Pick<NewIncident, 'details'>>;

/** A problem that is there now. */
export interface Finding extends Omit<NewIncident, 'actor'> {
  /** How long it must last before it is reported. Default: not at all. */
  readonly lastsMs?: number;
  /** It keeps its incident open, but opens none, as while a rollout is changing the node. */
  readonly isExcused?: boolean;
  /** It opens no incident now, but its time goes on counting, which that of an excused finding does not. */
  readonly isPutOff?: boolean;
  /** Findings with the same cause get one incident between them: that of the first which is due. One that `saysMore` always gets its own. */
  readonly cause?: { readonly key: string; readonly since: Date; readonly saysMore?: boolean };
  /** No change of another node can have caused it. */
  readonly isLocal?: boolean;
  /** Whether the person who last resolved its incident has accepted it. Omitted: it cannot be accepted. */
  readonly isAccepted?: (resolved: StoredIncident) => boolean | Promise<boolean>;
}

/** Accepts a problem if its incident was resolved after it began; null: whenever that was. */
export function resolvedAfter(began: Date | null): (resolved: StoredIncident) => boolean {
  return ({ resolved_at: at }) => began === null || (at !== null && at > began);
}

/** The incidents that one source of findings owns. No other code may open them. */
interface Scope {
  readonly actor: string;
  readonly categories: readonly NewIncident['category'][];
  /** If several sources share a category: how the dedupe keys of this one begin. */
  readonly keyPrefix?: string;
  /** What the end of an incident says. */
  readonly whenOver: string;
  /** An incident names the rollout that changed its node or chain just before. */
  readonly namesRollout?: boolean;
}

/** Why a problem that is not found now may not be over. */
interface Doubts {
  /** Whether an incident outlasts its finding, because its end is not known or harm may have been done. */
  readonly staysOpen?: (incident: StoredIncident) => boolean;
  /** Whether a finding may only flicker. For a short gap, its incident then stays open and its time goes on counting. */
  readonly flickers?: (gone: Finding) => boolean;
}

/** Several heartbeats. */
const LONGEST_GAP_MS = 30_000;

/**
 * Keeps one incident open, with a current text, for each problem that lasts, and resolves it when the problem is gone.
 * A new leader counts durations afresh, because what it could not observe must not page anybody.
 */
export class LastingIncidents {
  readonly #scope: Scope;
  #foundSince = new Map<string, number>();
  #lastFound: readonly { readonly finding: Finding; readonly at: number }[] = [];

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** @returns how many incidents were opened or resolved */
  async update(db: Db, found: readonly Finding[], now: Date, { staysOpen, flickers }: Doubts = {}): Promise<number> {
    const findings = flickers ? this.#bridgeGaps(found, now.getTime(), flickers) : found;
    const { actor, whenOver, namesRollout } = this.#scope;
    const open = await this.#loadOpen(db);
    const counting = findings.filter(({ isExcused }) => !isExcused);
    const current = new Set(findings.map(({ dedupeKey }) => dedupeKey));
    const over = [...open.values()].filter((one) => !current.has(one.dedupe_key) && !staysOpen?.(one));
    const due = await this.#due(db, counting, open, now.getTime());
    for (const finding of counting) {
      const known = open.get(finding.dedupeKey);
      const text = known && textOf(finding, known.details);
      if (text && text.summary !== known.summary) await restateIncident(db, known.id, text);
    }
    const write = async (tx: Db): Promise<void> => {
      const openedFor = new Map<string | null, string>();
      for (const finding of due) {
        const context = {
          ...finding.details,
          cause: finding.cause?.key,
          preceded_by: namesRollout && (await rolloutBefore(tx, finding)),
        };
        const id = await openIncident(tx, { ...finding, ...textOf(finding, context), actor });
        const subject = finding.nodeId ?? finding.rolloutId;
        if (subject) openedFor.set(subject, id);
      }
      for (const { id, node_id, rollout_id } of over) {
        const next = openedFor.get(node_id ?? rollout_id);
        const end = next ? { why: 'The problem has changed.', replaced_by: next } : { why: whenOver };
        await resolveIncident(tx, { id, actor, reason: end.why }, end);
      }
    };
    if (due.length + over.length > 0) await (db.isTransaction ? write(db) : db.transaction().execute(write));
    return due.length + over.length;
  }

  #bridgeGaps(found: readonly Finding[], now: number, flickers: (gone: Finding) => boolean): Finding[] {
    const keys = new Set(found.map(({ dedupeKey }) => dedupeKey));
    const gone = this.#lastFound.filter(
      ({ finding, at }) => !keys.has(finding.dedupeKey) && now - at < LONGEST_GAP_MS && flickers(finding),
    );
    this.#lastFound = [...gone, ...found.map((finding) => ({ finding, at: now }))];
    return [...found, ...gone.map(({ finding }) => ({ ...finding, isPutOff: true }))];
  }

  async #due(
    db: Db,
    findings: readonly Finding[],
    open: ReadonlyMap<string, StoredIncident>,
    now: number,
  ): Promise<Finding[]> {
    this.#foundSince = new Map(findings.map(({ dedupeKey: key }) => [key, this.#foundSince.get(key) ?? now]));
    const lasting = findings.filter(
      ({ dedupeKey: key, lastsMs = 0, isPutOff }) =>
        !open.has(key) && !isPutOff && now - (this.#foundSince.get(key) ?? now) >= lastsMs,
    );
    const accepted = await this.accepted(db, lasting);
    const reported = new Set(
      findings.map(({ dedupeKey, cause }) => {
        const known = open.get(dedupeKey) ?? accepted.get(dedupeKey);
        // An incident that was opened earlier, or for something else, has not told anybody of this cause.
        return cause && known && known.created_at > cause.since ? known.details.cause : undefined;
      }),
    );
    return lasting.filter(({ dedupeKey, cause }) => {
      if (accepted.has(dedupeKey) || (cause && !cause.saysMore && reported.has(cause.key))) return false;
      reported.add(cause?.key);
      return true;
    });
  }

  /** By dedupe key: the incidents with whose resolution a person has accepted some of these findings. */
  async accepted(db: Db, findings: readonly Finding[]): Promise<Map<string, StoredIncident>> {
    const tests = new Map(
      findings.flatMap(({ dedupeKey, isAccepted }) => (isAccepted ? [[dedupeKey, isAccepted]] : [])),
    );
    const accepted = new Map<string, StoredIncident>();
    if (tests.size === 0) return accepted;
    const { rows } = await sql<StoredIncident>`
      select distinct on (dedupe_key) * from incidents
       where dedupe_key = any(${[...tests.keys()]}::text[]) and status = 'resolved'
         and resolved_by is distinct from ${this.#scope.actor}
       order by dedupe_key, resolved_at desc`.execute(db);
    for (const row of rows) if (await tests.get(row.dedupe_key)?.(row)) accepted.set(row.dedupe_key, row);
    return accepted;
  }

  async #loadOpen(db: Db): Promise<Map<string, StoredIncident>> {
    const { categories, keyPrefix = '' } = this.#scope;
    const { rows } = await sql<StoredIncident>`
      select * from incidents
       where status <> 'resolved' and category = any(${[...categories]}::text[])
         and starts_with(dedupe_key, ${keyPrefix})`.execute(db);
    return new Map(rows.map((row) => [row.dedupe_key, row]));
  }
}

/** The text follows the finding, while its context stays as it was when the incident opened. */
function textOf(
  { summary, details }: Finding,
  { cause, preceded_by, chain_profile_ids }: StoredIncident['details'],
): Pick<NewIncident, 'summary' | 'details'> {
  return {
    summary: preceded_by ? `${summary} ${preceded_by}` : summary,
    details: { ...details, cause, preceded_by, chain_profile_ids },
  };
}
