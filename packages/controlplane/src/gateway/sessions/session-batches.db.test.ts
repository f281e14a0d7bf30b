import { create } from '@bufbuild/protobuf';
import { HelloSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { countedDatabase } from '@hoodcloud/testkit/counted-database';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { GatewayFixture } from '../../testing/gateway/gateway-fixture.ts';
import { componentReport } from '../../testing/gateway/wire-agent.ts';
import { type SessionBatches, sessionBatches } from './open-sessions.ts';

let fixture: GatewayFixture;
let sessions: SessionBatches;
beforeAll(async () => {
  fixture = await GatewayFixture.create();
  sessions = sessionBatches(fixture.db, 'gateway');
});
afterAll(() => fixture.dispose());

function hello(instanceNonce: string, ...binaryNames: string[]) {
  return create(HelloSchema, {
    instanceNonce,
    components: binaryNames.map((binaryName) => componentReport({ binaryName })),
  });
}

async function authenticated() {
  return sessions.authenticate((await fixture.joinedNode()).credential);
}

it('many agents connect and disconnect with as many statements as one', async () => {
  const statements = async (agents: number) => {
    const joined = await Promise.all(Array.from({ length: agents }, () => fixture.joinedNode()));
    const counted = countedDatabase(fixture.database.url);
    const { authenticate, open, end } = sessionBatches(counted.db, 'gateway');
    await Promise.all(
      joined.map(async ({ nodeId, credential }) => {
        const opened = await open({ node: await authenticate(credential), hello: hello('a', 'cometbft') });
        if (typeof opened === 'string') throw new Error(opened);
        expect(opened.nodeId).toBe(nodeId);
        await end({ sessionId: opened.sessionId, reason: 'closed_by_agent' });
      }),
    );
    await counted.dispose();
    return counted.statements();
  };
  expect(await statements(30)).toBe(await statements(1));
});

it('an unknown credential is rejected even in a batch with a valid one', async () => {
  const { nodeId, credential } = await fixture.joinedNode();
  expect(await Promise.allSettled(['guessed', credential].map(sessions.authenticate))).toMatchObject([
    { status: 'rejected' },
    { value: { nodeId } },
  ]);
});

it('a clone and a revoked credential are rejected without affecting their batch', async () => {
  const [clone, revoked, good] = await Promise.all([authenticated(), authenticated(), authenticated()]);
  for (const nonce of ['a', 'b']) await sessions.open({ node: clone, hello: hello(nonce) });
  await fixture.db
    .updateTable('agent_credentials')
    .set({ revoked_at: new Date() })
    .where('id', '=', revoked.credentialId)
    .execute();
  const opened = await Promise.all([clone, revoked, good].map((node) => sessions.open({ node, hello: hello('a') })));
  expect(opened).toMatchObject(['quarantined', 'credential_revoked', { nodeId: good.nodeId }]);
});

it('each node of a batch keeps the components that its own agent names', async () => {
  const [one, other] = await Promise.all([authenticated(), authenticated()]);
  await Promise.all([one, other].map((node) => sessions.open({ node, hello: hello('a', 'geth', 'prysm') })));
  await Promise.all([
    sessions.open({ node: one, hello: hello('a', 'geth') }),
    sessions.open({ node: other, hello: hello('a', 'prysm') }),
  ]);
  const rows = await fixture.db
    .selectFrom('node_components')
    .select(['node_id', 'binary_name'])
    .where('node_id', 'in', [one.nodeId, other.nodeId])
    .orderBy('binary_name')
    .execute();
  expect(rows).toEqual([
    { node_id: one.nodeId, binary_name: 'geth' },
    { node_id: other.nodeId, binary_name: 'prysm' },
  ]);
});
