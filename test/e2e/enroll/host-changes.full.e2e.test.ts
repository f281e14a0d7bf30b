import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { CreatedEnrollmentToken } from '@hoodcloud/contracts/http/enrollment';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { TestAuthority } from '@hoodcloud/controlplane/testing/gateway/certificates';
import { installLitecoind, LITECOIN_ON_HOST, litecoindBuild } from '@hoodcloud/testkit/chains/litecoin-host';
import { AGENT_ON_HOST, placeAgent } from '@hoodcloud/testkit/host-lab/agent-on-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { agentCommand, LayoutLab } from '../layouts/layout-lab.ts';

const CHAIN = 'litecoin-regtest';
const LONG = 900_000;
const UNITS = '/etc/systemd/system';
const { unit, binary, dataDir } = LITECOIN_ON_HOST;

describe.skipIf(!hostsAvailable())('a host with litecoind that changes after it has joined', { timeout: LONG }, () => {
  let authority: TestAuthority;
  let lab: LayoutLab;
  let host: Host;
  let upgrade: string[];

  const outcome = ({ code, stdout, stderr }): string => `${stdout}${stderr}exit ${code}`;
  const agent = async (...words: string[]) => outcome(await agentCommand(host, ...words));
  const hoodctl = async (...words: string[]) => outcome(await lab.plane.hoodctl.run(...words));
  const newToken = () => lab.api.post<CreatedEnrollmentToken>('/enrollment-tokens', {});
  const config = () => host.must('cat', AGENT_ON_HOST.config);
  const invocation = () => host.must('systemctl', 'show', '-p', 'InvocationID', unit);
  const changesOf = ({ components }: NodeView) => components.flatMap(({ host_changes = [] }) => host_changes).join();
  const isWell = (node: NodeView) => node.online && node.application_health === 'ok' && changesOf(node) === '';

  async function equip(on: Host): Promise<Host> {
    await installLitecoind(on, await litecoindBuild('one'));
    await placeAgent(on);
    await on.writeFile('/etc/ca.pem', await readFile(authority.path('ca.pem')));
    await on.writeFile(`${UNITS}/hoodcloud-agent-upgrade.service`, '[Service]\nExecStart=/bin/true\n');
    await on.must('systemctl', 'daemon-reload');
    return on;
  }

  /** What the join line runs once the agent is on the host. */
  async function enroll(on: Host, { address, token }: CreatedEnrollmentToken): Promise<string> {
    await on.writeFile('/run/token', token);
    const flags = ['--gateway', address, '--ca-file', '/etc/ca.pem', '--token-file', '/run/token', '--no-input'];
    return outcome(await agentCommand(on, 'enroll', ...flags));
  }

  beforeAll(async () => {
    authority = new TestAuthority();
    authority.issue('gateway', 'DNS:control');
    const env = {
      HOODCLOUD_GATEWAY_TLS_KEY: authority.path('gateway.key'),
      HOODCLOUD_GATEWAY_TLS_CERT: authority.path('gateway.pem'),
      HOODCLOUD_GATEWAY_TLS_CA: authority.path('ca.pem'),
      HOODCLOUD_AGENT_DIR: resolve(import.meta.dirname, '../../../deploy'),
    };
    lab = await LayoutLab.open({ ownUsr: true, env });
    host = await equip(lab.host);
    expect(await enroll(host, await newToken())).toContain('Joined as host1');
    await host.sh(`echo 'allow_http_hosts: [ ${lab.hosts.controlAddress} ] # our mirror' >>${AGENT_ON_HOST.config}`);
    const { url, checksum } = lab.publish('litecoind', await litecoindBuild('two'));
    upgrade = ['upgrade', CHAIN, 'v0.21.99', '--url', url, '--checksum', checksum, '--allow-http'];
    expect(await agent('refresh')).toContain('Started the agent.');
    await lab.untilNode('host1', isWell);
  }, LONG);

  afterAll(async () => {
    await lab?.dispose();
    authority.dispose();
  }, LONG);

  it('foresees in the plan a port and an ExecStart that only the next start would use', async () => {
    await host.sh(`mkdir /opt/ltc; cp ${binary} /opt/ltc; sed -i 's|${binary}|/opt/ltc/litecoind|' ${UNITS}/${unit}
echo rpcport=19555 >>${dataDir}/litecoin.conf`);
    const before = await invocation();
    const plan = await hoodctl(...upgrade);
    expect(plan).toContain('starts /opt/ltc/litecoind');
    expect(plan).toContain('from port 19443 to 19555');
    expect(await invocation()).toBe(before);
  });

  it("shows them in the fleet and in doctor, and applies them beside the operator's edits", async () => {
    await host.sh(`systemctl daemon-reload; systemctl restart ${unit}`);
    const [text, before] = [await config(), await invocation()];
    await lab.untilNode('host1', (node) => changesOf(node).includes('has moved from port 19443 to 19555'));
    expect(await hoodctl('node', 'list')).toContain('host changed');
    expect(await agent('doctor')).toMatch(/✗ litecoind rpc endpoint: .*19443.*✗ agent.yaml: .*exit 1$/s);
    expect(await agent('refresh')).toMatch(/Updated .*exit 0$/s);
    expect(await config()).toBe(text.replace('19443', '19555').replace(binary, '/opt/ltc/litecoind'));
    await lab.untilNode('host1', isWell);
    expect(await agent('doctor')).toContain('✓ litecoind rpc endpoint');
    expect(await invocation()).toBe(before);
  });

  it('upgrades the node then, and knows its version after a local rollback', async () => {
    const versionOf = ({ components }: NodeView) => components[0]?.binary_version;
    const discovered = versionOf(await lab.api.node('host1'));
    expect(discovered).toMatch(/0\.21/);
    expect(await hoodctl(...upgrade, '--yes')).toMatch(/exit 0$/);
    await lab.untilNode('host1', (node) => versionOf(node) === 'v0.21.99');
    expect(await agent('rollback', '--yes')).toMatch(/exit 0$/);
    await lab.untilNode('host1', (node) => versionOf(node) === discovered);
  });

  it('adds a new node, keeps it while it is stopped, follows its renamed unit and removes it with its unit', async () => {
    const second = `host1-${CHAIN}`;
    const command = '/srv/two/litecoind -regtest -disablewallet -listen=0 -rpcport=19600 -datadir=/srv/two/data';
    await host.writeFile(`${UNITS}/two.service`, `[Service]\nExecStart=${command}\n`);
    await host.sh(`mkdir -p /srv/two/data; cp ${binary} /srv/two; systemctl daemon-reload; systemctl start two`);
    const text = await config();
    await lab.untilNode('host1', (node) => changesOf(node).includes('two.service runs litecoind'));
    expect(await enroll(host, await newToken())).toMatch(new RegExp(`Joined as ${second} .*exit 0$`, 's'));
    const { id } = await lab.untilNode(second, ({ online }) => online);
    await host.must('systemctl', 'stop', 'two');
    expect(await agent('refresh')).toBe('Nothing changed.\nexit 0');
    await host.sh(`mv ${UNITS}/two.service ${UNITS}/three.service; systemctl daemon-reload; systemctl start three`);
    expect(await agent('refresh')).toMatch(/three.service has replaced two.service.*exit 0$/s);
    await host.sh(`systemctl stop three; rm ${UNITS}/three.service; systemctl daemon-reload`);
    expect(await agent('refresh')).toContain(`Removed ${second} from the fleet`);
    expect(await config()).toBe(text);
    expect((await lab.plane.hoodctl.get<NodeView>(`/nodes/${id}`)).removed_at).not.toBeNull();
  });

  it('moves the renamed node to another host only once it cannot start on the old one', async () => {
    const { id } = await lab.plane.hoodctl.asks<NodeView>('node', 'rename', 'host1', 'ltc-1');
    await lab.plane.hoodctl.does('node', 'label', 'ltc-1', 'zone=b');
    expect(await hoodctl('node', 'move', 'ltc-1')).toContain('hoodcloud-agent move-out');
    await host.sh(`cp ${UNITS}/${unit} ${UNITS}/old.service; systemctl daemon-reload`);
    expect(await agent('move-out')).toMatch(/Delete or mask old.service.*exit 3$/s);
    expect(await hoodctl('node', 'move', 'ltc-1')).toContain('hoodcloud-agent move-out');
    await host.sh(`rm ${UNITS}/old.service; systemctl daemon-reload`);
    expect(await agent('move-out')).toMatch(/hoodctl node move ltc-1.*exit 0$/s);
    await host.sh('rm -r /var/lib/hoodcloud'); // as a purge of the agent does
    const state = await host.exec(
      'sh',
      '-c',
      `systemctl start ${unit}; systemctl is-active ${unit}; systemctl is-enabled ${unit}`,
    );
    expect(state.stdout).toBe('inactive\ndisabled\n');
    const token = await lab.plane.hoodctl.asks<CreatedEnrollmentToken>('node', 'move', 'ltc-1');
    expect(await enroll(await equip(await lab.hosts.up('host2', { ownUsr: true })), token)).toContain(
      'Joined as ltc-1',
    );
    const isBack = (node: NodeView) => isWell(node) && String(node.last_heartbeat_at) > String(node.joined_at);
    expect(await lab.untilNode('ltc-1', isBack)).toMatchObject({ id, labels: { zone: 'b' }, moved_out_at: null });
  });
});
