import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { ensureSdkReleases, type SdkBinary } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST, setMigrationSeconds } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { binaryInfo, softwareUpgrade } from '@hoodcloud/testkit/chains/sdk-proposals';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { Tutorial } from '../../documents/tutorial.ts';
import type { FleetNode } from '../cometbft-fleet.ts';
import { ForkRollout } from '../sdk-chain/fork-rollout.ts';
import { CHAIN, type SdkFleet } from '../sdk-chain/sdk-fleet.ts';
import { runIntoFork, startSentryFleet } from '../sdk-chain/sentry-fleet.ts';
import { Reader } from './reader.ts';

const MINUTE = 60_000;
const PLAN = 'v5';
const YES = '--yes';
const tutorial = new Tutorial('hard-fork-night');

// One fork on which everything that the page warns of happens. The tests run in order.
describe.skipIf(!hostsAvailable())('the tutorial "A hard fork night"', { timeout: 15 * MINUTE }, () => {
  const messages: string[] = [];
  const pager = createServer((request, response) =>
    text(request).then((body) => response.end(`${messages.push(body)}`)),
  );
  let folder: string;
  let fleet: SdkFleet;
  let reader: Reader;
  let releases: Record<'v1' | 'v5-broken' | 'v5', SdkBinary>;
  let rollout: ForkRollout;
  let height: number;

  beforeAll(async () => {
    releases = await ensureSdkReleases(['v1', 'v5-broken', 'v5']);
    folder = await mkdtemp(join(tmpdir(), 'fork-night-'));
    await once(pager.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(pager.address() as AddressInfo).port}/`;
    const channel = { name: 'pager', type: 'slack', url: { env: 'PAGER_URL' } };
    const channels = [{ ...channel, allow_http: true, allow_private_addresses: true }];
    await writeFile(join(folder, 'notifications.yaml'), JSON.stringify({ channels }));
    vi.stubEnv('PAGER_URL', url).stubEnv('HOODCLOUD_NOTIFICATIONS_FILE', join(folder, 'notifications.yaml'));
    fleet = await startSentryFleet('night');
    const names = { 'cosmoshub-4': CHAIN, v21: PLAN, v20: 'v1', 'val-1': 'night-val', CHANNEL: 'pager' };
    reader = new Reader(tutorial, fleet.plane, names);
  }, 20 * MINUTE);

  afterAll(async () => {
    vi.unstubAllEnvs();
    await fleet?.dispose();
    pager.close().closeAllConnections();
    await rm(folder, { recursive: true, force: true });
  });

  const list = async <Item>(path: string) => (await fleet.plane.hoodctl.get<Page<Item>>(path)).items;
  const validator = () => fleet.ours.at(-1) as FleetNode;
  const followLatest = async (release: SdkBinary) =>
    ForkRollout.follow(fleet, release, (await fleet.plane.hoodctl.latestRollout()).id);

  /** The same program as another file, as a release with a small fix would be. */
  async function rebuilt(binary: SdkBinary, version: string): Promise<SdkBinary> {
    const content = Buffer.concat([await readFile(binary.path), Buffer.from(version)]);
    const path = join(folder, `forkd-${version}`);
    await writeFile(path, content, { mode: 0o755 });
    return { ...binary, path, sha256: createHash('sha256').update(content).digest('hex') };
  }

  /** Passes a proposal for the plan, and leaves the chain paused. */
  async function pass(blocksAhead: number, info: string): Promise<void> {
    height = (await fleet.chain.pause()) + blocksAhead;
    await fleet.chain.openVote({ title: PLAN, messages: [softwareUpgrade(PLAN, height, info)] });
    await fleet.chain.closeVote();
    await until('the calendar to show the plan', async () =>
      (await list<UpcomingUpgradeView>('/upcoming-upgrades')).some(
        (one) => one.height === height && one.state !== 'proposed',
      ),
    );
  }

  it('lists the nodes, tries the channel and finds the fork', async () => {
    expect(await reader.types('node list')).toMatch(/night-s1 .*sentry/);
    await reader.types('notification test');
    expect(messages).toHaveLength(1);
    const { url, sha256 } = await fleet.publishBinary({ ...releases['v5-broken'], release: 'v5.0.0' });
    await pass(10_000, binaryInfo(url, sha256));
    await fleet.chain.resume();
    expect(await reader.types('hoodctl upcoming')).toContain(PLAN);
    expect(await reader.types('upcoming show')).toContain(String(height));
    expect(await reader.types('upcoming sources')).toContain('governance');
  });

  it("arms the nodes with the proposal's binary, one of them at the second try", async () => {
    const { host } = validator();
    await host.sh('mount --bind /usr/local/bin /usr/local/bin; mount -o remount,bind,ro /usr/local/bin');
    const plan = await reader.types('v21.0.0 --fork-plan v21 --no-watch', { more: [YES] });
    expect(plan).toMatch(/^Fork /m);
    rollout = await followLatest(releases['v5-broken']);
    await rollout.until('all but the validator to be armed', (_, rows) => {
      const states = rows.map(({ staged }) => staged?.state);
      return states.filter((state) => state === 'armed').length === 3 && states.includes('not_ready');
    });
    expect(await reader.types('rollout status latest')).toMatch(/night-val.*read-only/is);
    await host.sh('umount /usr/local/bin');
    await reader.types('rollout retry', { names: { NODE: 'night-val' } });
    await rollout.untilArmed();
    await reader.types('rollout status latest');
  });

  it('arms a fix, and patches the running version while the nodes stay armed', async () => {
    const fix = await rebuilt(releases['v5-broken'], 'v5.0.1');
    await reader.types('v21.0.1 --fork-plan v21 --no-watch', { more: ['--file', fix.path, YES] });
    rollout = await followLatest(fix);
    await rollout.untilArmed();
    const patch = await rebuilt(releases.v1, 'v1.0.1');
    await reader.types('v20.0.1', { more: ['--file', patch.path, YES] });
    await fleet.untilHealthy('v1.0.1');
    await rollout.untilArmed();
  });

  it('arms the nodes again with a file when governance moves the plan', async () => {
    await pass(12, 'Build it yourself.');
    await rollout.until('the nodes to be disarmed', (_, rows) => rows.every(({ staged }) => staged?.state !== 'armed'));
    expect(await reader.types('incident list')).toContain(PLAN);
    await fleet.plane.hoodctl.does('rollout', 'cancel', rollout.id);
    await reader.types('--file', { names: { './build/gaiad': releases['v5-broken'].path }, more: ['--replace', YES] });
    rollout = await followLatest(releases['v5-broken']);
    await rollout.untilArmed();
    await until('the calendar to show every node ready', () => reader.types('--check'));
    expect(await reader.typesOn(validator().host, 'hoodcloud-agent status')).toMatch(/running +v1\.0\.1/);
  });

  it('crosses the fork with a fixed binary after the armed one has crashed', async () => {
    expect(await reader.types('rollout list')).toContain(rollout.id.slice(0, 8));
    await Promise.all(fleet.ours.map(({ host }) => setMigrationSeconds(host, 10)));
    await Promise.all([
      reader.types('status ID', { names: { ID: rollout.id }, exit: 3 }),
      runIntoFork(fleet, PLAN, releases.v5),
    ]);
    await rollout.until('every node to fail', (_, rows) => rows.every(({ error_message }) => error_message !== null));
    expect(await reader.types('rollout logs')).toContain('this release has a broken migration');
    const nodeLog = () => reader.types('node logs', { more: ['night-val', '--lines', '200'] });
    await until("the node's log to show why", async () => /broken migration|UPGRADE .*NEEDED/.test(await nodeLog()));
    await reader.types('rollout cancel');
    const names = { 'v21.0.1': 'v5.0.2' };
    await reader.types('hoodctl upgrade cosmoshub-4 v21.0.1 --fork-plan v21', {
      names,
      more: ['--file', releases.v5.path, YES],
    });
    await fleet.untilHealthy('v5.0.2');
    await until('the validator to sign', () => fleet.chain.hasSignedSince(validator(), height + 1));
    expect(await validator().host.sh(`sha256sum ${FORKD_ON_HOST.binary}`)).toContain(releases.v5.sha256);
    expect(await reader.types('hoodctl signing')).toContain('night-val');
    await reader.types('node list');
    await reader.types('incident list');
  });

  it('takes the policy for the next fork', async () => {
    await writeFile(join(folder, 'forks.yaml'), tutorial.file('automatic_upgrade', { 'cosmoshub-4': CHAIN }));
    expect(await reader.types('hoodctl apply', { names: { 'forks.yaml': join(folder, 'forks.yaml') } })).toContain(
      'forks',
    );
  });

  // The join line needs the package, and is in the newcomer test.
  it('has no other command, but for the join line and the rollback that it warns against', () => {
    expect(tutorial.skipped()).toEqual(['hoodctl join-command --uses 4', 'hoodctl rollout rollback']);
  });
});
