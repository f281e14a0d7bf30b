import { height } from '@hoodcloud/testkit/chains/cometbft-rpc';
import type { SdkRelease } from '@hoodcloud/testkit/chains/sdk-chain-binaries';
import { FORKD_ON_HOST, setPauseAfter } from '@hoodcloud/testkit/chains/sdk-chain-host';
import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { expect } from 'vitest';
import type { FleetNode } from '../cometbft-fleet.ts';
import { ROLES } from '../stack/control-plane.ts';
import {
  armFork,
  blocksWithEvidence,
  crossFork,
  rollOut,
  type StandbyPair,
  type StartedRollout,
  untilRollout,
  untilSigns,
  untilSignsOnChain,
  untilStatus,
} from './standby-pair.ts';

const { home } = FORKD_ON_HOST;
const TOGETHER = ['--strategy', 'rolling', '--batch-size', '2'];
/** A rolling upgrade would give a stopped node a batch of its own. */
const AT_ONCE = ['--strategy', 'all_at_once'];
const FAULT_FILE = '/var/lib/fault-reached';

/** A node writes to its databases as soon as it starts. */
const dataOf = (host: Host) => host.sh(`find ${home}/data -type f -printf '%p %s %T@\\n' | sort`);

/** A validator whose key has moved to its standby. Each step ends by checking, from outside, that it has one signer. */
export class Failover {
  readonly #pair: StandbyPair;
  readonly #primary: FleetNode;
  readonly #standby: FleetNode;
  readonly #dataOfPrimary: string;

  private constructor(pair: StandbyPair, primary: FleetNode, standby: FleetNode, dataOfPrimary: string) {
    this.#pair = pair;
    this.#primary = primary;
    this.#standby = standby;
    this.#dataOfPrimary = dataOfPrimary;
  }

  /** Crashes the primary, copies its key and signing state to the stopped standby, and starts that. */
  static async perform(pair: StandbyPair, primary: FleetNode, standby: FleetNode): Promise<Failover> {
    await pair.runtime.crash(primary.host);
    // From now on it would vote against the blocks that the standby signs, so that a start leaves evidence.
    await setPauseAfter(primary.host, 0);
    await setPauseAfter(standby.host, null);
    for (const file of [`${home}/config/priv_validator_key.json`, `${home}/data/priv_validator_state.json`]) {
      await standby.host.writeFile(file, await primary.host.readFile(file), 0o600);
      await standby.host.must('chown', `--reference=${home}`, file);
    }
    const failover = new Failover(pair, primary, standby, await dataOf(primary.host));
    await pair.runtime.start(standby.host);
    await failover.#expectOneSigner();
    return failover;
  }

  async patchAndRollBack(build: SdkRelease, version: string): Promise<void> {
    const before = await this.#installed();
    const patch = await rollOut(this.#pair, build, version, {}, '--strategy', 'canary');
    const { rowOf } = await untilStatus(this.#pair, patch, 'completed');
    expect(rowOf(this.#standby)).toMatchObject({ status: 'succeeded', batch_index: 0 });
    expect(rowOf(this.#primary)).toMatchObject({ status: 'succeeded', left_stopped: true });
    expect(await this.#installed()).toEqual([patch.checksum, patch.checksum]);
    await this.#expectOneSigner();
    await this.#rollBack(patch, before);
  }

  /** With this release a node opens its databases and then exits. */
  async failPatch(build: SdkRelease, version: string): Promise<void> {
    const before = await this.#installed();
    const edit = { path: `${home}/config/config.toml`, set: { 'p2p.laddr': 'tcp://0.0.0.0:99999' } };
    const patch = await rollOut(this.#pair, build, version, { config_edits: [edit] }, ...AT_ONCE);
    const { rowOf } = await untilRollout(this.#pair, patch, 'to stop', ({ status }) => status !== 'running');
    expect(rowOf(this.#standby)).toMatchObject({ upgrade_phase: 'ROLLED_BACK' });
    await this.#expectOneSigner();
    await this.#rollBack(patch, before);
  }

  /** Cuts the power of both hosts between the installation of a patch and the start. */
  async rebootInPatch(build: SdkRelease, version: string): Promise<void> {
    const nodes = [this.#primary, this.#standby];
    for (const { host } of nodes) {
      await host.writeFile(
        AGENT_ON_HOST.environment,
        `HOODCLOUD_FAULT=after:install_artifact\nHOODCLOUD_FAULT_FILE=${FAULT_FILE}\n`,
      );
      await host.sh(`rm -f ${FAULT_FILE}; systemctl restart ${AGENT_ON_HOST.unit}`);
    }
    const patch = await rollOut(this.#pair, build, version, {}, ...AT_ONCE);
    await Promise.all(
      nodes.map(async ({ host }) => {
        await until(`${host.name} to have installed ${version}`, () => host.readFile(FAULT_FILE));
        await host.kill();
        await host.boot();
      }),
    );
    await untilStatus(this.#pair, patch, 'completed');
    expect(await this.#installed()).toEqual([patch.checksum, patch.checksum]);
    await this.#expectOneSigner();
  }

  /** The primary's data is from before the fork, so it keeps its binary through the fork and the next patch. */
  async forkWithoutControlPlane(build: SdkRelease, plan: string): Promise<StartedRollout> {
    const pair = this.#pair;
    const [old] = await this.#installed();
    const fork = await armFork(pair, build, plan);
    await pair.plane.killRoles(...ROLES);
    await crossFork(pair, build, plan);
    await untilSignsOnChain(pair, this.#standby);
    expect(await this.#installed()).toEqual([old, fork.checksum]);
    await pair.plane.startRoles(...ROLES);
    const { rowOf } = await untilStatus(pair, fork, 'completed');
    expect(rowOf(this.#primary)).toMatchObject({ status: 'skipped', staged: { state: 'armed' } });
    await this.#expectOneSigner();

    const patch = await rollOut(pair, build, `${build}.0.1`, {}, ...TOGETHER);
    await untilStatus(pair, patch, 'completed');
    expect(await this.#installed()).toEqual([old, patch.checksum]);
    await this.#expectOneSigner();
    return fork;
  }

  /** The standby signs on without its agent, and the old primary's incident may tempt an operator to start it. */
  async startBesideSilentStandby(): Promise<void> {
    const [{ host }, standby] = [this.#primary, this.#standby.host];
    await standby.must('systemctl', 'stop', AGENT_ON_HOST.unit);
    const start = () =>
      host.must('node', AGENT_ON_HOST.program, 'start-node', 'forkd').then(() => 'it started', String);
    const answer = await until('the standby to count as offline', async () => {
      const said = await start();
      return /^it started$|agent is offline/.test(said) && said;
    });
    expect(answer).toContain('--force');
    await standby.must('systemctl', 'start', AGENT_ON_HOST.unit);
    await until('the standby to be heard again', async () => !(await start()).includes('agent is offline'));
    await this.#expectOneSigner();
  }

  /** The key is confirmed to one node at a time. The primary asks second, so that it is never the one that starts. */
  async startBothByHand(): Promise<void> {
    const agent = ({ host }: FleetNode, verb: string) => host.exec('node', AGENT_ON_HOST.program, verb, 'forkd');
    for (const node of [this.#primary, this.#standby]) await agent(node, 'stop-node');
    const { host } = this.#standby;
    // The standby's process is not there for as long as this holds its start.
    const slow = '/run/systemd/system/forkd.service.d/slow.conf';
    await host.writeFile(slow, `[Service]\nExecStartPre=+/bin/sh -c 'while [ -e ${slow} ]; do sleep 1; done'\n`);
    await host.must('systemctl', 'daemon-reload');
    const first = agent(this.#standby, 'start-node');
    await until(
      'the confirmed start',
      async () => (await host.exec('systemctl', 'is-active', 'forkd')).stdout.includes('activating'),
      60_000,
    ).catch(async (cause: unknown) => {
      throw new Error(`start-node said: ${(await first).stderr}`, { cause });
    });
    expect((await agent(this.#primary, 'start-node')).stderr).toContain('was not started');
    await host.sh(`rm ${slow}; systemctl daemon-reload`);
    expect(await first).toMatchObject({ code: 0 });
    await this.#expectOneSigner();
  }

  /** Shows that the checks can fail: a primary that is started by hand trips both. It ends the validator. */
  async expectSecondSignerIsSeen(): Promise<void> {
    const from = await height(this.#pair.other.validator.rpcUrl);
    await this.#primary.host.must('node', AGENT_ON_HOST.program, 'start-node', 'forkd', '--force');
    await until('evidence', async () => (await blocksWithEvidence(this.#pair, from)).length > 0);
    expect(await dataOf(this.#primary.host)).not.toBe(this.#dataOfPrimary);
  }

  async #rollBack(rollout: StartedRollout, before: readonly string[]): Promise<void> {
    await this.#pair.plane.hoodctl.does('rollout', 'rollback', rollout.id, '--reason', 'a test');
    await untilStatus(this.#pair, rollout, 'rolled_back');
    expect(await this.#installed()).toEqual(before);
    await this.#expectOneSigner();
  }

  #installed(): Promise<string[]> {
    return Promise.all([this.#primary, this.#standby].map(({ host }) => this.#pair.runtime.installed(host)));
  }

  async #expectOneSigner(): Promise<void> {
    // If it has run, the validator may be tombstoned, and waiting for a signature would only hide why.
    expect(await dataOf(this.#primary.host), 'the old primary has run').toBe(this.#dataOfPrimary);
    await untilSigns(this.#pair, this.#standby);
    expect(await dataOf(this.#primary.host), 'the old primary has run').toBe(this.#dataOfPrimary);
    expect(await blocksWithEvidence(this.#pair)).toEqual([]);
  }
}

async function expectStandbyRefuses(
  pair: StandbyPair,
  version: string,
  why = 'may load another validator key',
): Promise<void> {
  const patch = await rollOut(pair, 'v1', version, {}, ...TOGETHER);
  const { rowOf, status } = await untilRollout(pair, patch, 'to stop', (rollout) => rollout.status !== 'running');
  expect(rowOf(pair.b)?.error_message).toContain(why);
  if (status === 'paused') await pair.plane.hoodctl.does('rollout', 'cancel', patch.id, '--reason', 'a test');
}

/** Names the key in a drop-in of the running standby, which systemd has not read yet, and tries a patch. */
export async function expectKeyInUnitIsNotLoaded(pair: StandbyPair): Promise<void> {
  const { a, b } = pair;
  const dropIn = '/etc/systemd/system/forkd.service.d/key.conf';
  await b.host.writeFile(`${home}/config/real.json`, await a.host.readFile(`${home}/config/priv_validator_key.json`));
  await b.host.writeFile(dropIn, '[Service]\nEnvironment=FORKD_PRIV_VALIDATOR_KEY_FILE=config/real.json\n');
  await expectStandbyRefuses(pair, 'v1.0.1-rc1').finally(() => b.host.sh(`rm ${dropIn}; systemctl daemon-reload`));
  expect(await blocksWithEvidence(pair)).toEqual([]);
}

/** The standby's unit puts the key in place at its next start, which nothing shows beforehand. */
export async function expectKeyOfStartDoesNotSign(pair: StandbyPair): Promise<void> {
  const { host } = pair.b;
  const [dropIn, keyFile] = ['/etc/systemd/system/forkd.service.d/key.conf', `${home}/config/priv_validator_key.json`];
  await host.writeFile('/etc/real.json', await pair.a.host.readFile(keyFile));
  await host.writeFile(
    dropIn,
    `[Service]\nBindReadOnlyPaths=/etc/real.json:${keyFile}\nRestart=always\nRestartSec=0\n`,
  );
  const command = await host.sh("systemctl cat forkd | sed -n 's/^ExecStart=//p'");
  await host.writeFile('/usr/local/bin/slow-start', `#!/bin/sh\nsleep 8\nexec ${command}`, 0o755);
  await host.sh(`printf 'ExecStart=\\nExecStart=/usr/local/bin/slow-start\\n' >>${dropIn}`);
  await expectStandbyRefuses(pair, 'v1.0.1-rc2', 'was stopped at once');
  const byHand = await host.exec('node', AGENT_ON_HOST.program, 'start-node', 'forkd');
  expect(byHand.stderr).toContain('was stopped at once');
  expect(await host.sh('systemctl show forkd -p MainPID')).toContain('MainPID=0');
  expect(JSON.parse(await host.readFile(`${home}/data/priv_validator_state.json`))).toMatchObject({ height: '0' });
  await host.sh(`rm ${dropIn}; systemctl daemon-reload`);
  await host.must('node', AGENT_ON_HOST.program, 'start-node', 'forkd');
  await until('the standby to be healthy', async () =>
    /\bhealthy/.test((await pair.plane.hoodctl.run('node', 'show', host.name)).stdout),
  );
}

/** Copies the key to a running standby while the primary signs, tries a patch and a start, and leaves the standby stopped. */
export async function expectEarlyCopyIsNotLoaded(pair: StandbyPair): Promise<void> {
  const { a, b } = pair;
  const keyFile = `${home}/config/priv_validator_key.json`;
  const ownKey = await b.host.readFile(keyFile);
  const agent = (...words: string[]) => b.host.must('node', AGENT_ON_HOST.program, ...words);
  await b.host.writeFile(keyFile, await a.host.readFile(keyFile), 0o600);
  await b.host.must('chown', `--reference=${home}`, keyFile);
  await expectStandbyRefuses(pair, 'v1.0.1');

  const isBanned = async () => (await agent('status')).includes('has loaded the same validator key');
  await b.host.must('systemctl', 'stop', AGENT_ON_HOST.unit);
  await agent('stop-node', 'forkd');
  await expect(agent('start-node', 'forkd')).rejects.toThrow('has not confirmed');
  await b.host.must('systemctl', 'start', AGENT_ON_HOST.unit);
  await until('the ban', isBanned);
  await expect(agent('start-node', 'forkd')).rejects.toThrow('has loaded the same');
  expect(await blocksWithEvidence(pair)).toEqual([]);
  await b.host.writeFile(keyFile, ownKey, 0o600);
  await until('the end of the ban', async () => !(await isBanned()));
}

/** Waits until a fork's rollout, which has ended, has upgraded the node after all. */
export async function untilCrossedLate(pair: StandbyPair, fork: StartedRollout, node: FleetNode): Promise<void> {
  await untilRollout(pair, fork, `to succeed on ${node.host.name}`, ({ rowOf }) => rowOf(node)?.status === 'succeeded');
  expect(await pair.runtime.installed(node.host)).toBe(fork.checksum);
}
