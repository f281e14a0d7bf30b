import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import type { Db } from '../../db/database.ts';
import type { PayloadCipher } from '../../db/payload-cipher.ts';
import type { RolloutNodeRow } from '../store/rollout-row.ts';

/** A config file in a command: either content to write, or the attempt whose backup to restore it from. */
export type CommandConfig =
  | { readonly path: string; readonly content: Uint8Array }
  | { readonly path: string; readonly restoreAttemptId: string };

/** What an attempt changes besides the binary. */
export interface AttemptChanges {
  readonly configs: CommandConfig[];
  /** For a rollback: the attempt whose backup has the earlier container arguments and Compose files. */
  readonly undoesAttemptId: string | null;
}

/**
 * A rollback restores every file that the node's last completed upgrade attempt wrote or edited. They come from the
 * host's backup, which includes manual edits; the database knows only what was rendered.
 */
export async function changesToRevert(
  db: Db,
  payloads: PayloadCipher,
  row: Pick<RolloutNodeRow, 'id'>,
): Promise<AttemptChanges> {
  const commands = await db
    .selectFrom('agent_commands')
    .select(['attempt_id', 'payload'])
    .where('rollout_node_id', '=', row.id)
    .where('operation', '=', 'UPGRADE')
    .where('outcome', '=', 'completed')
    .orderBy('created_at', 'desc')
    .execute();
  for (const { attempt_id, payload } of commands) {
    const { configFiles, configEdits, haltConfig, undoesAttemptId } = decodeUpgradePayload(payloads.open(payload));
    const isRollback = undoesAttemptId !== '' || configFiles.some((file) => file.restoreAttemptId !== '');
    if (isRollback) continue;
    const paths = new Set(
      [...configFiles, ...configEdits, ...(haltConfig ? [haltConfig] : [])].map(({ path }) => path),
    );
    return { configs: [...paths].map((path) => ({ path, restoreAttemptId: attempt_id })), undoesAttemptId: attempt_id };
  }
  return { configs: [], undoesAttemptId: null };
}
