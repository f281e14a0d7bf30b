import { STAGE_AGAIN_MS } from '@hoodcloud/domain/fork/staging';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { json } from '../../db/database.ts';
import { ChainFiles } from '../../manifests/chain-files.ts';
import { sendStageCommands } from '../../staging/send-stage-commands.ts';
import { takeStagingResults } from '../../staging/staging-results.ts';
import { ApiFixture, TEST_PROFILE } from '../../testing/http/api-fixture.ts';

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/runtime.yaml', 'runtime: { type: process }\n');
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
});
beforeEach(() => api.database.pool.query('truncate rollouts, rollout_nodes, agent_commands, active_chains cascade'));
afterAll(() => api.dispose());

const ignored = (): void => undefined;

/** Runs the staging loop once, so many milliseconds from now. @returns how many nodes were sent a command */
async function stageIn(ms: number): Promise<number> {
  const { db } = api.database;
  const now = new Date(Date.now() + ms);
  await db.updateTable('nodes').set({ last_heartbeat_at: now }).execute();
  const sources = { chains: new ChainFiles(() => api.configDir), renderConfigs: async () => new Map() };
  return sendStageCommands(db, sources, { info: ignored, warn: ignored, error: ignored }, now);
}

async function failedWith(code: string): Promise<{ rolloutId: string; nodeId: string }> {
  const { db } = api.database;
  const rolloutId = await insertRollout(db, { status: 'running', targets_resolved_at: new Date(), stage: true });
  const nodeId = await insertNode(db);
  await insertRolloutNode(db, rolloutId, nodeId, { previous_version: 'v1.0.0' });
  expect(await stageIn(0)).toBe(1);
  const result = json({ error_code: code, error_message: 'it failed' });
  await db
    .updateTable('agent_commands')
    .set({ status: 'failed', outcome: 'refused', ended_at: new Date(), result })
    .execute();
  await takeStagingResults(db);
  return { rolloutId, nodeId };
}

it('stages again after a transient error', async () => {
  await failedWith('download_failed');
  expect(await stageIn(0)).toBe(0);
  expect(await stageIn(2 * STAGE_AGAIN_MS)).toBe(1);
});

it.each(['checksum_mismatch', 'download_refused'])(
  'stages again after %s only when an operator requests it',
  async (code) => {
    const { rolloutId, nodeId } = await failedWith(code);
    expect(await stageIn(100 * STAGE_AGAIN_MS)).toBe(0);
    const { stage_error } = await api.database.db
      .selectFrom('rollout_nodes')
      .select('stage_error')
      .executeTakeFirstOrThrow();
    expect(stage_error).toMatch(/^it failed.*hoodctl rollout retry/);

    const answer = await api.call('POST', `/rollouts/${rolloutId}/nodes/${nodeId}/retry`, {});
    expect(answer.status).toBeLessThan(300);
    expect(await stageIn(0)).toBe(1);
  },
);
