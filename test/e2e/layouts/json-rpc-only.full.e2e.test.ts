import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type JsonNode, jsonChain, startJsonNode } from './json-node.ts';
import { LayoutLab } from './layout-lab.ts';
import { offerTiny } from './tiny-service.ts';

describe.skipIf(!hostsAvailable())('a node that answers only JSON-RPC', () => {
  let lab: LayoutLab;
  let node: JsonNode;
  beforeAll(async () => {
    lab = await LayoutLab.open();
    node = await startJsonNode(lab, lab.host, 'coind');
  });
  afterAll(async () => {
    await node?.server.close();
    await lab?.dispose();
  });

  it('survives a release that only syncs, is upgraded and rolled back, and is not stopped for a wrong probe', async () => {
    const chain = lab.chain('coin', jsonChain('coind', { healthy_expression: 'metrics.syncing == 0' }));
    expect((await lab.join(lab.host, chain, { components: [node.component] })).height).toBeGreaterThan(0);

    // With one node and no reference, the chain may have halted, so the operator decides.
    const bad = await chain.stall(offerTiny(lab, chain, { binary: 'coind', version: 'v3', behaviour: 'stalls' }));
    expect(JSON.stringify(bad.rollout.why)).toContain('healthy_expression');
    expect((await chain.rollBack(bad)).rollout.status).toBe('rolled_back');

    const good = await chain.upgrade(offerTiny(lab, chain, { binary: 'coind', version: 'v2' }));
    expect(good.summary).toMatch(/^succeeded/);
    expect((await chain.rollBack(good)).rollout.status).toBe('rolled_back');

    const probes = [{ rpc: 'getblockchaininfo', values: { height: 'result.block', syncing: 'result.syncing' } }];
    lab.chain('coin', jsonChain('coind', { probes }));
    const cause = 'there is no result.block: result is an object with blocks, syncing';
    expect(JSON.stringify(await chain.plan('v2'))).toContain(cause);
    const refused = await chain.upgrade('v2');
    expect(refused.summary).toContain(cause);
    expect(node.starts()).toEqual(['v1 runs', 'v3 stalls', 'v1 runs', 'v2 runs', 'v1 runs']);
  });
});
