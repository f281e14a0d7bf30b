import { availableParallelism, loadavg } from 'node:os';
import { Worker } from 'node:worker_threads';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type SdkFleet, startSdkFleet } from './sdk-chain/sdk-fleet.ts';
import { incidentsOf, PRESET_PROFILE, rollOutPatch, untilSigning } from './sdk-chain/signing-fleet.ts';

const MINUTE = 60_000;
const RELEASES = 8;

describe.skipIf(!hostsAvailable())('four Cosmos SDK validators on a busy machine', () => {
  let fleet: SdkFleet;

  beforeAll(async () => {
    const layout = [...'abcd'].map((name) => ({ name, type: 'validator', withoutMetrics: name !== 'a' }));
    fleet = await startSdkFleet('good', PRESET_PROFILE, layout);
  }, 20 * MINUTE);
  afterAll(() => fleet?.dispose());

  it('pass 32 good upgrades in a row without a pause or an incident', { timeout: 60 * MINUTE }, async () => {
    // Loads the cores that other work leaves idle.
    for (let busy = Math.floor(loadavg()[0] ?? 0); busy < availableParallelism(); busy++) {
      const worker = new Worker('for (;;);', { eval: true });
      onTestFinished(async () => void (await worker.terminate()));
    }
    for (const node of fleet.ours) await untilSigning(fleet, node);

    for (let patch = 1; patch <= RELEASES; patch++) {
      const rollout = await rollOutPatch(fleet, `v1.0.${patch}`, null, '--strategy', 'rolling', '--batch-size', '1');
      await rollout.until('the rollout to end', ({ status }) => status === 'completed' || status === 'paused');
      expect((await rollout.detail()).status, JSON.stringify(await rollout.rows())).toBe('completed');
      await rollout.expectCompleted();
      expect(await incidentsOf(fleet)).toEqual([]);
      await rollout.until('the missed blocks', (_, rows) => rows.every(({ missed }) => missed?.at_least === false));
      const missed = (await rollout.rows()).map((row) => row.missed?.count);
      console.log(`v1.0.${patch}: missed ${missed.join(', ')} blocks at a load of ${loadavg()[0]}`);
    }
  });
});
