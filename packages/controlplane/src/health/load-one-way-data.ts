import { presetNamed } from '@hoodcloud/contracts/presets/presets';
import type { HealthPolicy } from '@hoodcloud/domain/health/health-input';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { leavesOneWayData } from '../rollouts/release/rollout-checkpoints.ts';
import type { RolloutRow } from '../rollouts/store/rollout-row.ts';
import type { KnownChain } from './chain-evaluators.ts';
import type { OpenValidation } from './open-validations.ts';

interface Part extends Pick<RolloutRow, 'binary_name' | 'migration_type' | 'target_version' | 'release_spec'> {
  readonly previousVersion: string | null;
  readonly checkpointAt: string | null;
}

/** Which of the components that a failure of this check would undo could not use its data afterwards. */
export async function loadOneWayData(
  db: Db,
  { rolloutId, nodeId, binaryName }: OpenValidation,
  chain: KnownChain | null,
  now: Date,
): Promise<HealthPolicy['oneWayData']> {
  const { rows } = await sql<Part>`
    select o.binary_name, o.migration_type, o.target_version, o.release_spec, part.previous_version as "previousVersion",
           (select max(saved ->> 'taken_at') from jsonb_array_elements(c.checkpoints) as saved
             where saved ->> 'attempt_id' = part.rollout_id || '.' || part.node_id || '.' || part.attempt_count
               and (saved ->> 'expires_at')::timestamptz > ${now}) as "checkpointAt"
      from rollout_nodes host
      join rollout_nodes part on part.node_id = host.node_id
                             and part.rollout_id = any(coalesce(host.host_rollout_ids, array[host.rollout_id]))
      join rollouts o on o.id = part.rollout_id
      left join node_components c on c.node_id = part.node_id and c.binary_name = o.binary_name
     where host.rollout_id = ${rolloutId} and host.node_id = ${nodeId}`.execute(db);
  const oneWay = rows.filter((part) => {
    const preset = presetNamed(chain?.health.binaries?.find(({ name }) => name === part.binary_name)?.extends);
    return part.checkpointAt === null && leavesOneWayData(part, preset, part.previousVersion);
  });
  if (oneWay.length === 0) return undefined;
  return oneWay.some((part) => part.binary_name !== binaryName) ? 'sibling' : 'own';
}
