import { reason } from '@hoodcloud/domain/reasons/reasons';
import type { Database, Db } from '../db/database.ts';
import { storableText } from '../db/storable-json.ts';
import type { Reconciler } from '../feature/feature.ts';
import { resolveIncident } from '../incidents/incident-service.ts';
import { openIncident, restateIncident } from '../incidents/open-incident.ts';
import type { ConfigSnapshots } from '../manifests/snapshot/config-snapshots.ts';
import { STORED_FILES_CHANNEL } from '../manifests/stored-files.ts';

const ACTOR = 'system:config';
const SOURCE_KEY = 'config_invalid';
const MAX_ERRORS = 20;

interface Fault {
  /** Null when it is the whole source. */
  readonly chain: string | null;
  readonly errors: readonly string[];
}

/**
 * Loads the chain files, and keeps one incident open for each chain with errors, or one for the whole source. A fault
 * must last for one interval, because a sync passes through bad states.
 */
export function configWatch(db: Database, snapshots: ConfigSnapshots, intervalMs: number): Reconciler {
  let firstSeen = new Map<string, number>();
  return {
    name: 'config-watch',
    intervalMs,
    wokenBy: STORED_FILES_CHANNEL,
    run: async (now) => {
      const faults = await loadFaults(snapshots);
      firstSeen = new Map([...faults.keys()].map((key) => [key, firstSeen.get(key) ?? now.getTime()]));
      const open = await db
        .selectFrom('incidents')
        .select(['id', 'dedupe_key', 'summary'])
        .where('category', '=', 'config_invalid')
        .where('status', '<>', 'resolved')
        .execute();
      for (const [key, fault] of faults) {
        if (now.getTime() - (firstSeen.get(key) ?? 0) < intervalMs) continue;
        if (open.some((it) => it.dedupe_key === key && it.summary === summaryOf(fault))) continue;
        await db.transaction().execute((tx) => report(tx, key, fault));
      }
      // While the source is down, nothing is known about the files of a chain.
      const fixed = faults.has(SOURCE_KEY) ? [] : open.filter(({ dedupe_key: key }) => !faults.has(key ?? ''));
      for (const { id } of fixed) {
        const request = { id, actor: ACTOR, reason: 'The chain files have no errors any more.' };
        await db.transaction().execute((tx) => resolveIncident(tx, request));
      }
      return 0;
    },
  };
}

/** By the incident's dedupe key. */
async function loadFaults(snapshots: ConfigSnapshots): Promise<Map<string, Fault>> {
  const { sourceError, sourceIsEmpty } = await snapshots.loadAll();
  if (sourceError !== null) return new Map([[SOURCE_KEY, { chain: null, errors: [sourceError] }]]);
  const faults = [...(await snapshots.all())]
    .map(([chain, { problems }]) => ({ chain, errors: problems.flatMap(({ messages }) => messages) }))
    .filter(({ errors }) => errors.length > 0);
  if (sourceIsEmpty && faults.length > 1) {
    const errors = [`${snapshots.sourceName} has no chain files`, ...faults.flatMap((fault) => fault.errors)];
    return new Map([[SOURCE_KEY, { chain: null, errors }]]);
  }
  return new Map(faults.map((fault) => [`${SOURCE_KEY}:${fault.chain}`, fault]));
}

function firstError({ errors }: Fault): string {
  return storableText(errors[0] ?? '', 500);
}

function summaryOf(fault: Fault): string {
  const more = fault.errors.length > 1 ? ` (and ${fault.errors.length - 1} more)` : '';
  return `${firstError(fault)}${more}. The last valid files, if any, stay in force.`;
}

async function report(tx: Db, dedupeKey: string, fault: Fault): Promise<void> {
  const errors = fault.errors.slice(0, MAX_ERRORS).map((error) => storableText(error, 500));
  const text = { summary: summaryOf(fault), details: { chain_profile_id: fault.chain, errors } };
  const id = await openIncident(tx, {
    ...text,
    category: 'config_invalid',
    severity: 'warning',
    dedupeKey,
    reason: reason('config_invalid', { error: firstError(fault) }),
    actor: ACTOR,
  });
  await restateIncident(tx, id, text);
}
