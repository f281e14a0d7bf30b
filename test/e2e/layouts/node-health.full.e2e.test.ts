import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { LayoutLab } from './layout-lab.ts';
import { offerTiny, startTinyService, tinyChain } from './tiny-service.ts';

describe.skipIf(!hostsAvailable()).concurrent('the health check on real hosts', () => {
  let lab: LayoutLab;
  beforeAll(async () => {
    lab = await LayoutLab.open();
  });
  afterAll(() => lab?.dispose());

  it('rolls back a release that runs but gets no peers and no blocks, and does not stop the next node', async () => {
    const chain = lab.chain('gate', tinyChain(['gated'], { healthy_expression: 'metrics.peers >= 1.0' }));
    const nodes = await Promise.all(
      ['gate1', 'gate2'].map(async (name) => {
        const host = await lab.hosts.up(name);
        const node = await startTinyService(lab, host, { name: 'gated' });
        const peers = (): number => (node.starts().at(-1) === 'v1.1 runs' ? 0 : 8);
        let last = 0;
        const height = (): number => {
          if (peers() > 0) last = node.height();
          return last;
        };
        const metrics_url = lab.pages.serve(() => `tiny_height ${height()}\npeers ${peers()}\n`);
        await lab.join(host, chain, { components: [{ ...node.component, metrics_url }] });
        return node;
      }),
    );
    const history = (): string[] => nodes.map((node) => node.starts().join(', ')).sort();

    const bad = await chain.upgrade(offerTiny(lab, chain, { binary: 'gated', version: 'v1.1' }));
    expect(bad.nodes.map(({ status_reason }) => status_reason?.code)).toContain('health_failed');
    expect(history()).toEqual(['v1 runs', 'v1 runs, v1.1 runs, v1 runs']);

    await Promise.all(['gate1', 'gate2'].map((name) => lab.untilNode(name)));
    const good = await chain.upgrade(offerTiny(lab, chain, { binary: 'gated', version: 'v2' }));
    expect(good.rollout).toMatchObject({ status: 'completed', succeeded_nodes: 2 });
    expect((await chain.rollBack(good)).rollout.status).toBe('rolled_back');
    expect(nodes.map((node) => node.starts().slice(-2))).toEqual(Array(2).fill(['v2 runs', 'v1 runs']));
  });

  it('takes the height from the series that the profile selects', async () => {
    const files = (height_metric: string): ReturnType<typeof tinyChain> =>
      tinyChain(['subd'], {
        height_metric,
        healthy_expression: 'metrics.up > 0.0',
        synced_expression: 'metrics.up > 0.0',
      });
    const chain = lab.chain('sub', files('block_height{status="best"}'));
    const node = await startTinyService(lab, lab.host, { name: 'subd' });
    const metrics_url = lab.pages.serve(
      () => `up 1\nblock_height{status="sync_target"} 900000\nblock_height{status="best"} ${node.height()}\n`,
    );
    const { height } = await lab.join(lab.host, chain, { components: [{ ...node.component, metrics_url }] });
    expect(height).toBeGreaterThan(0);
    expect(height).toBeLessThanOrEqual(node.height());

    const bad = await chain.upgrade(offerTiny(lab, chain, { binary: 'subd', version: 'v1.1', behaviour: 'crashes' }));
    expect(bad.summary).toMatch(/^rolled_back ROLLED_BACK/);
    const good = await chain.upgrade(offerTiny(lab, chain, { binary: 'subd', version: 'v2' }));
    expect(good.summary).toMatch(/^succeeded/);
    expect((await chain.rollBack(good)).rollout.status).toBe('rolled_back');

    lab.chain('typo', files('block_height{status=best'));
    const { stdout, stderr } = await lab.plane.hoodctl.run('chain', 'show', 'typo');
    expect(stdout + stderr).toMatch(/profile\.yaml:\d+.*height_metric/);
  });
});
