import { setTimeout as sleep } from 'node:timers/promises';
import { HOLD_FINALIZER, PARKED_IMAGE } from '@hoodcloud/agent/runtime/kubernetes/pod-status';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { sharedStores } from '../stack/stores.ts';
import { type ImageRelease, LonePod, POD, SET } from './lone-pod.ts';
import { AGENT_POD, MixedLab } from './mixed-lab.ts';

/** Four times the agent's timeout for a request. */
const OUTAGE_MS = 20_000;

describe.skipIf(!hostsAvailable())('a node in a pod', () => {
  const lab = new MixedLab();
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(await lab.evidence());
  }, 120_000);
  let node: LonePod;

  beforeAll(async () => {
    await lab.open(['unused'], await sharedStores());
    node = await LonePod.start(lab, { lifecycle: { preStop: { sleep: { seconds: 3 } } } });
  }, 1_800_000);
  afterAll(() => lab.dispose(), 600_000);

  const pod = () => lab.cluster.api.pod(POD);
  const image = async () => (await pod())?.spec?.containers[0].image ?? '';
  const row = async () => (await lab.rows(await lab.plane.hoodctl.latestRollout()))[0];
  const running = async () => (await lab.plane.hoodctl.node(POD)).components[0];

  /** Waits for the rollout, and for the node to be well on the version that its outcome calls for. */
  async function outcome(release: ImageRelease, before: string): Promise<string> {
    const rollout = await lab.untilSettled();
    const { upgrade_phase: phase, error_message } = await row();
    expect(['COMPLETED', 'ROLLED_BACK'], error_message ?? '').toContain(phase);
    await lab.untilHealthy({ [POD]: phase === 'COMPLETED' ? release.version : before });
    expect((await pod())?.metadata?.finalizers ?? []).not.toContain(HOLD_FINALIZER);
    await until('the pull pod to go', async () => !(await lab.cluster.kubectl('get pods')).includes('-pull-'));
    if (rollout.status === 'paused') await lab.plane.hoodctl.does('rollout', 'cancel', rollout.id, '--reason', 'seen');
    return phase;
  }

  const PHASES: Record<string, (release: ImageRelease) => Promise<boolean>> = {
    'the pull': async () => (await lab.cluster.kubectl('get pods')).includes('-pull-'),
    'the wait for the template': async ({ digest }) => (await node.template()).includes(digest),
    'the stop': async () => (await pod())?.metadata?.deletionTimestamp !== undefined,
    'the start': async ({ digest }) => (await image()).includes(digest),
    'the health check': async ({ digest }) =>
      (await running()).running_checksum === digest && (await row()).upgrade_phase === 'VERIFYING',
    'the undo': async () => (await image()) === PARKED_IMAGE || (await row()).upgrade_phase === 'ROLLBACKING',
  };
  const FAULTS: Record<string, () => Promise<unknown>> = {
    "the agent's pod is deleted": () => lab.cluster.kubectl(`delete pod ${AGENT_POD}`),
    'the API server is cut off': () => lab.cluster.withoutApiServer(() => sleep(OUTAGE_MS)),
  };

  for (const [fault, strike] of Object.entries(FAULTS)) {
    it.each(Object.keys(PHASES))(`is upgraded or rolled back when ${fault} during %s`, async (phase) => {
      const isBad = phase === 'the undo';
      const [release, { binary_version: before }] = [await node.release({ isBad }), await running()];
      await node.upgrade(release, phase === 'the health check' ? '15s' : '3s');
      await until(phase, () => PHASES[phase](release));
      await strike();
      const status = await outcome(release, before);
      console.log(`${fault} during ${phase}: ${status} ${(await row()).error_message ?? ''}`);
      if (isBad) expect(status).toBe('ROLLED_BACK');
      if (fault === 'the API server is cut off' && phase === 'the health check') expect(status).toBe('COMPLETED');
      await until(
        'the template to agree',
        async () => (await node.template()).includes(release.digest) === (status === 'COMPLETED'),
      );
      expect(await lab.list('/nodes')).toHaveLength(1);
    });
  }

  describe('whose template a controller keeps resetting', () => {
    let [inGit, resets, isSyncing] = ['', 0, true];
    let syncing: Promise<void>;

    beforeAll(async () => {
      inGit = await node.template();
      // As Argo CD with selfHeal, but without the labels by which the agent would know it.
      syncing = (async () => {
        for (let synced = inGit; isSyncing; await sleep(5_000)) {
          if ((await node.template()) === inGit) continue;
          resets += Number(synced === inGit);
          synced = inGit;
          await lab.cluster.kubectl(`set image statefulset/${SET} node=${synced}`);
        }
      })();
    });
    afterAll(() => {
      isSyncing = false;
      return syncing;
    });

    /** The image that the waiting node asks for. */
    const advice = () =>
      until('advice for Git', async () => /in Git, set \\"image: (\S+)\\"/.exec(JSON.stringify(await row()))?.[1]);

    it('is left running while the rollout says what to commit, and is upgraded after the commit', async () => {
      const [release, before, { binary_version }] = [await node.release(), await pod(), await running()];
      await node.upgrade(release);
      const wanted = await advice();
      expect(await lab.plane.hoodctl.does('rollout', 'status', 'latest')).toContain('in Git, set');
      expect((await row()).upgrade_phase).toBe('PREPARING');
      expect((await pod())?.status?.containerStatuses).toEqual(before?.status?.containerStatuses);
      inGit = wanted;
      expect(await outcome(release, binary_version)).toBe('COMPLETED');
      expect(resets).toBe(1);
    });

    it('is rolled back without touching the template, and says that Git would undo that', async () => {
      const [release, { binary_version }] = [await node.release({ isBad: true }), await running()];
      expect(await node.upgrade(release)).toContain('The upgrade waits for Git');
      inGit = await advice();
      expect(await outcome(release, binary_version)).toBe('ROLLED_BACK');
      expect((await row()).error_message).toContain(`revert the image of the StatefulSet ${SET} in Git`);
      await until('the node to show it', async () => (await running()).host_changes.join().includes(release.digest));
      expect(await lab.plane.hoodctl.does('node', 'list')).toContain('template differs');
      expect(resets).toBe(1);
    });

    it('is reported as down when Kubernetes recreates it with that image', async () => {
      await lab.cluster.kubectl(`delete pod ${POD}`);
      await until('the crash to be seen', async () => (await running()).crashed);
      expect((await lab.plane.hoodctl.node(POD)).state).not.toBe('healthy');
    });
  });
});
