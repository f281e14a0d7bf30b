import { createMigratedDatabase, type MigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, afterEach, beforeEach, expect, it } from 'vitest';
import { GoTemplateRenderer } from '../config-rendering/go-template-renderer.ts';
import { renderForNodes } from '../config-rendering/render-for-nodes.ts';
import { json } from '../db/json.ts';
import { ChainFiles } from '../manifests/chain-files.ts';
import type { AttemptRef } from '../workflows/activity-types.ts';
import { sendUpgradeCommand } from './node-upgrade-steps.ts';
import { preCheckNode } from './pre-check-node.ts';

const renderer = new GoTemplateRenderer();
const sources = { chains: new ChainFiles(() => '/nonexistent'), renderConfigs: renderForNodes(renderer) };

let database: MigratedDatabase;
beforeEach(async () => {
  database = await createMigratedDatabase();
});
afterEach(() => database.dispose());
afterAll(() => renderer.close());

/** First attempts of a running rollout, none begun. */
async function batchOf(size: number, rollout: Parameters<typeof insertRollout>[1] = {}): Promise<AttemptRef[]> {
  const { db } = database;
  const rolloutId = await insertRollout(db, { status: 'running', targets_resolved_at: new Date(), ...rollout });
  const nodeIds = await Promise.all(Array.from({ length: size }, () => insertNode(db)));
  await Promise.all(nodeIds.map((nodeId) => insertRolloutNode(db, rolloutId, nodeId)));
  return nodeIds.map((nodeId) => ({ rolloutId, nodeId, attempt: 1 }));
}

it('begins and commands more nodes with configs at once than the worker has connections (C7)', async () => {
  const { db, pool } = database;
  const change = { path: '/etc/c.toml', template: 'c.tmpl', text: 'pruning = 1', variables: {}, overrides: {} };
  const batch = await batchOf(2 * pool.options.max, { config_changes: json([change]) });
  pool.options.connectionTimeoutMillis = 20_000; // who waits for a connection that never comes free fails, and does not hang

  const checks = await Promise.all(batch.map((ref) => preCheckNode(db, sources, ref)));
  const commands = await Promise.all(batch.map((ref) => sendUpgradeCommand(db, sources, ref, 'UPGRADE')));

  expect(checks.map(({ kind }) => kind)).toEqual(batch.map(() => 'go'));
  expect(new Set(commands.map(({ commandId }) => commandId)).size).toBe(batch.length);
});
