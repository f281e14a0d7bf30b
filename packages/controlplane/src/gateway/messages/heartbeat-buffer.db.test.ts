import { create } from '@bufbuild/protobuf';
import { ComponentReportSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ChainEvaluators } from '../../health/chain-evaluators.ts';
import type { ReceivedHeartbeat } from '../../health/heartbeat-ingest.ts';
import { GatewayFixture } from '../../testing/gateway/gateway-fixture.ts';
import { componentReport } from '../../testing/gateway/wire-agent.ts';
import type { Gateway } from '../gateway.ts';
import { HeartbeatBuffer } from './heartbeat-buffer.ts';

let fixture: GatewayFixture;
let gateway: Gateway;
beforeEach(async () => {
  fixture = await GatewayFixture.create();
  gateway = await fixture.gateway();
  await fixture.database.pool.query(`alter table node_components add check (binary_name <> 'refused')`);
});
afterEach(() => fixture.dispose());

/** A heartbeat from a new node with an open session. */
async function heartbeatOf(binaryName: string): Promise<ReceivedHeartbeat> {
  const { nodeId, credential } = await fixture.joinedNode();
  const { sessionId } = await (await fixture.agent(gateway.address, credential)).welcome();
  const components = [create(ComponentReportSchema, componentReport({ binaryName }))];
  return { nodeId, sessionId, components, clockSkewMs: null };
}

/** @param whileStoring called in the middle of the first transaction */
function bufferWith(heartbeats: readonly ReceivedHeartbeat[], whileStoring?: () => void): HeartbeatBuffer {
  const { log } = fixture.log;
  const evaluators = new ChainEvaluators(async () => {
    whileStoring?.();
    return null;
  }, log);
  const buffer = new HeartbeatBuffer({ db: fixture.db, log, evaluators, onClosedSession: () => undefined });
  for (const heartbeat of heartbeats) buffer.add(heartbeat);
  return buffer;
}

async function storedNodes(): Promise<string[]> {
  const rows = await fixture.db.selectFrom('node_heartbeats').select('node_id').orderBy('received_at').execute();
  return rows.map((row) => row.node_id);
}

const refusals = () => fixture.log.lines.filter(({ level }) => level === 'error');

it('a heartbeat that is being stored is waited for, so that it can’t count as sent after a result', async () => {
  const heartbeat = await heartbeatOf('good');
  const seen: boolean[] = [];
  const buffer = bufferWith([heartbeat], () => seen.push(buffer.hasOf(heartbeat.nodeId)));
  await buffer.flush();
  expect([...seen, buffer.hasOf(heartbeat.nodeId)]).toEqual([true, false]);
});

it('a rejected heartbeat does not affect the rest of its batch, and its node is logged', async () => {
  const [before, bad, after] = await Promise.all([heartbeatOf('good'), heartbeatOf('refused'), heartbeatOf('good')]);
  await bufferWith([before, bad, after]).flush();
  expect(await storedNodes()).toEqual([before.nodeId, after.nodeId]);
  expect(refusals()).toMatchObject([{ fields: { node_id: bad.nodeId } }]);
});

it('a batch that is rejected entirely does not use one transaction per heartbeat', async () => {
  const bad = await heartbeatOf('refused');
  const buffer = bufferWith(Array.from({ length: 200 }, () => bad));
  await buffer.flush();
  expect(refusals().length).toBeLessThan(50);
  expect(buffer.hasOf(bad.nodeId)).toBe(false);
});

it('when the database fails during a bisection, the rest is kept and nothing is stored twice', async () => {
  const [before, bad, after] = await Promise.all([heartbeatOf('good'), heartbeatOf('refused'), heartbeatOf('good')]);
  await fixture.database.pool.query(`
    create function disk_full() returns trigger language plpgsql as 'begin raise disk_full; end';
    create trigger disk_full before update on nodes for each row when (new.id = '${after.nodeId}')
      execute function disk_full()`);
  const buffer = bufferWith([before, bad, after]);
  await buffer.flush();
  expect(await storedNodes()).toEqual([before.nodeId]);
  await fixture.database.pool.query('drop trigger disk_full on nodes');
  await buffer.flush();
  expect(await storedNodes()).toEqual([before.nodeId, after.nodeId]);
});
