import { expect, it, onTestFinished } from 'vitest';
import { ChainJudges } from '../health/chain-judges.ts';
import { HeartbeatBuffer } from './heartbeat-buffer.ts';
import { GatewayFixture } from './testing/gateway-fixture.ts';

it('a heartbeat that is being stored is waited for, so that it can’t count as sent after a result (D1)', async () => {
  const fixture = await GatewayFixture.create();
  onTestFinished(() => fixture.dispose());
  const { nodeId, credential } = await fixture.joinedNode();
  const agent = await fixture.agent((await fixture.gateway()).address, credential);
  const { log } = fixture.log;
  const seen: boolean[] = [];
  // asked in the middle of the transaction
  const judges = new ChainJudges(async () => {
    seen.push(buffer.hasOf(nodeId));
    return null;
  }, log);
  const buffer = new HeartbeatBuffer({ db: fixture.db, log, judges, onClosedSession: () => undefined });
  buffer.add({ nodeId, sessionId: (await agent.welcome()).sessionId, components: [], clockSkewMs: null });
  await buffer.flush();
  expect([...seen, buffer.hasOf(nodeId)]).toEqual([true, false]);
});
