import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type JoinLine, reconnectHost } from '@hoodcloud/agent/app/enroll/reconnect-host';
import { joinHost } from '@hoodcloud/agent/app/membership';
import { parseAgentConfig } from '@hoodcloud/agent/config/agent-config';
import { currentSecret, loadCredential, storeCredential } from '@hoodcloud/agent/state/agent-credential';
import { hashAgentSecret } from '@hoodcloud/controlplane/nodes/agent-credentials';
import { TestAuthority } from '@hoodcloud/controlplane/testing/gateway/certificates';
import { GatewayFixture } from '@hoodcloud/controlplane/testing/gateway/gateway-fixture';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';

const [authority, other] = [new TestAuthority(), new TestAuthority()];
let fixture: GatewayFixture;
let gateway: string;
let folder: string;
let node: { nodeId: string; nodeName: string; credential: string };
let said: string[];

const at = (name: string): string => join(folder, name);
const files = (): string[] => ['agent.yaml', 'gateway-ca.pem'].map((name) => readFileSync(at(name), 'utf8'));
const config = () => parseAgentConfig(at('agent.yaml'), files()[0]);
const say = (line: string): void => void said.push(line);

function configure(
  address: string,
  ca: TestAuthority,
  tls = `  tls:\n    ca_file: ${at('gateway-ca.pem')}\n`,
): string[] {
  const geth =
    '{binary_name: geth, install_path: /opt/geth, data_dir: /srv/geth, runtime: {type: systemd, unit: geth.service}}';
  const text = `control_plane:\n  address: ${address} # mine\n${tls}state_dir: ${at('state')}\ncomponents: [${geth}]\n`;
  writeFileSync(at('agent.yaml'), text, { mode: 0o600 });
  writeFileSync(at('gateway-ca.pem'), ca.certificate);
  return files();
}

function reconnect(flags: Partial<JoinLine> = {}): Promise<boolean> {
  const line = { config: at('agent.yaml'), gateway, caFile: authority.path('ca.pem'), observe: false, dryRun: false };
  const service = {
    install: async () => say('install'),
    isRunning: async () => true,
    restart: async () => say('restart'),
  };
  return reconnectHost({ ...line, ...flags }, { service, say });
}

async function tokenFor(node_id: string): Promise<string> {
  const token = `hcjoin_${randomUUID()}`;
  const row = { node_id, token_hash: hashAgentSecret(token), expires_at: new Date(Date.now() + 600_000) };
  await fixture.db
    .insertInto('join_tokens')
    .values({ ...row, created_by: 'key:test' })
    .execute();
  return token;
}

beforeAll(async () => {
  fixture = await GatewayFixture.create();
  gateway = (await fixture.gateway({ tls: { ...authority.issue('gateway'), clientAuthority: null } })).address;
});
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'hoodcloud-reconnect-'));
  said = [];
  node = { ...(await fixture.joinedNode()), nodeName: 'val-1' };
  await storeCredential(at('state'), node);
});
afterEach(() => rmSync(folder, { recursive: true }));
afterAll(async () => {
  await fixture.dispose();
  for (const one of [authority, other]) one.dispose();
});

it('refuses a gateway at an IP address whose certificate is for another one', async () => {
  const tls = { ...authority.issue('elsewhere', 'IP:127.0.0.2'), clientAuthority: null };
  const before = configure('old.test:9090', authority);
  const { address } = await fixture.gateway({ tls });
  await expect(reconnect({ gateway: address })).rejects.toThrow("IP: 127.0.0.1 is not in the cert's list");
  expect(files()).toEqual(before);
});

it.each<[string, () => string[]]>([
  ['a new address', () => configure('old.test:9090', authority)],
  ['a new CA', () => configure(gateway, other)],
  ['both', () => configure('old.test:9090', other)],
  ['TLS where there was none', () => configure(gateway, other, '')],
  ['an address that needs no server_name', () => configure('old.test:9090', other, '  tls: {server_name: old}\n')],
])('takes %s as the same node, once, and not in a dry run', async (_, arrange) => {
  const before = arrange();
  expect([await reconnect({ dryRun: true }), files()]).toEqual([true, before]);
  expect([await reconnect(), await reconnect()]).toEqual([true, false]);
  expect(said.join('\n')).toMatch(/^Would connect to .*\nrestart\nThis host now connects to .*$/);
  const tls = { ca_file: at('gateway-ca.pem'), server_name: null };
  expect(config().control_plane).toMatchObject({ address: gateway, tls });
  expect(files()).toEqual([expect.stringContaining(' # mine\n'), authority.certificate]);
  expect(statSync(at('agent.yaml')).mode & 0o777).toBe(0o600);
  expect(await loadCredential(at('state'))).toEqual(node);
});

it.each([true, false])('changes nothing for another control plane (same address: %s)', async (same) => {
  const before = configure(same ? gateway : 'old.test:9090', other);
  await storeCredential(at('state'), { ...node, nodeId: randomUUID() });
  await expect(reconnect()).rejects.toThrow('is another control plane, which does not know val-1');
  expect([files(), said]).toEqual([before, []]);
  expect(await loadCredential(at('state'))).not.toBeNull();
});

it('changes nothing when the new gateway cannot be verified', async () => {
  const before = configure('old.test:9090', authority);
  await expect(reconnect({ caFile: other.path('ca.pem') })).rejects.toMatchObject({ code: 'gateway_unreachable' });
  expect([files(), said]).toEqual([before, []]);
});

it('lets a node that joined after the backup join the restored server again', async () => {
  configure(gateway, authority);
  await storeCredential(at('state'), { ...node, nodeId: randomUUID() });
  expect([await reconnect(), await loadCredential(at('state'))]).toEqual([true, null]);
});

it('leads a node with a refused credential to a new one, which a running agent picks up', async () => {
  configure('old.test:9090', authority);
  await storeCredential(at('state'), { ...node, credential: 'newer than the backup' });
  await expect(reconnect()).rejects.toThrow(`hoodctl node join-token ${node.nodeId}`);
  await joinHost(config(), await tokenFor(node.nodeId), say);
  expect(await reconnect()).toBe(false);
  expect(await currentSecret(at('state'), node)).not.toBe(node.credential);
});

it("refuses another node's token, which stays valid and revokes nothing", async () => {
  configure(gateway, authority);
  const second = { ...(await fixture.joinedNode()), nodeName: 'val-2' };
  const token = await tokenFor(second.nodeId);
  await expect(joinHost(config(), token, say)).rejects.toThrow('this host has joined as another node');
  expect(await loadCredential(at('state'))).toEqual(node);
  await storeCredential(at('state'), second);
  expect(await reconnect()).toBe(false);
  await joinHost(config(), token, say);
  expect(said).toEqual([expect.stringContaining('replaced the credential')]);
});
