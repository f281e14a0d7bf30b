import { isUnaccountedFor, type KeyHolder, signs } from '@hoodcloud/domain/guards/start-ban';
import { reason } from '@hoodcloud/domain/reasons/reasons';
import type { Reconciler, Services } from '../feature/feature.ts';
import { type Finding, LastingIncidents } from '../incidents/lasting-incidents.ts';
import { loadSharedKeys } from '../nodes/shared-keys.ts';
import { ACTOR, incidentOf } from './validator-incidents.ts';

/** Opens an incident for nodes of one chain that hold the same validator key. Nodes that share a remote signer hold none. */
export function duplicateKeys({ db }: Pick<Services, 'db'>): Reconciler {
  const incidents = new LastingIncidents(db, ACTOR, ['duplicate_key']);
  return {
    name: 'duplicate-keys',
    intervalMs: 10_000,
    run: async (now) => {
      const findings = (await loadSharedKeys(db)).map(({ holders, key, count: keys }): Finding => {
        const ids = [...new Set(holders.map(({ nodeId }) => nodeId))];
        const names = [...new Set(holders.map(({ name }) => name))].sort();
        const [, secondLoadedAt = 0] = holders.map(({ loadedAt }) => loadedAt).sort((a, b) => b - a);
        const hasStandby = holders.filter(({ state }) => state !== 'stopped').length < 2;
        const why = reason('duplicate_key', {
          nodes: names.join(' and '),
          key: keys > 1 ? `${key} and ${keys - 1} more` : key,
        });
        const { advice, suffix } = dangerOf(holders);
        const dedupeKey = `${ids[0]}:${ids[1]}:${ids.length}${suffix}`;
        return {
          incident: incidentOf('duplicate_key', ids[0] ?? null, why, advice, dedupeKey),
          ...(hasStandby && { acceptedAfter: new Date(secondLoadedAt) }),
        };
      });
      return incidents.update(findings, now);
    },
  };
}

/** Each possible second signer gets an incident of its own, so that it pages someone who has left an earlier one open. */
function dangerOf(holders: readonly KeyHolder[]): { advice: string; suffix: string } {
  const [signer, second] = holders.filter(signs);
  const silent = holders.find(isUnaccountedFor);
  if (second) {
    return {
      advice:
        'More than one of them was just seen running with it. Stop all but one now: a key that signs twice is slashed.',
      suffix: ':running',
    };
  }
  if (signer && silent) {
    return {
      advice: `${signer.name} runs with it, and ${silent.name} may too: it does not report, and was not seen to stop. Make sure now that ${silent.name} cannot sign and will not start when its host boots. If you cannot, stop ${signer.name}. A key that signs twice is slashed.`,
      suffix: `:running:${signer.nodeId}`,
    };
  }
  return {
    advice:
      'Only one of them may run: a key that signs twice is slashed. If you keep the other as a standby, stop it, disable its service and resolve this incident.',
    suffix: '',
  };
}
