import { decodeUpgradePayload, oneWayCauseOf } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { mayUndoRunning } from '@hoodcloud/domain/health/undo-rule';
import { sql } from 'kysely';
import { findCommand, resultOf } from '../../commands/attempt-commands.ts';
import type { Db } from '../../db/database.ts';
import { type PayloadCipher, PLAIN_PAYLOADS } from '../../db/payload-cipher.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';

/** Whether the attempt may have started a release after which the old one cannot run. */
export async function oldVersionCannotRun(
  db: Db,
  ref: AttemptRef,
  payloads: PayloadCipher = PLAIN_PAYLOADS,
): Promise<boolean> {
  const upgrade = await findCommand(db, ref, 'UPGRADE');
  if (upgrade === null || (upgrade.outcome === 'completed' && resultOf(upgrade)?.leftStopped)) return false;
  const { rows } = await sql`
    select 1 from node_components c, jsonb_array_elements(c.checkpoints) as saved
     where c.node_id = ${ref.nodeId} and saved ->> 'attempt_id' = ${upgrade.attempt_id}
       and (saved ->> 'expires_at')::timestamptz > now()`.execute(db);
  return !mayUndoRunning(oneWayCauseOf(decodeUpgradePayload(payloads.open(upgrade.payload))), rows.length > 0);
}
