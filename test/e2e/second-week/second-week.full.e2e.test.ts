import { copyFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { clientVersion } from '@hoodcloud/testkit/chains/geth-rpc';
import { dockerAvailable } from '@hoodcloud/testkit/docker-lab/docker-lab';
import { createLab, type HostLab } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until, untilOrExplain } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { releasePackage } from '../../../tools/compat/release-package.ts';
import { packTarball } from '../../package/installed-package.ts';
import { runLitecoind } from '../newcomer/running-nodes.ts';
import { DOWNLOADS, openWeekLab, shipAgent, type WeekLab } from './week-lab.ts';

// The tests are the steps of one story, and each needs the one before. Whatever changes hoodcloud goes through `type`.

const SET_UP_MS = 1_200_000;
/** Each look at the fleet starts a `hoodctl`. */
const LOOK_EVERY_MS = 3000;
const CHAIN = 'ethereum-mainnet';

let machines: HostLab;
let lab: WeekLab;
let server: Host;
let today: string;
const typed: string[] = [];

/** Types a command into root's login shell, and checks its exit status. @returns what it printed */
async function type(host: Host, command: string, status = 0): Promise<string> {
  const { code, stdout, stderr } = await host.exec('sh', '-lc', `cd; ${command}`);
  const entry = `${host.name}# ${command}\n${stderr}${stdout}\n`;
  typed.push(command);
  process.stdout.write(entry);
  expect(code, entry).toBe(status);
  return stderr + stdout;
}

const lineIn = (output: string): string => /^d=\$\(mktemp.+/m.exec(output)?.[0] ?? 'false';
const onHosts = (script: string): Promise<string[]> => Promise.all(lab.hosts.map((host) => host.sh(script)));
const clientPids = (): Promise<string[]> => onHosts("pgrep -x 'geth|reth|litecoind'");
const runningAgents = (): Promise<string[]> =>
  onHosts('sha256sum </proc/$(systemctl show -P MainPID hoodcloud-agent)/exe | head -c 64');
const nodes = async (): Promise<NodeView[]> => JSON.parse(await server.sh('hoodctl node list --output json'));
const hasChanged = ({ components }: NodeView): boolean => components.some((one) => one.host_changes?.length);

function untilFleet(what: string, holds: (fleet: NodeView[]) => boolean): Promise<NodeView[]> {
  const look = async (): Promise<NodeView[] | false> => {
    await sleep(LOOK_EVERY_MS);
    const fleet = await nodes();
    return holds(fleet) && fleet;
  };
  return untilOrExplain(what, look, nodes);
}

/** Waits for a new, healthy heartbeat of each node. @returns their IDs */
async function untilHealthy(count: number): Promise<string[]> {
  const since = Date.now();
  const isWell = (node: NodeView): boolean =>
    node.display_state === 'healthy' && !hasChanged(node) && Date.parse(node.last_heartbeat_at ?? '') > since;
  const fleet = await untilFleet(`${count} healthy nodes`, (all) => all.length === count && all.every(isWell));
  return fleet.map(({ id }) => id);
}

describe.skipIf(!dockerAvailable())('the second week, with the installed package', () => {
  beforeAll(async () => {
    machines = await createLab();
    lab = await openWeekLab(machines);
    [server] = lab.servers;
    copyFileSync(await releasePackage('0.2.0'), join(lab.downloads, 'hoodcloud-rollout-0.2.0.tgz'));
    today = join(DOWNLOADS, basename(await packTarball(lab.downloads)));
  }, SET_UP_MS);

  afterAll(async () => {
    await lab?.registry.stop();
    await machines?.clean();
  });

  it('installs 0.2.0 and joins three hosts', async () => {
    await type(server, `npm install --global ${DOWNLOADS}/hoodcloud-rollout-0.2.0.tgz`);
    const line = lineIn(await type(server, 'hoodcloud server install --hosts 3 --gateway-listen 0.0.0.0:9443'));
    for (const host of lab.hosts) await type(host, line);
    await untilFleet('three nodes', (fleet) => fleet.filter(({ online }) => online).length === 3);
  });

  it('upgrades the server, which keeps its port and points out the old agents', async () => {
    await type(server, `npm install --global ${today}`);
    expect(await type(server, 'hoodcloud server upgrade')).toMatch(/^Backup/m);
    await type(server, `hoodctl chain add-client ${CHAIN} reth`);
    await untilHealthy(3);
    expect((await server.sh('hoodctl agent list')).match(/0\.2\.0 \(outdated\)/g)).toHaveLength(3);
    expect(await server.sh('hoodctl overview')).toContain('hoodctl agent upgrade');
  });

  it('upgrades the agents of 0.2.0 with one line on each host, and restarts no node', async () => {
    const pids = await clientPids();
    const line = lineIn(await type(server, 'hoodctl agent upgrade', 3));
    for (const host of lab.hosts) await type(host, line);
    await untilHealthy(3);
    expect(await server.sh('hoodctl agent upgrade')).toContain('3 of 3 agents are up to date');
    expect(await clientPids()).toEqual(pids);
  });

  it('adds a node on a host that has joined', async () => {
    const [alpha] = lab.hosts;
    await runLitecoind(alpha);
    expect(await type(alpha, lineIn(await type(server, 'hoodctl join-command')))).toContain('Joined as');
    await untilHealthy(4);
  });

  it('notices a changed port, and follows it', async () => {
    const [, , gamma] = lab.hosts;
    await gamma.sh(
      'sed -i s/8545/8600/ /etc/systemd/system/reth.service; systemctl daemon-reload; systemctl restart reth',
    );
    await untilFleet('the change to be shown', (fleet) => fleet.some(hasChanged));
    expect(await type(gamma, 'hoodcloud-agent refresh')).toContain('8600');
    await untilHealthy(4);
  });

  it('moves the server to another machine, where the same nodes report', async () => {
    const [ids, pids] = [(await nodes()).map(({ id }) => id), await clientPids()];
    const [old, next] = lab.servers;
    await type(old, 'hoodcloud server backup fleet.tar.gz');
    await type(old, 'hoodcloud server uninstall');
    copyFileSync(join(old.root, 'root/fleet.tar.gz'), join(next.root, 'root/fleet.tar.gz'));
    await old.kill();
    server = next;
    await type(server, `npm install --global ${today}`);
    await type(server, 'hoodcloud server restore fleet.tar.gz');
    const line = lineIn(await type(server, 'hoodcloud server install --hosts 3'));
    for (const host of lab.hosts) expect(await type(host, line)).toContain('This host now connects to');
    expect(await untilHealthy(4)).toEqual(ids);
    expect(await clientPids()).toEqual(pids);
  });

  it('upgrades a chain with two clients and two runtimes, which makes 25 commands', async () => {
    const quickly = '--strategy rolling --health-wait 15s';
    const geth = `--file ${DOWNLOADS}/geth-1.16.9 --image ${lab.nextImage} --allow-http`;
    await type(server, `hoodctl upgrade ${CHAIN} v1.16.9 --component geth ${geth} ${quickly} --yes`);
    await type(
      server,
      `hoodctl upgrade ${CHAIN} v1.5.2 --component reth --file ${DOWNLOADS}/reth-1.5.2 ${quickly} --yes`,
    );
    const versions = lab.hosts.map(({ ip, name }) => clientVersion(`http://${ip}:${name === 'gamma' ? 8600 : 8545}`));
    expect(await Promise.all(versions)).toEqual(['Geth/v1.16.9/linux', 'Geth/v1.16.9/linux', 'reth/v1.5.2/linux']);
    await untilHealthy(4);
    expect(typed).toHaveLength(25);
  });

  it('takes the agent of a later release to every host with one command', async () => {
    const pids = await clientPids();
    const later = await shipAgent(server, 'echo later >>hoodcloud-agent');
    await untilHealthy(4);
    expect(await type(server, 'hoodctl agent upgrade')).toMatch(/alpha: upgraded\n.*beta: upgrading/s);
    expect(await runningAgents()).toEqual([later, later, later]);
    expect(await clientPids()).toEqual(pids);
  });

  it('rolls a new agent back that has connected, but no longer finds a node healthy', async () => {
    const [alpha] = lab.hosts;
    const agents = await runningAgents();
    await shipAgent(server, 'echo still later >>hoodcloud-agent');
    await untilHealthy(4);
    const upgrade = type(server, 'hoodctl agent upgrade', 1);
    await until('the canary to start', () => alpha.sh('ls /var/lib/hoodcloud/self-upgrade/order.json'));
    await alpha.sh('systemctl stop litecoind');
    expect(await upgrade).toMatch(/is no longer reported as healthy\..* The host runs its previous agent\./);
    expect(await runningAgents()).toEqual(agents);
    await alpha.sh('systemctl start litecoind');
  });

  it('stops at the canary, and puts its agent back, when a later agent does not start', async () => {
    const [agents, pids] = [await runningAgents(), await clientPids()];
    await shipAgent(server, 'cp /usr/bin/true hoodcloud-agent');
    await untilHealthy(4);
    const output = await type(server, 'hoodctl agent upgrade', 1);
    expect(output).toContain('The host runs its previous agent.');
    expect(output).toContain('Stopped: the upgrade failed on alpha.');
    await untilHealthy(4);
    expect([await runningAgents(), await clientPids()]).toEqual([agents, pids]);
  });
});
