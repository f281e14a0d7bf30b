import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { PLAIN_PAYLOADS } from '../../db/payload-cipher.ts';
import { sendUpgradeCommand } from '../../testing/rollouts/single-steps.ts';

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

it.each([
  ['nothing', false],
  ['confirmation', true],
  ['rollback', true],
])('with %s on record, an undo also applies to a confirmed attempt: %s', async (known, applies) => {
  const { db } = database;
  const rolloutId = await insertRollout(db, { status: 'running', chain_profile_id: known });
  const nodeId = await insertNode(db);
  await insertRolloutNode(db, rolloutId, nodeId, { status: 'validating', attempt_count: 1, requested_attempt: 1 });
  const sources = { chains: { runtime: async () => null, stableMs: async () => null } };
  const send = (operation) => sendUpgradeCommand(db, sources, { rolloutId, nodeId, attempt: 1 }, operation);
  if (known === 'confirmation') await send('CONFIRM');
  if (known === 'rollback') {
    await db.insertInto('rollout_controls').values({ rollout_id: rolloutId, kind: known, actor: 'key:test' }).execute();
  }
  const { commandId } = await send('COMPENSATE');
  const row = await db.selectFrom('agent_commands').select('payload').where('id', '=', commandId).executeTakeFirst();
  expect(decodeUpgradePayload(PLAIN_PAYLOADS.open(row.payload)).undoConfirmed).toBe(applies);
});
