import { AGENT_ON_HOST } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tinyRelease } from '../stack/tiny-release.ts';
import { NODE_TYPE } from './layout-chain.ts';
import { agentCommand, LayoutLab } from './layout-lab.ts';
import { offerTiny, startTinyService, type TinyService, tinyChain } from './tiny-service.ts';

describe.skipIf(!hostsAvailable()).concurrent('a beacon node and a validator client that run one binary', () => {
  let lab: LayoutLab;
  beforeAll(async () => {
    lab = await LayoutLab.open();
  });
  afterAll(() => lab?.dispose());

  /** Both log their starts and stops to `/srv/order`. */
  async function startPair(host: Host, signerData: string): Promise<[beacon: TinyService, signer: TinyService]> {
    const start = (name: string, dataDir: string): Promise<TinyService> => {
      const note = (what: string): string => `+/bin/sh -c 'echo ${what} ${name} >>/srv/order'`;
      const settings = `ExecStartPre=${note('start')}\nExecStopPost=${note('stop')}`;
      return startTinyService(lab, host, { name, dataDir, installPath: '/usr/local/bin/lamp', settings });
    };
    return [await start('beacon', '/srv/lamp'), await start('signer', signerData)];
  }

  async function takeOrder(host: Host): Promise<string> {
    return (await host.sh('cat /srv/order; : >/srv/order')).trim().replaceAll('\n', ', ');
  }

  const IN_ORDER = 'stop signer, stop beacon, start beacon, start signer';

  it('are upgraded and rolled back together, and a stopped validator stays stopped', async () => {
    const { host } = lab;
    const chain = lab.chain('listed', tinyChain(['beacon']));
    const offer = (version: string, behaviour: 'runs' | 'crashes' = 'runs'): string =>
      offerTiny(lab, chain, { binary: 'beacon', version, behaviour });
    const [beacon, signer] = await startPair(host, '/srv/lamp/validators');
    const runtime = { type: 'systemd', unit: beacon.unit, additional_units: [{ unit: signer.unit }] };
    await lab.join(host, chain, { components: [{ ...beacon.component, runtime }] });

    expect((await chain.upgrade(offer('v1.1', 'crashes'))).summary).toMatch(
      /^rolled_back ROLLED_BACK: .*beacon\.service/,
    );
    expect((await takeOrder(host)).match(/start signer/g), 'the bad release never runs the signer').toHaveLength(2);

    const good = await chain.upgrade(offer('v2'));
    expect(good.summary).toMatch(/^succeeded/);
    expect(await takeOrder(host)).toBe(IN_ORDER);
    expect((await chain.rollBack(good)).rollout.status).toBe('rolled_back');
    expect(await takeOrder(host)).toBe(IN_ORDER);
    expect(signer.starts()).toEqual(['v1 runs', 'v1 runs', 'v2 runs', 'v1 runs']);

    await host.must('systemctl', 'stop', signer.unit);
    expect((await chain.upgrade(offer('v3'))).summary).toMatch(/^succeeded/);
    expect(await takeOrder(host)).toBe('stop signer, stop beacon, start beacon');
    await host.sh(`systemctl start ${signer.unit}; systemctl is-active ${signer.unit}`); // no hold is left
  });

  it.each([
    ['crashes', 3],
    ['exits cleanly', 0],
  ])('are both rolled back when only the validator %s on the new release', async (_, code) => {
    const host = await lab.hosts.up(`exit${code}`);
    const chain = lab.chain(`exit${code}`, tinyChain(['beacon', 'signer']));
    const [beacon, signer] = await startPair(host, '/srv/lamp/validators');
    const exit = `tail -n 1 /proc/$$/exe | grep -q v2 && { echo 'error: unknown slashing database'; exit ${code}; }`;
    await host.writeFile('/srv/signer/node.sh', `${exit}\n${await host.readFile('/srv/signer/node.sh')}`);
    // Two components with one install_path, and one data directory inside the other.
    await lab.join(host, chain, { components: [beacon.component, signer.component] });

    const bad = await chain.upgrade(offerTiny(lab, chain, { binary: 'beacon', version: 'v2' }));
    expect(bad.summary).toMatch(/^rolled_back ROLLED_BACK: .*signer\.service did not stay up/);
    expect(beacon.starts()).toEqual(['v1 runs', 'v2 runs', 'v1 runs']);
    expect(signer.starts()).toEqual(['v1 runs', 'v1 runs']);

    await takeOrder(host);
    const good = await chain.upgrade(offerTiny(lab, chain, { binary: 'signer', version: 'v3' }));
    expect(good.summary).toMatch(/^succeeded/);
    expect(await takeOrder(host)).toBe(IN_ORDER);
    expect((await chain.rollBack(good)).rollout.status).toBe('rolled_back');
    expect([beacon.starts().slice(3), signer.starts().slice(2)]).toEqual(Array(2).fill(['v3 runs', 'v1 runs']));
  });

  it.each([
    ['group', false],
    ['host-group', true],
  ])('are restarted once by a %s that names both components, and by its rollback', async (name, host_by_host) => {
    const host = await lab.hosts.up(name);
    const chain = lab.chain(name, tinyChain(['beacon', 'signer']));
    const pair = await startPair(host, '/srv/validators');
    await lab.join(host, chain, { components: pair.map(({ component }) => component) });
    const { url, checksum } = lab.publish(`${name}/v2`, tinyRelease('v2').content);
    const component_order = ['beacon', 'signer'].map((binary_name) => ({
      binary_name,
      upgrade_id: chain.offer(binary_name, {
        binary_name,
        target_version: 'v2',
        target_url: url,
        target_checksum: checksum,
      }),
    }));
    const { id } = await lab.api.post<{ id: string }>('/rollout-groups', {
      chain_profile_id: chain.id,
      node_type: NODE_TYPE,
      failure_policy: 'rollback_all',
      strategy: 'rolling',
      desired_versions: { beacon: 'v2', signer: 'v2' },
      component_order,
      host_by_host,
    });
    await lab.api.post(`/rollout-groups/${id}/start`);
    const ended = () =>
      until('the group to end', async () => {
        const group = await lab.api.paced(() => lab.api.get<{ status: string }>(`/rollout-groups/${id}`));
        return !['pending', 'running'].includes(group.status) && group;
      });
    expect(await ended()).toMatchObject({ status: 'completed' });
    expect(pair.map((service) => service.starts())).toEqual(Array(2).fill(['v1 runs', 'v2 runs']));
    await lab.api.post(`/rollout-groups/${id}/rollback`);
    expect(await ended()).toMatchObject({ status: 'rolled_back' });
    expect(pair.map((service) => service.starts())).toEqual(Array(2).fill(['v1 runs', 'v2 runs', 'v1 runs']));
  });

  it('both run again after a stop that times out, and after a power loss in the middle', async () => {
    const host = await lab.hosts.up('faults');
    const files = tinyChain(['beacon']);
    const chain = lab.chain('faults', { ...files, runtime: { budgets: { stop_seconds: 2 } } });
    const [beacon, signer] = await startPair(host, '/srv/validators');
    const additional_units = [{ unit: signer.unit, data_dir: signer.dataDir }];
    const runtime = { type: 'systemd', unit: beacon.unit, additional_units };
    await host.writeFile(
      AGENT_ON_HOST.environment,
      'HOODCLOUD_FAULT=after:install_artifact\nHOODCLOUD_FAULT_FILE=/srv/paused\n',
    );
    await lab.join(host, chain, { components: [{ ...beacon.component, runtime }] });
    const v2 = offerTiny(lab, chain, { binary: 'beacon', version: 'v2' });

    await host.writeFile(`${signer.dataDir}/slow`, '');
    const overrun = chain.upgrade(v2);
    await until('the stop to time out', async () =>
      JSON.stringify(await lab.api.get('/incidents')).includes('stop_timed_out'),
    );
    await host.writeFile(`${signer.dataDir}/may-stop`, '');
    expect((await overrun).summary).toMatch(/ROLLED_BACK: .*signer\.service has not stopped/);

    lab.chain('faults', files);
    await lab.untilNode(host.name);
    const id = await chain.start(v2);
    await until('the new binary to be installed', async () => (await host.exec('ls', '/srv/paused')).code === 0);
    await host.kill();
    await host.boot();
    expect((await chain.settled(id)).summary).toMatch(/^succeeded/);
    expect([beacon.starts(), signer.starts()]).toEqual(Array(2).fill(['v1 runs', 'v1 runs', 'v2 runs']));
  });

  it('names a unit that runs the binary and is not in agent.yaml', async () => {
    const host = await lab.hosts.up('unlisted');
    const chain = lab.chain('unlisted', tinyChain(['beacon']));
    const [beacon] = await startPair(host, '/srv/lamp/validators');
    await lab.join(host, chain, { components: [beacon.component] });
    const plan = await chain.plan(offerTiny(lab, chain, { binary: 'beacon', version: 'v2' }));
    const warning = 'signer.service also runs /usr/local/bin/lamp';
    expect((await agentCommand(host, 'doctor')).stdout).toContain(warning);
    expect(JSON.stringify(plan)).toContain(warning);
    expect(JSON.stringify(plan)).toContain('if that is signer.service and it has another role');
  });
});
