import { availableParallelism, loadavg } from 'node:os';
import { Worker } from 'node:worker_threads';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { FleetNode } from './cometbft-fleet.ts';
import type { SdkChain } from './sdk-chain/sdk-chain.ts';
import { REST_OF_NETWORK, type SdkFleet, startSdkFleet } from './sdk-chain/sdk-fleet.ts';
import { incidentsOf, PRESET_PROFILE, rollOutPatch, untilSigning } from './sdk-chain/signing-fleet.ts';

const MINUTE = 60_000;
const RELEASES = 8;
/** Agreeing on a block takes the rest of half a second. */
const COMMIT_TIMEOUT_MS = 450;
/** Twice what a health check looks back on. After the last upgrade, it is also the time for a late incident. */
const SAMPLE_BLOCKS = 200;
/** During an upgrade there may be no process, or it may end meanwhile. */
const FREEZE = `pid=$(systemctl show ${FORKD_ON_HOST.unit} -p MainPID --value)
if [ "$pid" -gt 0 ] && kill -STOP "$pid"; then sleep 0.9; kill -CONT "$pid" || true; fi`;

describe.skipIf(!hostsAvailable())('four validators on a busy machine, with 0.5 s blocks and one unreliable', () => {
  let fleet: SdkFleet;

  beforeAll(async () => {
    const ours = [...'abcd'].map((name) => ({ name, type: 'validator', withoutMetrics: name !== 'a' }));
    const parameters = { commitTimeoutMs: COMMIT_TIMEOUT_MS };
    fleet = await startSdkFleet('good', PRESET_PROFILE, [REST_OF_NETWORK, ...ours], parameters);
  }, 20 * MINUTE);
  afterAll(() => fleet?.dispose());

  it('pass 32 good upgrades in a row without a pause or an incident', { timeout: 60 * MINUTE }, async () => {
    // Loads the cores that other work leaves idle.
    for (let busy = Math.floor(loadavg()[0] ?? 0); busy < availableParallelism(); busy++) {
      const worker = new Worker('for (;;);', { eval: true });
      onTestFinished(async () => void (await worker.terminate()));
    }
    const { chain, plane } = fleet;
    for (const node of fleet.ours) await untilSigning(fleet, node);
    const unreliable = fleet.ours[1] as FleetNode;
    onTestFinished(missOneInTen(chain, unreliable));
    await expectMissesOneInTen(chain, unreliable);
    const first = await chain.finalHeight();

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

    const interval = await chain.secondsPerBlock(first, await chain.finalHeight());
    console.log(`A block took ${interval.toFixed(3)} s during the upgrades`);
    await expectMissesOneInTen(chain, unreliable);
    expect(await incidentsOf(fleet)).toEqual([]);
    // Polling would overlook a pause that ends by itself.
    expect(await plane.db.selectFrom('events').selectAll().where('kind', '=', 'rollout_paused').execute()).toEqual([]);
    expect(interval).toBeLessThan(0.6);
  });
});

/** Freezes a validator briefly, again and again, as a slow disk does. @returns a function that ends this */
function missOneInTen(chain: SdkChain, node: FleetNode): () => Promise<void> {
  let isOver = false;
  const freezing = (async () => {
    while (!isOver) {
      const start = await chain.finalHeight();
      await node.host.sh(FREEZE);
      await untilFinal(chain, start + 10);
      // What a freeze costs depends on the load. The limit keeps a restart from earning a long time without misses.
      const cost = Math.min(3, await chain.missedBetween(node, start + 1, start + 10));
      await untilFinal(chain, start + 10 * cost);
    }
  })();
  return () => {
    isOver = true;
    return freezing;
  };
}

/** Reads the next blocks from the chain itself. */
async function expectMissesOneInTen(chain: SdkChain, node: FleetNode): Promise<void> {
  const start = await chain.finalHeight();
  await untilFinal(chain, start + SAMPLE_BLOCKS);
  const missed = await chain.missedBetween(node, start + 1, start + SAMPLE_BLOCKS);
  console.log(`${node.host.name} missed ${missed} of ${SAMPLE_BLOCKS} blocks at a load of ${loadavg()[0]}`);
  expect(missed / SAMPLE_BLOCKS).toBeGreaterThanOrEqual(0.07);
  expect(missed / SAMPLE_BLOCKS).toBeLessThanOrEqual(0.15);
}

async function untilFinal(chain: SdkChain, block: number): Promise<void> {
  await until(`the commit of block ${block}`, async () => (await chain.finalHeight()) >= block);
}
