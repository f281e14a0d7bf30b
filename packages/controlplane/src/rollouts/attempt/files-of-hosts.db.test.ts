import { create, toJson } from '@bufbuild/protobuf';
import { chainRuntimeSchema } from '@hoodcloud/contracts/files/chain-runtime';
import { nodeMessagesOf } from '@hoodcloud/contracts/http/view-text';
import { type CommandResult, CommandResultSchema, LinkPolicy, Outcome } from '@hoodcloud/contracts/wire/agent-v1';
import { decodeUpgradePayload } from '@hoodcloud/contracts/wire/upgrade-payload-codec';
import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { checksumOf, insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { attemptIdOf } from '../../commands/attempt-id.ts';
import { json } from '../../db/database.ts';
import { PLAIN_PAYLOADS } from '../../db/payload-cipher.ts';
import { sendUpgradeCommand, updateNodeBinaryVersion } from '../../testing/rollouts/single-steps.ts';
import type { AttemptRef } from '../../workflows/activity-types.ts';
import { listRolloutNodes } from '../read/rollout-node-read-model.ts';
import { loadRolloutSnapshot } from '../snapshot/load-rollout-snapshot.ts';
import { markNodeUpgradeFailed } from './mark-node-failed.ts';
import { markNodeUpgradeSucceeded } from './node-upgrade-steps.ts';

let database: MigratedDatabase;
beforeAll(async () => {
  database = await createMigratedDatabase();
});
afterAll(() => database.dispose());

let chains = 0;

/** An attempt whose UPGRADE was sent, and the command's payload. */
async function attempt(given: { readonly direction?: 'upgrade' | 'rollback'; readonly show?: 'lines' | 'diff' }) {
  const { db } = database;
  const chain = `chain-${++chains}`;
  const rolloutId = await insertRollout(db, {
    status: 'running',
    chain_profile_id: chain,
    link_policy: 'replace',
    release_name: 'v19',
  });
  const nodeId = await insertNode(db);
  await insertRolloutNode(db, rolloutId, nodeId, {
    status: 'in_progress',
    attempt_count: 1,
    requested_attempt: 1,
    attempt_direction: given.direction ?? 'upgrade',
    previous_version: 'v18.1.0',
    previous_checksum: checksumOf('a'),
  });
  const runtime = chainRuntimeSchema.parse({
    runtime: { type: 'systemd' },
    ...(given.show && { show_config_drift: given.show }),
  });
  const sources = {
    chains: {
      runtime: async () => runtime,
      maxBlockIntervalMs: async () => null,
      trustRules: async () => null,
      heightMetric: async () => null,
      stableMs: async () => null,
    },
    renderConfigs: async () => new Map(),
    payloads: PLAIN_PAYLOADS,
  };
  const ref: AttemptRef = { rolloutId, nodeId, attempt: 1 };
  await sendUpgradeCommand(db, sources, ref, 'UPGRADE');
  const row = await db.selectFrom('agent_commands').select('payload').where('node_id', '=', nodeId).executeTakeFirst();
  return { ref, reported: decodeUpgradePayload(PLAIN_PAYLOADS.open(row?.payload ?? Buffer.of())) };
}

async function ends(ref: AttemptRef, outcome: 'completed' | 'rolled_back', result: Partial<CommandResult>) {
  const { $typeName: _, ...rest } = result;
  const full = create(CommandResultSchema, { attemptId: attemptIdOf(ref), outcome: Outcome.COMPLETED, ...rest });
  await database.db
    .updateTable('agent_commands')
    .set({
      status: outcome === 'completed' ? 'completed' : 'failed',
      outcome,
      result: json(toJson(CommandResultSchema, full)),
      ended_at: new Date(),
    })
    .where('attempt_id', '=', attemptIdOf(ref))
    .execute();
}

const drift = (overwritten: boolean, diff: string[]) =>
  create(CommandResultSchema, { configDrifts: [{ path: '/etc/node/app.toml', places: '3', diff, overwritten }] })
    .configDrifts;

it('an upgrade that replaces the link sends the agent the name of its release', async () => {
  const { reported } = await attempt({});
  expect(reported).toMatchObject({ linkPolicy: LinkPolicy.REPLACE, releaseName: 'v19' });
});

it('a rollback links to the directory of the previous version, whatever its name', async () => {
  const { reported } = await attempt({ direction: 'rollback' });
  expect(reported).toMatchObject({ linkPolicy: LinkPolicy.REPLACE, releaseName: '', targetVersion: 'v18.1.0' });
});

it.each([
  [undefined, false],
  ['lines', false],
  ['diff', true],
] as const)('a chain with show_config_drift %s lets the agent send what was edited: %s', async (show, sends) => {
  const { reported } = await attempt(show === undefined ? {} : { show });
  expect(reported.showDrift).toBe(sends);
});

it('an edit that blocked the upgrade is shown with the log of the node', async () => {
  const { ref } = await attempt({ show: 'diff' });
  const diff = ['@@ -1,1 +1,1 @@', '-a', '+b'];
  const errorMessage = '/etc/node/app.toml was changed on the host since it was last written, lines 3';
  await ends(ref, 'rolled_back', { errorCode: 'config_drift', errorMessage, configDrifts: drift(false, diff) });
  await markNodeUpgradeFailed(database.db, ref, undefined);
  const row = await database.db
    .selectFrom('rollout_nodes')
    .select(['log_tail', 'error_message'])
    .where('node_id', '=', ref.nodeId)
    .executeTakeFirst();
  expect(row?.log_tail).toEqual([
    '--- /etc/node/app.toml as last written',
    '+++ /etc/node/app.toml on the host',
    ...diff,
  ]);
  expect(row?.error_message).toContain('lines 3');
});

it("the agent's error code is kept, so that the decision knows the class of the failure", async () => {
  const { ref } = await attempt({});
  await ends(ref, 'rolled_back', { errorCode: 'checksum_mismatch', errorMessage: 'it is another file' });
  await markNodeUpgradeFailed(database.db, ref, undefined);
  const chains = { maxBlockIntervalMs: async () => null, trustRules: async () => null };
  const snapshot = await loadRolloutSnapshot(database.db, ref.rolloutId, chains, new Date(), 'whole');
  expect(snapshot?.nodes).toMatchObject([{ status: 'rolled_back', failureClass: 'artifact' }]);
  const { items } = await listRolloutNodes(database.db, chains, ref.rolloutId, { limit: 1 });
  expect(items).toMatchObject([{ failure_class: 'artifact' }]);
});

it('an edit that was overwritten by policy is an event of the node', async () => {
  const { ref } = await attempt({});
  await ends(ref, 'completed', { installedChecksum: checksumOf('b'), configDrifts: drift(true, []) });
  await updateNodeBinaryVersion(database.db, ref);
  await updateNodeBinaryVersion(database.db, ref);
  const events = await database.db
    .selectFrom('events')
    .select(['data', 'actor'])
    .where('kind', '=', 'config_drift_overwritten')
    .where('subject_id', '=', ref.nodeId)
    .execute();
  const data = { path: '/etc/node/app.toml', places: '3', attempt_id: attemptIdOf(ref) };
  expect(events).toEqual([{ data, actor: 'system:agent' }]);
});

it.each([
  [{ trialOutput: 'v18.1.0\n' }, /passed\. Warning: the binary says that it is v18\.1\.0, not v/],
  [{ rewrittenConfigs: ['a.b in /app.toml'] }, /passed\. Warning: the node overwrote a\.b in \/app\.toml/],
  [{ failedStart: 'it exited: panic.' }, /passed\. Warning: its first start failed \(it exited: panic\)\.$/],
  [{ trialOutput: 'HEAD-3f9a1c07\n' }, /passed\.$/],
])('a node that succeeds with %j says %s', async (result, said) => {
  const { ref } = await attempt({});
  await ends(ref, 'completed', { installedChecksum: checksumOf('b'), ...result });
  await updateNodeBinaryVersion(database.db, ref);
  await markNodeUpgradeSucceeded(database.db, { rolloutId: ref.rolloutId, refs: [ref] });
  const chains = { maxBlockIntervalMs: async () => null, trustRules: async () => null };
  const { items } = await listRolloutNodes(database.db, chains, ref.rolloutId, { limit: 1 });
  expect(items.map(nodeMessagesOf)).toEqual([expect.stringMatching(said)]);
});
