import { reason } from '@hoodcloud/domain/reasons/reasons';
import type { Database } from '../db/database.ts';
import { storableText } from '../db/storable-json.ts';
import type { Reconciler } from '../feature/feature.ts';
import { type Finding, LastingIncidents } from '../incidents/lasting-incidents.ts';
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
  const whenOver = 'The chain files have no errors any more.';
  const incidents = new LastingIncidents({ actor: ACTOR, categories: ['config_invalid'], whenOver });
  return {
    name: 'config-watch',
    intervalMs,
    wokenBy: STORED_FILES_CHANNEL,
    run: async (now) => {
      const faults = await loadFaults(snapshots);
      const findings = [...faults].map(([key, fault]) => ({ ...findingOf(key, fault), lastsMs: intervalMs }));
      // While the source is down, nothing is known about the files of a chain.
      await incidents.update(db, findings, now, { staysOpen: () => faults.has(SOURCE_KEY) });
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

function findingOf(dedupeKey: string, fault: Fault): Finding {
  const errors = fault.errors.slice(0, MAX_ERRORS).map((error) => storableText(error, 500));
  const [error = ''] = errors;
  const more = fault.errors.length > 1 ? ` (and ${fault.errors.length - 1} more)` : '';
  return {
    category: 'config_invalid',
    severity: 'warning',
    dedupeKey,
    summary: `${error}${more}. The last valid files, if any, stay in force.`,
    reason: reason('config_invalid', { error }),
    details: { chain_profile_id: fault.chain, errors },
  };
}
