import { BeaconMock, validatorKey } from '@hoodcloud/testkit/chains/beacon-mock';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { type JsonAnswer, type JsonRequest, JsonServer } from '@hoodcloud/testkit/json-server';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type JsonNode, jsonChain, startJsonNode } from './json-node.ts';
import { LayoutLab } from './layout-lab.ts';
import { offerTiny } from './tiny-service.ts';

describe.skipIf(!hostsAvailable())('what JSON probes decide', () => {
  let lab: LayoutLab;
  const servers: JsonServer[] = [];
  beforeAll(async () => {
    lab = await LayoutLab.open();
  });
  afterAll(async () => {
    for (const server of servers) await server.close();
    await lab?.dispose();
  });

  async function serve(answer: (request: JsonRequest) => JsonAnswer): Promise<{ url: string }> {
    const server = await JsonServer.listen(answer, lab.hosts.controlAddress);
    servers.push(server);
    return { url: server.url };
  }

  /** A JSON node on a host of the same name. */
  async function start(name: string, endpoints: object = {}) {
    const host = await lab.hosts.up(name);
    const node: JsonNode = await startJsonNode(lab, host, name, endpoints);
    servers.push(node.server);
    return { host, node };
  }

  it('a lone node that makes no block and says that it is syncing is rolled back', async () => {
    const { host, node } = await start('lone');
    const chain = lab.chain('lone', jsonChain('lone'));
    await lab.join(host, chain, { components: [node.component] });
    const bad = await chain.upgrade(offerTiny(lab, chain, { binary: 'lone', version: 'v3', behaviour: 'stalls' }));
    expect(bad.summary).toMatch(/^failed ROLLED_BACK: .*height/);
    expect(node.starts()).toEqual(['v1 runs', 'v3 stalls', 'v1 runs']);
  });

  it('a reference endpoint shows that a node which calls itself synced is behind, or has stalled', async () => {
    let head: () => JsonAnswer = () => [429, ''];
    const { host, node } = await start('behind', { reference: await serve(() => head()) });
    const reference = { rpc: 'eth_blockNumber', height: 'result', max_lag_blocks: 20 };
    const chain = lab.chain('behind', jsonChain('behind', { synced_expression: 'true', reference }));
    await lab.join(host, chain, { components: [node.component] });
    const cause = 'eth_blockNumber on endpoint reference answered 429';
    await lab.untilNode('behind', (view) => view.state === 'healthy' && view.components[0]?.health_error === cause);

    const ahead = (blocks: number) => (): JsonAnswer => [200, { result: `0x${(node.height() + blocks).toString(16)}` }];
    head = ahead(1_000);
    await lab.untilNode('behind', (view) => view.sync_status === 'syncing');
    head = ahead(5);
    await lab.untilNode('behind', (view) => view.sync_status === 'synced');

    const bad = await chain.upgrade(offerTiny(lab, chain, { binary: 'behind', version: 'v3', behaviour: 'stalls' }));
    expect(bad.summary).toMatch(/^failed ROLLED_BACK: .*height/);
  });

  it('a validator is not stopped in its sync committee or before its proposal, and the wait is explained', async () => {
    const beacon = new BeaconMock(100, 1);
    const { host, node } = await start('signer', { beacon: await serve(beacon.answer) });
    const withWait = (longest_wait_seconds: number) => {
      const duties = [{ name: 'validator', beacon: { margin_seconds: 30, longest_wait_seconds } }];
      return lab.chain('signer', { profile: { ...jsonChain('signer').profile, duties } });
    };
    const chain = withWait(2);
    await lab.join(host, chain, { components: [{ ...node.component, validators: [validatorKey(7)] }] });
    const upgrade = offerTiny(lab, chain, { binary: 'signer', version: 'v2' });

    beacon.syncCommittees.set(0, [7]);
    expect(JSON.stringify(await chain.plan(upgrade))).toContain('validator 7 is in the sync committee');
    expect((await chain.upgrade(upgrade)).summary).toMatch(
      /so it was not stopped: validator 7 is in the sync committee/,
    );

    beacon.syncCommittees.clear();
    // It has a proposal within the margin until the wait has been shown, however slow the machine is.
    for (let slot = beacon.slot; slot < 2_000; slot += 20) beacon.proposers.set(slot, 7);
    const id = await withWait(600).start(upgrade);
    await until('the wait to be explained', async () => {
      const nodes = await lab.api.paced(() => lab.api.get(`/rollouts/${id}/nodes`));
      return /on duty \(validator\): validator 7 proposes in slot \d+; its next free window/.test(
        JSON.stringify(nodes),
      );
    });
    expect(node.starts()).toEqual(['v1 runs']);
    beacon.proposers.clear();
    expect((await chain.settled(id)).summary).toMatch(/^succeeded/);
    expect(node.starts()).toEqual(['v1 runs', 'v2 runs']);
  });
});
