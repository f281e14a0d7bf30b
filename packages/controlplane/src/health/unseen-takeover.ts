import type { HealthInput } from '@hoodcloud/domain/health/health-input';
import type { HealthVerdict } from '@hoodcloud/domain/health/health-verdict';
import { gainedKey, takeoverOf } from '@hoodcloud/domain/health/takeover';
import { sql } from 'kysely';
import type { Db } from '../db/database.ts';
import { writeBaselines } from '../health-checks/check-results.ts';
import { loadHolders } from '../nodes/shared-keys.ts';
import type { OpenValidation } from './open-validations.ts';

/**
 * The input for a standby whose new key came with a failover that no heartbeat showed, as in an outage. Null if the
 * verdict stands, which includes a key that no other node had: its validator may run outside the fleet.
 */
export async function afterUnseenTakeover(
  db: Db,
  { id, nodeId, chainProfileId }: OpenValidation,
  input: HealthInput,
  verdict: HealthVerdict,
): Promise<HealthInput | null> {
  const gained = gainedKey(verdict, input);
  if (gained === null) return null;
  const { identity, baseline } = gained;
  // Not only local keys, because those of pods and remote signers are not known.
  const { rows } = await sql<{ id: string; hasKey: boolean }>`
    select id, coalesce(signing -> 'keys' ->> 'identity' = ${identity}, true) as "hasKey" from nodes
     where chain_profile_id = ${chainProfileId} and id <> ${nodeId}
       and ${identity} in (signing -> 'keys' ->> 'identity', signing -> 'signedAs' ->> 'identity')`.execute(db);
  if (rows.length === 0) return null;
  const components = await loadHolders(
    db,
    rows.filter(({ hasKey }) => hasKey).map((row) => row.id),
  );
  const takeover = takeoverOf(
    gained,
    [...components.values()].filter(({ loadedAt }) => loadedAt > 0),
  );
  if (takeover === 'second_signer') return null;
  if (takeover === 'taken_over') await writeBaselines(db, [{ id, baseline }]);
  return { ...input, baseline };
}
