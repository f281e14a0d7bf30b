import { isUnaccountedFor, type KeyHolder, likelySigner, signs } from '@hoodcloud/domain/guards/start-ban';
import { type Reason, reason } from '@hoodcloud/domain/reasons/reasons';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import type { Reconciler, Services } from '../feature/feature.ts';
import { type Finding, LastingIncidents, resolvedAfter } from '../incidents/lasting-incidents.ts';
import { loadSharedKeys, type SharedKeys } from '../nodes/shared-keys.ts';
import { ACTOR, criticalFinding } from './validator-findings.ts';

const AT_BOOT = ':boot:';

/** Opens an incident for nodes of one chain that hold the same validator key. Nodes that share a remote signer hold none. */
export function duplicateKeys({ db }: Pick<Services, 'db'>): Reconciler {
  const incidents = new LastingIncidents({
    actor: ACTOR,
    categories: ['duplicate_key'],
    whenOver: 'The host no longer reports the problem.',
  });
  return {
    name: 'duplicate-keys',
    intervalMs: 10_000,
    run: async (now) => {
      const shared = await loadSharedKeys(db);
      const stops = await loadStopsAtBoot(db, shared);
      const keyless = await loadUpgradedWithoutKey(db);
      return incidents.update(
        db,
        shared.flatMap((keys) => [sharedKeyFinding(keys), ...bootFindings(keys, stops)]),
        now,
        { staysOpen: ({ dedupe_key: key }) => key.includes(AT_BOOT) || keyless.some((id) => key.includes(id)) },
      );
    },
  };
}

/** The nodes whose new release runs with another key than they had. Its undo will bring that key back. */
async function loadUpgradedWithoutKey(db: Db): Promise<string[]> {
  const { rows } = await sql<{ id: string }>`
    select n.id from nodes n join node_components c on c.node_id = n.id
     where n.state = 'maintenance' and c.staked_key <> all(c.local_keys)`.execute(db);
  return rows.map(({ id }) => id);
}

function whyOf({ holders, key, count }: SharedKeys): Reason {
  const names = [...new Set(holders.map(({ name }) => name))].sort();
  return reason('duplicate_key', { nodes: names.join(' and '), key: count > 1 ? `${key} and ${count - 1} more` : key });
}

function sharedKeyFinding(keys: SharedKeys): Finding {
  const { holders } = keys;
  const ids = [...new Set(holders.map(({ nodeId }) => nodeId))];
  const [, secondLoadedAt = 0] = holders.map(({ loadedAt }) => loadedAt).sort((a, b) => b - a);
  const hasStandby = holders.filter(({ state, isSeenStopped }) => state !== 'stopped' && !isSeenStopped).length < 2;
  const { advice, suffix } = dangerOf(holders);
  const dedupeKey = `${ids[0]}:${ids[1]}:${ids.length}${suffix}`;
  return {
    ...criticalFinding('duplicate_key', ids[0] ?? null, whyOf(keys), advice, dedupeKey),
    ...(hasStandby && { isAccepted: resolvedAfter(new Date(secondLoadedAt)) }),
  };
}

/** Such a node may have run for less than a heartbeat, so only its agent knows. */
function bootFindings(keys: SharedKeys, stops: ReadonlyMap<string, string>): Finding[] {
  return keys.holders.flatMap(({ nodeId, binaryName, name }) => {
    const at = stops.get(`${nodeId} ${binaryName}`);
    if (at === undefined) return [];
    const advice = `${name} started at boot with it and may have signed, so its agent has been told to keep it stopped. Check that exactly one node signs now, because none may be left, and whether the chain has recorded a double signature. Then disable the service on each other node and resolve this incident.`;
    const finding = criticalFinding('duplicate_key', nodeId, whyOf(keys), advice, `${nodeId}${AT_BOOT}${at}`);
    return [{ ...finding, isAccepted: () => true }];
  });
}

/** By node id and component. The times are the hosts' own, so they only tell one stop from another. */
async function loadStopsAtBoot(db: Db, shared: readonly SharedKeys[]): Promise<Map<string, string>> {
  const ids = shared.flatMap(({ holders }) => holders.map(({ nodeId }) => nodeId));
  if (ids.length === 0) return new Map();
  const { rows } = await sql<{ component: string; at: string }>`
    select n.id || ' ' || (part ->> 'binary_name') as component, part ->> 'stopped_at_boot_ms' as at
      from unnest(${ids}::uuid[]) as n(id)
     cross join lateral (
        select components from node_heartbeats where node_id = n.id order by received_at desc limit 1) latest
     cross join jsonb_array_elements(latest.components) as part
     where part ->> 'stopped_at_boot_ms' is not null`.execute(db);
  return new Map(rows.map(({ component, at }) => [component, at]));
}

/** Each possible second signer gets an incident of its own, so that it pages someone who has left an earlier one open. */
function dangerOf(holders: readonly KeyHolder[]): { advice: string; suffix: string } {
  const [signer = likelySigner(holders), second] = holders.filter(signs);
  const silent = holders.find((one) => one !== signer && isUnaccountedFor(one));
  if (second) {
    return {
      advice:
        'More than one of them has run with it in the last half minute. Unless you have just powered one off, stop all but one now: a key that signs twice is slashed.',
      suffix: ':running',
    };
  }
  if (silent && (signer?.state ?? 'stopped') === 'stopped') {
    return {
      advice: `${silent.name} does not report, and may be running with it. Start no other node with it until you know that ${silent.name} cannot sign. A key that signs twice is slashed.`,
      suffix: signer ? `:running:${signer.nodeId}` : '',
    };
  }
  if (signer && silent) {
    return {
      advice: `${signer.name} ${signs(signer) ? 'runs' : 'may run'} with it, and ${silent.name} may too: it does not report, and was not seen to stop. Make sure now that ${silent.name} cannot sign and will not start when its host boots. If you cannot, stop ${signer.name}. A key that signs twice is slashed.`,
      suffix: `:running:${signer.nodeId}`,
    };
  }
  return {
    advice:
      'Only one of them may run: a key that signs twice is slashed. If you keep the other as a standby, stop it, disable its service and resolve this incident.',
    suffix: '',
  };
}
