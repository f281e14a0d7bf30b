import { randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { ComponentReportSchema, RuntimeType } from '@hoodcloud/contracts/wire/agent-v1';
import { heldRules } from '@hoodcloud/domain/rollout/gates/start-gates';
import { insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadRolloutSnapshot } from '../rollouts/snapshot/load-rollout-snapshot.ts';
import { chainHealth, HealthFixture } from '../testing/health/health-fixture.ts';
import { ChainEvaluators } from './chain-evaluators.ts';
import { storeHeartbeats } from './heartbeat-ingest.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
afterAll(() => fixture.dispose());

it.each([
  ['waits', {}, true],
  ['waits a week before a fork', { forkInHours: 168 }, true],
  ['does not wait a day before a fork', { forkInHours: 24 }, false],
  ['does not wait if it has stopped signing', { turns: 'SMMMM' }, false],
  ['does not wait in a rollout for a height', { rollout: { start_at_height: 5 } }, false],
  ['does not wait on a chain from before that default', { isUnguarded: true }, false],
  ['is left to a beacon duty', { rollout: { hooks: '[{"at":"duty","beacon":{}}]' } }, false],
])('a member of a sync committee %s', async (_, { turns = 'SSSSS', rollout = {}, forkInHours, isUnguarded }, waits) => {
  const { db, services, database } = fixture;
  const chain_profile_id = randomUUID();
  const node = await fixture.node({ chain_profile_id });
  const signing = {
    unit: 'epoch',
    standing: 'active',
    turns,
    lastTurn: 5n,
    currentTurn: 6n,
    syncCommitteeSeconds: 900,
  };
  const report = { binaryName: 'cometbft', runtimeType: RuntimeType.SYSTEMD, active: true, mainPid: 7, signing };
  await storeHeartbeats(db, new ChainEvaluators(async () => chainHealth(), services.log), [
    { ...node, clockSkewMs: 0, components: [create(ComponentReportSchema, report)] },
  ]);
  if (isUnguarded) await db.insertInto('unguarded_chains').values({ chain_profile_id }).execute();
  if (forkInHours) {
    await database.pool.query(
      `insert into upcoming_upgrades (chain_profile_id, key, members, state, details) values ($1, 'f', '{}', 'scheduled', $2)`,
      [chain_profile_id, { due_at: new Date(Date.now() + forkInHours * 3_600_000) }],
    );
  }
  const id = await insertRollout(db, { chain_profile_id, status: 'running', ...rollout });
  await insertRolloutNode(db, id, node.nodeId);
  const chains = { maxBlockIntervalMs: async () => null, trustRules: async () => null };
  const snapshot = await loadRolloutSnapshot(db, id, chains, new Date(), 'whole');
  expect(heldRules(snapshot, Date.now()).some(({ rule }) => rule.name === 'duty/sync-committee')).toBe(waits);
});
