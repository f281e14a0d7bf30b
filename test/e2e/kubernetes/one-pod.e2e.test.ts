import { height } from '@hoodcloud/testkit/chains/cometbft-rpc';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { findOnPath } from '../../../tools/bootstrap/paths.mjs';
import { sharedStores } from '../stack/stores.ts';
import { LonePod, POD } from './lone-pod.ts';
import { MixedLab } from './mixed-lab.ts';

const hasKubernetes = ['kubelet', 'micromamba'].some((program) => findOnPath(program));

describe.skipIf(!hostsAvailable() || !hasKubernetes)('a validator in a pod', () => {
  const lab = new MixedLab();
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(await lab.evidence());
  }, 120_000);
  afterAll(() => lab.dispose(), 600_000);

  const pod = () => lab.cluster.api.pod(POD);
  const podHeight = async () => height(`http://${(await pod())?.status?.podIP}:26657`);

  it('joins by the chart, is upgraded with its template, and goes on making blocks', async () => {
    await lab.open(['unused'], await sharedStores());
    const node = await LonePod.start(lab);
    const release = await node.release();

    await node.upgrade(release);
    expect((await lab.untilSettled()).status).toBe('completed');
    expect((await pod())?.spec?.containers[0].image).toContain(release.digest);
    expect(await node.template()).toContain(release.digest);
    const upgradedAt = await podHeight();
    await until('a further block', async () => (await podHeight()) > upgradedAt);
  });
});
