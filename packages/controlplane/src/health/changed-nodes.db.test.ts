import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { HealthFixture } from '../testing/health/health-fixture.ts';
import { ChangedNodes } from './changed-nodes.ts';

let fixture: HealthFixture;
beforeAll(async () => {
  fixture = await HealthFixture.create();
});
beforeEach(async () => {
  await fixture.db.updateTable('nodes').set({ state: 'failed', maintenance_owner: null, prior_state: null }).execute();
});
afterAll(() => fixture.dispose());

async function threeNodes(): Promise<string[]> {
  const nodes = [];
  for (let one = 0; one < 3; one += 1) {
    const { nodeId } = await fixture.node();
    await write(nodeId, { last_heartbeat_at: fixture.at(0), updated_at: fixture.at(0) });
    nodes.push(nodeId);
  }
  return nodes;
}

async function write(nodeId: string, row: { readonly last_heartbeat_at?: Date; readonly updated_at?: Date }) {
  await fixture.db.updateTable('nodes').set(row).where('id', '=', nodeId).execute();
}

async function seen(changed: ChangedNodes, at: number): Promise<string[]> {
  return (await changed.next(fixture.at(at))).map(({ id }) => id).sort();
}

it('returns every node at first, then those with a new heartbeat or update', async () => {
  const nodes = await threeNodes();
  const changed = new ChangedNodes(fixture.db);
  expect(await seen(changed, 1)).toEqual([...nodes].sort());
  await write(nodes[0] as string, { last_heartbeat_at: fixture.at(10), updated_at: fixture.at(10) });
  expect(await seen(changed, 11)).toContain(nodes[0]);
  await write(nodes[1] as string, { updated_at: fixture.at(20) });
  // The first node's heartbeat falls within the overlap with the previous poll.
  expect(await seen(changed, 21)).toEqual([nodes[0], nodes[1]].sort());
  await write(nodes[2] as string, { last_heartbeat_at: fixture.at(25), updated_at: fixture.at(25) });
  expect(await seen(changed, 26)).toContain(nodes[2]);
  expect(await seen(changed, 27)).toEqual([nodes[2]]);
});

it('returns a silent node until it is down and its session has ended', async () => {
  const [silent = '', heard = ''] = await threeNodes();
  const changed = new ChangedNodes(fixture.db);
  await seen(changed, 1);
  await write(heard, { last_heartbeat_at: fixture.at(28), updated_at: fixture.at(28) });
  await seen(changed, 29);
  expect(await seen(changed, 30)).toEqual([heard]);
  expect(await seen(changed, 50)).toContain(silent);
  await fixture.db.updateTable('nodes').set({ state: 'down' }).where('id', '=', silent).execute();
  expect(await seen(changed, 52)).toContain(silent);
  await fixture.db
    .updateTable('agent_sessions')
    .set({ ended_at: fixture.at(53) })
    .where('node_id', '=', silent)
    .execute();
  expect(await seen(changed, 54)).not.toContain(silent);
});

it('returns every node once a minute, in case a clock was set back', async () => {
  const nodes = await threeNodes();
  const changed = new ChangedNodes(fixture.db);
  await seen(changed, 0);
  await write(nodes[0] as string, { last_heartbeat_at: fixture.at(3_000), updated_at: fixture.at(3_000) });
  await seen(changed, 3);
  await write(nodes[1] as string, { last_heartbeat_at: fixture.at(10) });
  expect(await seen(changed, 11)).not.toContain(nodes[1]);
  await write(nodes[1] as string, { last_heartbeat_at: fixture.at(59) });
  expect(await seen(changed, 61)).toContain(nodes[1]);
});
