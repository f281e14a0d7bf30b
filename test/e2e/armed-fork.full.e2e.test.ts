import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { IncidentView } from '@hoodcloud/contracts/http/incidents';
import type { ChainBinary } from '@hoodcloud/testkit/chains/go-binaries';
import { ensureSdkReleases, type SdkBinary } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { softwareUpgrade } from '@hoodcloud/testkit/chains/sdk-proposals';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ForkRollout } from './sdk-chain/fork-rollout.ts';
import { CHAIN, type SdkFleet, startSdkFleet } from './sdk-chain/sdk-fleet.ts';

const MINUTE = 60_000;
const PLAN = 'V2 Lambda';
/** A patch is canceled 40 blocks before the fork, and on a busy machine each of the four nodes takes up to 40. */
const BLOCKS_AHEAD = 220;
const BLOCK_MS = 1500;

// The tests share one chain and run in order.
describe.skipIf(!hostsAvailable())('four validators that are armed for a fork', { timeout: 15 * MINUTE }, () => {
  let fleet: SdkFleet;
  let folder: string;
  let release: SdkBinary;
  let armed: ForkRollout;
  let patch: ChainBinary;
  let height: number;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'armed-fork-'));
    fleet = await startSdkFleet('armed');
    height = (await fleet.chain.pause()) + BLOCKS_AHEAD;
    await fleet.chain.openVote({ title: PLAN, messages: [softwareUpgrade(PLAN, height, '')] });
    await fleet.chain.closeVote();
    release = await fleet.offer('v2', { fork: { plan: PLAN, height } });
    armed = await ForkRollout.start(fleet, release);
    await armed.untilArmed();
    patch = await rebuilt((await ensureSdkReleases(['v1'])).v1, 'v1.0.1');
  }, 20 * MINUTE);
  afterAll(async () => {
    await fleet?.dispose();
    await rm(folder, { recursive: true, force: true });
  });

  /** Another build of the same program. */
  async function rebuilt({ path }: ChainBinary, version: string): Promise<ChainBinary> {
    const content = Buffer.concat([await readFile(path), Buffer.from(version)]);
    await writeFile(join(folder, version), content);
    return {
      release: version,
      path: join(folder, version),
      sha256: createHash('sha256').update(content).digest('hex'),
    };
  }

  const incidents = async () => (await fleet.plane.hoodctl.get<Page<IncidentView>>('/incidents?status=open')).items;

  it('take an urgent patch by one command, and stay armed', async () => {
    await fleet.offerBinary(patch, {});
    // The average begins with the time between two heartbeats, and needs more blocks to settle than this chain has.
    await fleet.plane.db.updateTable('chain_heights').set({ block_interval_ms: BLOCK_MS }).execute();
    await fleet.chain.resume();
    await fleet.plane.hoodctl.does('upgrade', CHAIN, patch.release, '--strategy', 'rolling', '--yes');
    await fleet.untilHealthy(patch.release);
    await armed.until('the fork to refer to the patch', (_, rows) =>
      rows.every(({ staged, previous_version }) => staged?.state === 'armed' && previous_version === patch.release),
    );
  });

  it('page for a hotfix with a wrong checksum, and cross with the release that they had', async () => {
    await fleet.chain.pause();
    const hotfix = { ...release, release: 'v2.0.1', sha256: '0'.repeat(64) };
    await fleet.offerBinary(hotfix, { fork: { plan: PLAN, height } });
    const replacement = await ForkRollout.start(fleet, hotfix as SdkBinary);
    const isPage = ({ severity, summary }: IncidentView) =>
      severity === 'critical' && summary.includes('could not stage the release and stays armed with v2');
    await until('a critical incident', async () => (await incidents()).find(isPage), 3 * MINUTE);

    await fleet.chain.resume();
    await armed.expectCompleted();
    await armed.expectChainContinues(height, 'after a patch and a broken hotfix');
    const skipped = (await replacement.rows()).map(({ status, attempt_count }) => [status, attempt_count]);
    expect(skipped).toEqual(Array(4).fill(['skipped', 0]));
    expect((await armed.rows()).map(({ previous_version }) => previous_version)).toEqual(Array(4).fill(patch.release));
    const backups = await fleet.chain.onEveryHost((host) =>
      host.sh(`cat ${FORKD_ON_HOST.home}/.upgrade-backup/${armed.id}*/manifest.json`),
    );
    expect(backups).toEqual(Array(4).fill(expect.stringContaining(patch.sha256)));
    await until('the incident to be resolved', async () => !(await incidents()).some(isPage));
  });
});
