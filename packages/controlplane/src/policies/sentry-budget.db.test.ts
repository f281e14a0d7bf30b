import { randomUUID } from 'node:crypto';
import { createMigratedDatabase } from '@hoodcloud/testkit/migrated-database';
import { insertNode } from '@hoodcloud/testkit/rows';
import { afterAll, expect, it } from 'vitest';
import { loadBudgets } from './load-budgets.ts';

const database = await createMigratedDatabase();
afterAll(() => database.dispose());

const validator = (status, cause?) => ({ signing: JSON.stringify({ standing: 'active', status, cause, turns: '' }) });
const cutOff = validator('not_signing', 'it gets no new blocks, and its chain is 20 ahead');

it.each([
  ['a rollback while the validator is cut off', false, 'rollback', [cutOff]],
  ['an upgrade while the validator is cut off', true, 'upgrade', [cutOff]],
  ['a rollback while another validator signs', true, 'rollback', [cutOff, validator('signing')]],
  ['a rollback while the validator is silent', true, 'rollback', [{ ...cutOff, last_heartbeat_at: new Date(0) }]],
  ['a rollback while no validator is known', true, 'rollback', []],
])('the budget of the sentries applies to %s: %s', async (_, applies, direction, validators) => {
  const { db } = database;
  const chain_profile_id = randomUUID();
  for (const row of validators) await insertNode(db, { chain_profile_id, last_heartbeat_at: new Date(), ...row });
  const budgets = await loadBudgets(db, { chain_profile_id, direction, node_type: 'sentry' }, new Date());
  expect(budgets.some(({ isBuiltIn }) => isBuiltIn)).toBe(applies);
});
