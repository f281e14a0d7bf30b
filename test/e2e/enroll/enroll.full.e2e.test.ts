import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type { CreatedEnrollmentToken, EnrollmentTokenView } from '@hoodcloud/contracts/http/enrollment';
import type { NodeView } from '@hoodcloud/contracts/http/nodes';
import { TestAuthority } from '@hoodcloud/controlplane/testing/gateway/certificates';
import { installLitecoind, LITECOIN_ON_HOST, litecoindBuild } from '@hoodcloud/testkit/chains/litecoin-host';
import { hostsAvailable } from '@hoodcloud/testkit/host-lab/host-lab';
import type { CommandOutcome } from '@hoodcloud/testkit/host-lab/lab-command';
import type { Host } from '@hoodcloud/testkit/host-lab/lab-host';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { writeAgentDownloads } from '../../../tools/agent-package/agent-downloads.mjs';
import { LayoutLab } from '../layouts/layout-lab.ts';
import type { Hoodctl } from '../stack/hoodctl.ts';
import { recapOf, SshHosts } from './ssh-hosts.ts';

const FLEET = Number(process.env.HOODCLOUD_TEST_HOSTS ?? 20);
const CHAIN = 'litecoin-regtest';
const LONG = 1_800_000;

/** What an enrollment could change: files, and the processes of the node and the agent. */
const FOOTPRINT = `find /etc/hoodcloud /etc/systemd/system /usr/lib/hoodcloud-* /usr/bin/hoodcloud-agent \\
  /usr/lib/systemd/system/hoodcloud-* /var/lib/hoodcloud/credential.json -printf '%p %C@\\n' 2>/dev/null | sort
systemctl show -p InvocationID ${LITECOIN_ON_HOST.unit} hoodcloud-agent.service`;

describe.skipIf(!hostsAvailable())('enrolling hosts that run litecoind and have no Node', { timeout: LONG }, () => {
  let authority: TestAuthority;
  let agents: string;
  let lab: LayoutLab;
  let ssh: SshHosts;
  let hoodctl: Hoodctl;
  let host: Host;
  let nodePid: string;

  const pidOn = (on: Host) => on.must('systemctl', 'show', '-p', 'MainPID', LITECOIN_ON_HOST.unit);
  const nodes = async () => (await hoodctl.get<Page<NodeView>>('/nodes?limit=100')).items;
  const token = (...flags: string[]) => hoodctl.asks<CreatedEnrollmentToken>('join-command', ...flags);
  const online = (name: string) =>
    until(`${name} to be online`, async () => (await nodes()).find((node) => node.name === name && node.online));

  /** Runs a line as if it were pasted into the shell of a user with sudo. */
  async function paste(line: string): Promise<CommandOutcome> {
    await host.writeFile('/run/pasted', line);
    return host.exec(
      'sh',
      '-c',
      'cd / && setsid -w runuser -u ops sh /run/pasted; code=$?; rm /run/pasted; exit $code',
    );
  }

  async function equip(on: Host): Promise<Host> {
    await installLitecoind(on, await litecoindBuild('one'));
    await ssh.equip(on);
    // Twenty miners would take all the CPU.
    await on.sh(`systemctl stop litecoin-miner.service
for node in $(which -a node); do mount --bind /dev/null "$node"; done; ! node --version`);
    return on;
  }

  beforeAll(async () => {
    authority = new TestAuthority();
    authority.issue('gateway', 'DNS:control');
    agents = await mkdtemp(join(tmpdir(), 'hoodcloud-agents-'));
    await writeAgentDownloads(agents, [process.arch as 'x64' | 'arm64']);
    ssh = await SshHosts.prepare();
    lab = await LayoutLab.open({
      ownUsr: true,
      env: {
        HOODCLOUD_GATEWAY_TLS_KEY: authority.path('gateway.key'),
        HOODCLOUD_GATEWAY_TLS_CERT: authority.path('gateway.pem'),
        HOODCLOUD_GATEWAY_TLS_CA: authority.path('ca.pem'),
        HOODCLOUD_AGENT_DIR: agents,
      },
    });
    hoodctl = lab.plane.hoodctl;
    host = await equip(lab.host);
    nodePid = await pidOn(host);
  }, LONG);

  afterAll(async () => {
    await lab?.dispose();
    await ssh?.dispose();
    authority.dispose();
    await rm(agents, { recursive: true, force: true });
  }, LONG);

  it('refuses a wrong fingerprint and an expired or revoked token, and leaves the host as it was', async () => {
    expect((await hoodctl.run('node', 'list')).stderr).toContain('hoodctl join-command');
    const before = await host.sh(FOOTPRINT);
    const [expired, revoked, good] = [await token('--expires', '1s'), await token(), await token()];
    await hoodctl.does('token', 'revoke', revoked.id.slice(0, 8));
    await until('the token to expire', async () => Date.now() > Date.parse(expired.expires_at));
    const cases = [
      [good.command.replace(good.fingerprint ?? '', 'a'.repeat(64)), 'does not match the pinned fingerprint'],
      [expired.command, 'Refused: the token expired at'],
      [revoked.command, 'Refused: the token was revoked at'],
    ] as const;
    for (const [line, refusal] of cases) {
      expect(await paste(line)).toMatchObject({ code: 1, stderr: expect.stringContaining(refusal) });
    }
    expect(await host.sh(FOOTPRINT)).toBe(before);
    expect(await nodes()).toEqual([]);
  });

  it('joins read-only with one line, which changes nothing the second time and leaves the token nowhere', async () => {
    const line = await hoodctl.does('join-command', '--observe', '--label', 'zone=a');
    expect(line.trimEnd().split('\n')).toHaveLength(1);
    const first = await paste(line);
    expect(first, first.stdout + first.stderr).toMatchObject({ code: 0 });
    expect(first.stdout).toContain(`Joined as host1 on ${CHAIN}.`);
    const node = await online('host1');
    expect(node).toMatchObject({ chain_profile_id: CHAIN, observe_only: true, labels: { zone: 'a' } });
    expect(node.components.find(({ binary_name }) => binary_name === 'litecoind')).toMatchObject({
      active: true,
      binary_version: expect.stringMatching(/0\.21/),
      version_source: 'discovery',
    });
    expect(await hoodctl.does('chain', 'show', CHAIN)).toContain('litecoind');
    expect(await host.must('systemctl', 'show', '-p', 'DropInPaths', LITECOIN_ON_HOST.unit)).toBe('DropInPaths=\n');

    const before = await host.sh(FOOTPRINT);
    expect(await paste(line)).toMatchObject({ code: 0, stdout: expect.stringContaining('Nothing changed.') });
    expect(await host.sh(FOOTPRINT)).toBe(before);
    expect(await pidOn(host)).toBe(nodePid);
    const journal = await host.must('journalctl', '--no-pager');
    expect(journal).toContain('join.sh');
    expect(journal + lab.plane.role('gateway').log()).not.toContain('hcenroll_');
    expect(await host.exec('grep', '-rl', 'hcenroll_', '/tmp', '/etc/hoodcloud', '/var/lib/hoodcloud')).toMatchObject({
      stdout: '',
    });
  });

  it('says in a plan that the host is read-only, until observe is removed', async () => {
    const release = lab.publish('litecoind', await litecoindBuild('two'));
    const file = join(agents, 'request.json');
    const target = { target_version: 'v9', target_binary_url: release.url, target_binary_checksum: release.checksum };
    await writeFile(file, JSON.stringify({ binary_name: 'litecoind', ...target }));
    const request = ['--chain', CHAIN, '--type', 'full', '--strategy', 'rolling', '--file', file];
    const plan = async () => {
      const { stdout, stderr } = await hoodctl.run('rollout', 'plan', ...request);
      return stdout + stderr;
    };
    expect(await plan()).toContain('read-only');
    await host.sh("sed -i '/^observe:/d' /etc/hoodcloud/agent.yaml; systemctl restart hoodcloud-agent");
    await until('observe mode to end', async () => (await online('host1')).observe_only === false);
    const writable = await plan();
    expect(writable).toContain('host1');
    expect(writable).not.toContain('read-only');
  });

  it('joins again after a removal, keeps an edited agent.yaml, and waits for approval', async () => {
    const { id } = await online('host1');
    await hoodctl.does('node', 'remove', 'host1');
    expect(await nodes()).toEqual([]);
    expect(await hoodctl.does('node', 'show', 'host1')).toContain('removed');
    await host.sh("hoodcloud-agent leave; echo '# mine' >>/etc/hoodcloud/agent.yaml");
    const config = await host.readFile('/etc/hoodcloud/agent.yaml');
    const again = await paste((await token('--require-approval')).command);
    expect(again.stdout, again.stderr).toContain('hoodctl node approve host1');
    expect(await host.readFile('/etc/hoodcloud/agent.yaml')).toBe(config);
    await until('the agent to be turned away', async () =>
      (await host.must('journalctl', '-u', 'hoodcloud-agent')).includes('waiting for approval'),
    );
    await hoodctl.does('node', 'approve', 'host1');
    expect((await online('host1')).id).not.toBe(id);

    await hoodctl.does('node', 'remove', 'host1');
    await host.must('/usr/lib/hoodcloud-agent/remove.sh');
    expect((await host.exec('ls', '-d', '/etc/hoodcloud', '/var/lib/hoodcloud')).stdout).toBe('');
    expect(await pidOn(host)).toBe(nodePid);
  });

  it(`enrolls ${FLEET} hosts by the Ansible role with one token, and a second run changes nothing`, async () => {
    const fleet: Host[] = [];
    for (let index = 1; index <= FLEET; index += 1) {
      fleet.push(await equip(await lab.hosts.up(`fleet${index}`, { ownUsr: true })));
    }
    const everyHost = (recap: object) => Object.fromEntries(fleet.map(({ name }) => [name, recap]));
    const pids = await Promise.all(fleet.map(pidOn));
    const variables = await hoodctl.does('join-command', '--uses', String(FLEET), '--expires', '2h', '--ansible');

    const wrong = await ssh.play([host], variables.replace(/"[0-9a-f]{64}"/, `"${'a'.repeat(64)}"`));
    expect(wrong.stdout, wrong.stderr).toContain('does not match the pinned fingerprint');
    expect(recapOf(wrong)).toEqual({ host1: { changed: 0, failed: 1 } });

    const first = await ssh.play(fleet, variables, '-v');
    expect(recapOf(first), first.stdout + first.stderr).toEqual(everyHost({ changed: 1, failed: 0 }));
    expect(first.stdout).not.toContain('hcenroll_');
    for (const { name } of fleet) expect((await online(name)).labels).toMatchObject({ rack: `rack of ${name}` });

    const before = await Promise.all(fleet.map((one) => one.sh(FOOTPRINT)));
    const second = await ssh.play(fleet, variables);
    expect(recapOf(second), second.stdout).toEqual(everyHost({ changed: 0, failed: 0 }));
    expect(await Promise.all(fleet.map((one) => one.sh(FOOTPRINT)))).toEqual(before);
    expect(await Promise.all(fleet.map(pidOn))).toEqual(pids);
    expect(await fleet[0]?.must('journalctl', '--no-pager')).not.toContain('hcenroll_');

    const oneMore = await ssh.play([host], variables);
    expect(oneMore.stdout).toContain(`Refused: the token is exhausted (it was valid for ${FLEET} hosts)`);
    expect(recapOf(oneMore)).toEqual({ host1: { changed: 0, failed: 1 } });
    const [used] = await hoodctl.asks<EnrollmentTokenView[]>('token', 'list');
    expect(used).toMatchObject({ status: 'exhausted', uses: FLEET });
    expect(await nodes()).toHaveLength(FLEET);
  });
});
