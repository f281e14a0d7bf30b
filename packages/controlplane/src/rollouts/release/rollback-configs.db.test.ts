import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { UpgradePayloadSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { encodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { PLAIN_PAYLOADS } from '../../db/payload-cipher.ts';
import { ApiFixture } from '../../testing/http/api-fixture.ts';
import { changesToRevert } from './rollback-configs.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
});
afterAll(() => api.dispose());

it('reverts the written and edited files of the last upgrade, and never a rollback', async () => {
  const { db } = api.database;
  const [rollout_id, node_id] = [await insertRollout(db), await insertNode(db)];
  await insertRolloutNode(db, rollout_id, node_id);
  const row = await db.selectFrom('rollout_nodes').select('id').executeTakeFirstOrThrow();
  const complete = (attempt_id: string, fields: MessageInitShape<typeof UpgradePayloadSchema>) => {
    const payload = PLAIN_PAYLOADS.seal(encodeUpgradePayload(create(UpgradePayloadSchema, fields)));
    const ended = { status: 'completed', outcome: 'completed', ended_at: new Date(), deadline_at: new Date() } as const;
    const command = { rollout_id, node_id, rollout_node_id: row.id, attempt_id, workflow_id: '', payload };
    return db
      .insertInto('agent_commands')
      .values({ ...command, ...ended, operation: 'UPGRADE' })
      .execute();
  };
  expect(await changesToRevert(db, PLAIN_PAYLOADS, row)).toEqual({ configs: [], undoesAttemptId: null });

  await complete('upgrade', {
    configFiles: [{ path: '/a' }],
    configEdits: [{ path: '/b' }, { path: '/c' }],
    haltConfig: { path: '/c' },
  });
  await complete('rollback', { undoesAttemptId: 'upgrade' });
  expect(await changesToRevert(db, PLAIN_PAYLOADS, row)).toEqual({
    configs: ['/a', '/b', '/c'].map((path) => ({ path, restoreAttemptId: 'upgrade' })),
    undoesAttemptId: 'upgrade',
  });
});
