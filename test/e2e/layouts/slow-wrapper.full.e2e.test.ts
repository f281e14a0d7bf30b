import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { LayoutLab } from './layout-lab.ts';
import { offerTiny, startTinyService, tinyChain } from './tiny-service.ts';

describe.skipIf(!hostsAvailable())('a node that a script starts long after its unit', () => {
  let lab: LayoutLab;
  beforeAll(async () => {
    lab = await LayoutLab.open();
  });
  afterAll(() => lab?.dispose());

  it('survives a bad release, is upgraded, and is rolled back', async () => {
    const chain = lab.chain('wrapped', tinyChain(['wrapd']));
    const execStart = (command: string): string => `/bin/bash -c 'sleep 4; ${command}; exit $$?'`;
    const node = await startTinyService(lab, lab.host, { name: 'wrapd', execStart });
    await lab.join(lab.host, chain, { components: [node.component] });

    const bad = await chain.upgrade(offerTiny(lab, chain, { binary: 'wrapd', version: 'v1.1', behaviour: 'crashes' }));
    expect(bad.summary).toMatch(/^rolled_back ROLLED_BACK: .*can not read the data/);

    const good = await chain.upgrade(offerTiny(lab, chain, { binary: 'wrapd', version: 'v2' }));
    expect(good.summary).toMatch(/^succeeded/);

    expect((await chain.rollBack(good)).rollout.status).toBe('rolled_back');
    expect(node.starts()).toEqual(['v1 runs', 'v1 runs', 'v2 runs', 'v1 runs']);
  });
});
