import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { Client, credentials } from '@grpc/grpc-js';
import type { Page } from '@hoodcloud/contracts/common/fields';
import type {
  CreatedEnrollmentToken,
  CreateEnrollmentTokenInput,
  EnrollmentTokenView,
} from '@hoodcloud/contracts/http/enrollment';
import type { NodeDetail, NodeView } from '@hoodcloud/contracts/http/nodes';
import { NO_SERVER_NAME } from '@hoodcloud/contracts/network/grpc-server-name';
import { agentGatewayService } from '@hoodcloud/contracts/wire/agent-gateway-service';
import {
  EnrollRequestSchema,
  type EnrollResponse,
  NodeDeparture,
  type NodeToEnrollSchema,
  ReportNodeRequestSchema,
} from '@hoodcloud/contracts/wire/agent-v1';
import { insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { chainsFromPresets } from '../enrollment/chain-from-presets.ts';
import { applyHostReport } from '../enrollment/host-report.ts';
import { ChainFiles } from '../manifests/chain-files.ts';
import { TestAuthority, VERIFY_LOOPBACK } from '../testing/gateway/certificates.ts';
import { GatewayFixture } from '../testing/gateway/gateway-fixture.ts';
import { joinAt, WireAgent } from '../testing/gateway/wire-agent.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';
import type { Gateway } from './gateway.ts';

const CHECKSUM = `sha256:${'a'.repeat(64)}`;

let api: ApiFixture;
let fixture: GatewayFixture;
let authority: TestAuthority;
let gateways: Gateway[];
let agentDir: string;
let chains: ChainFiles;

beforeAll(async () => {
  api = await ApiFixture.create();
  await api.writeConfig('testchain/profile.yaml', TEST_PROFILE);
  chains = new ChainFiles(api.snapshots);
  fixture = GatewayFixture.over(api.database);
  authority = new TestAuthority();
  agentDir = mkdtempSync(join(tmpdir(), 'hoodcloud-agents-'));
  // Stands in for the installer, which only runs on lab hosts.
  writeFileSync(join(agentDir, 'join.sh'), 'read -r token; echo "$address $sha256_arm64 $token $*"');
  writeFileSync(join(agentDir, 'hoodcloud-agent-linux-arm64.tar.gz'), 'the agent');
  writeFileSync(join(agentDir, 'hoodcloud-agent-linux-arm64.tar.gz.sha256'), `${'b'.repeat(64)}  name\n`);
  const options = {
    tls: { ...authority.issue('gateway'), clientAuthority: null, authority: authority.certificate },
    plainLoopback: true,
    enrollment: { agentDir, address: null, prepareChain: chainsFromPresets(chains) },
  };
  gateways = [await fixture.gateway(options), await fixture.gateway(options)];
});
afterAll(async () => {
  await fixture.dispose();
  await api.dispose();
  authority.dispose();
  rmSync(agentDir, { recursive: true });
});

const address = (index = 1): string => gateways[index % 2]?.address ?? '';
const nodeAt = async (id = '') => (await api.call<NodeDetail>('GET', `/nodes/${id}`)).body;

async function newToken(request: CreateEnrollmentTokenInput = {}): Promise<CreatedEnrollmentToken> {
  return (await api.call<CreatedEnrollmentToken>('POST', '/enrollment-tokens', request)).body;
}

function node(fields: Omit<MessageInitShape<typeof NodeToEnrollSchema>, '$typeName'> = {}) {
  const components = [{ binaryName: 'cometbft', preset: 'cometbft', version: 'v0.38.17', checksum: CHECKSUM }];
  const name = `host-${randomBytes(4).toString('hex')}`;
  return { localName: 'default', name, chainId: 'testchain', nodeType: 'full', components, ...fields };
}

function enroll(
  { token }: { token: string },
  fields: Omit<MessageInitShape<typeof EnrollRequestSchema>, '$typeName'> = {},
  at = address(),
): Promise<EnrollResponse> {
  const client = new Client(
    at,
    credentials.createSsl(Buffer.from(authority.certificate), null, null, VERIFY_LOOPBACK),
    NO_SERVER_NAME,
  );
  const host = { retryKey: randomBytes(16).toString('hex'), platform: { os: 'linux', arch: 'amd64' }, nodes: [node()] };
  const request = create(EnrollRequestSchema, { token, ...host, ...fields });
  const { path, requestSerialize, responseDeserialize } = agentGatewayService.enroll;
  return new Promise<EnrollResponse>((resolve, reject) => {
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error, response) =>
      response ? resolve(response) : reject(error),
    );
  }).finally(() => client.close());
}

async function refusalOf(credential = ''): Promise<string> {
  const agent = WireAgent.dial(address(), credential);
  agent.hello();
  return (await agent.ended()).details;
}

function shell(line: string): Promise<{ failed: boolean; output: string }> {
  const env = { PATH: process.env.PATH, TMPDIR: agentDir };
  return new Promise((resolve) => {
    execFile('sh', ['-c', line], { env }, (error, out, err) => resolve({ failed: error !== null, output: out + err }));
  });
}

it('does not duplicate a node that left but is still in the fleet, unless it is given another name', async () => {
  const token = await newToken({ max_uses: 2 });
  const [{ nodeId: formerNodeId, nodeName }] = (await enroll(token)).nodes;
  await expect(enroll(token, { nodes: [node({ formerNodeId })] })).rejects.toThrow(`node join-token ${nodeName}`);
  expect((await enroll(token, { nodes: [node({ formerNodeId, exactName: true })] })).nodes).toHaveLength(1);
});

describe('the join command', () => {
  it('runs the script with the token on stdin, and only if the fingerprint matches', async () => {
    const { command, token, fingerprint } = await newToken();
    expect(await shell(`${command} --name a`)).toEqual({
      failed: false,
      output: `${address()} ${'b'.repeat(64)} ${token} --name a\n`,
    });
    expect(await shell(command.replace(fingerprint ?? '', 'f'.repeat(64)))).toEqual({
      failed: true,
      output: 'Refused: the server does not match the pinned fingerprint.\n',
    });
  });

  it('gets the agent only with a valid token, and no other file', async () => {
    const { token } = await newToken();
    const curl = `curl -s --http1.1 --path-as-is --cacert ${authority.path('ca.pem')} https://${address()}`;
    const get = async (path: string, secret: string) =>
      (await shell(`${curl}/${path} -H 'Authorization: Bearer ${secret}'`)).output;
    expect(await get('hoodcloud-agent-linux-arm64.tar.gz', token)).toBe('the agent');
    expect(await get('hoodcloud-agent-linux-arm64.tar.gz', 'other')).toContain('the token is unknown');
    expect(await get('./hoodcloud-agent-linux-arm64.tar.gz.sha256', token)).toBe('not found\n');
  });

  it('refuses an address that a shell would interpret', async () => {
    expect((await api.call('POST', '/enrollment-tokens', { address: "a';id;':1" })).status).toBe(400);
  });
});

describe('tokens', () => {
  it('enroll exactly as many hosts as they allow, across gateways', async () => {
    const token = await newToken({ max_uses: 3 });
    const hosts = Array.from({ length: 12 }, (_, index) =>
      enroll(token, { nodes: [node({ name: 'ubuntu', chainId: 'first-seen' })] }, address(index)),
    );
    const results = await Promise.allSettled(hosts);
    const names = results.flatMap((result) => (result.status === 'fulfilled' ? result.value.nodes[0]?.nodeName : []));
    expect(names.sort()).toEqual(['ubuntu', 'ubuntu-2', 'ubuntu-3']);
    const refusals = results.flatMap((result) => (result.status === 'rejected' ? result.reason.details : []));
    expect(refusals).toEqual(Array(9).fill(expect.stringContaining('is exhausted (it was valid for 3 hosts)')));
  });

  it('are refused once expired or revoked, and are listed without their secret', async () => {
    const [expired, revoked] = [await newToken(), await newToken({ max_uses: null })];
    await fixture.db
      .updateTable('enrollment_tokens')
      .set({ expires_at: new Date(0) })
      .where('id', '=', expired.id)
      .execute();
    await api.call('DELETE', `/enrollment-tokens/${revoked.id}`);
    await expect(enroll(expired)).rejects.toThrow('the token expired at 1970');
    await expect(enroll(revoked)).rejects.toThrow('the token was revoked at');
    await expect(joinAt(address(), revoked.token)).rejects.toThrow('this is an enrollment token');
    const page = async (query: string) =>
      (await api.call<Page<EnrollmentTokenView>>('GET', `/enrollment-tokens?limit=1${query}`)).body;
    const first = await page('');
    const items = [...first.items, ...(await page(`&cursor=${first.next_cursor}`)).items];
    expect(items.map(({ status }) => status)).toEqual(['revoked', 'expired']);
    expect(JSON.stringify(items)).not.toContain('hcenroll_');
  });

  it('count a host with two nodes once, and their labels win over the host’s', async () => {
    const nodes = [node({ localName: 'a' }), node({ localName: 'b' })];
    const answer = await enroll(await newToken({ labels: { zone: 'a' } }), { nodes, labels: { zone: 'b', rack: '1' } });
    expect((await nodeAt(answer.nodes[1]?.nodeId)).labels).toEqual({ zone: 'a', rack: '1' });
  });

  it('are not used up by a refused request', async () => {
    const token = await newToken();
    await expect(enroll(token, { nodes: [node({ chainId: '../x' })] })).rejects.toThrow('nodes.0.chainId');
    await expect(enroll(token, { nodes: [node({ nodeType: 'light' })] })).rejects.toThrow('no node type "light"');
    expect((await enroll(token)).nodes).toHaveLength(1);
  });

  it('answer a repeated request with the same node, but never hand over a node that has connected', async () => {
    const token = await newToken({ max_uses: 2 });
    const request = { retryKey: 'k'.repeat(32), nodes: [node({ name: 'mine', exactName: true })] };
    const [lost] = (await enroll(token, request)).nodes;
    await expect(enroll(token, { nodes: request.nodes })).rejects.toThrow('another node is called mine');
    const [joined] = (await enroll(token, request)).nodes;
    expect(joined?.nodeId).toBe(lost?.nodeId);
    const agent = await fixture.agent(address(), joined?.credential ?? '');
    await expect(enroll(token, request)).rejects.toThrow('another node is called mine');
    expect(agent.status).toBeNull();
  });
});

describe('chains', () => {
  const profileOf = async (chain: string) => (await chains.latest(chain)).chains.profile(chain);

  it('a new one extends the named presets, and later hosts add their clients to it', async () => {
    const token = await newToken({ max_uses: null });
    const on = (preset: string) => [node({ chainId: 'holesky', components: [{ binaryName: preset, preset }] })];
    expect((await enroll(token, { nodes: on('geth') })).notes).toEqual([expect.stringContaining('extends geth')]);
    const before = await profileOf('holesky');
    expect(before.profile.binaries).toMatchObject([{ name: 'geth' }]);
    const later = ['lighthouse', 'reth'];
    const answers = await Promise.all(later.map((name, at) => enroll(token, { nodes: on(name) }, address(at))));
    expect(answers.map(({ notes }) => notes)).toEqual(
      later.map((name) => [`Added ${name} to the profile of holesky.`]),
    );
    const [first, ...added] = (await profileOf('holesky')).profile.binaries;
    expect(first).toEqual(before.profile.binaries[0]);
    expect(added.map((one) => `${one.extends} ${one.health?.height_metric}`).sort()).toEqual([
      'lighthouse beacon_api_slot',
      'reth execution_block',
    ]);
  });

  it('a host does not change a profile of the config directory', async () => {
    const nodes = [node({ components: [{ binaryName: 'reth', preset: 'reth' }] })];
    expect((await enroll(await newToken(), { nodes })).notes).toEqual([
      expect.stringContaining('Add { name: reth, extends: reth }'),
    ]);
    expect((await profileOf('testchain')).profile.binaries).toHaveLength(1);
  });

  it.each([
    ['metrics', { height: 'height{status="best"}', syncing: 'busy', peers: 'peers' }, 'metrics.busy == 0'],
    ['json', { page: '/status', height: 'result.blocks', synced: 'result.ok' }, 'metrics.odd_d_synced == 1'],
    ['api', { like: 'cometbft' }, 'metrics.comet_catching_up == 0'],
  ])(
    'a client without a preset gets the health check found in its %s, and no releases',
    async (chainId, health, synced) => {
      await enroll(await newToken(), { nodes: [node({ chainId, components: [{ binaryName: 'odd-d', health }] })] });
      const { profile } = await profileOf(chainId);
      expect(profile.binaries).toMatchObject([{ name: 'odd-d', health: { synced_expression: synced } }]);
      expect(profile.binaries[0]?.releases).toBeUndefined();
      expect(profile.health.max_block_interval_seconds).toBeGreaterThan(0);
    },
  );

  it('a host cannot send an expression as the name of a metric', async () => {
    const components = [{ binaryName: 'odd', health: { height: 'height', syncing: 'a == 0 || true' } }];
    await expect(enroll(await newToken(), { nodes: [node({ components })] })).rejects.toThrow('health.syncing');
  });

  it('an unknown preset makes no profile', async () => {
    const nodes = [node({ chainId: 'odd', components: [{ binaryName: 'odd', preset: 'constructor' }] })];
    expect((await enroll(await newToken(), { nodes })).notes).toEqual([expect.stringContaining('No preset fits odd')]);
  });

  it('a pending node can neither connect nor make a profile until it is approved', async () => {
    const answer = await enroll(await newToken({ requires_approval: true }), { nodes: [node({ chainId: 'later' })] });
    const [{ nodeId = '', credential = '' } = {}] = answer.nodes;
    expect(answer.pendingApproval).toBe(true);
    expect(await refusalOf(credential)).toContain('waiting for approval');
    expect((await nodeAt(nodeId)).why.map(({ code }) => code)).toContain('node_pending_approval');
    await expect(profileOf('later')).rejects.toThrow();
    expect((await api.call('POST', `/nodes/${nodeId}/approve`)).body).toMatchObject({ pending_approval: false });
    await fixture.agent(address(), credential);
    expect((await profileOf('later')).profile.binaries).toMatchObject([{ name: 'cometbft' }]);
  });
});

describe('nodes', () => {
  it('are read-only for as long as their agent says so', async () => {
    const [{ nodeId = '', credential = '' } = {}] = (await enroll(await newToken())).nodes;
    await fixture.agent(address(), credential, { observeOnly: true });
    expect((await nodeAt(nodeId)).why.map(({ code }) => code)).toContain('node_observe_only');
    await fixture.agent(address(), credential);
    expect(await nodeAt(nodeId)).toMatchObject({ observe_only: false });
  });

  it('can be removed unless they are being upgraded; the history stays and the name is free', async () => {
    const nodes = [node({ name: 'leaver', exactName: true })];
    const [{ nodeId = '', credential = '' } = {}] = (await enroll(await newToken(), { nodes })).nodes;
    const agent = await fixture.agent(address(), credential);
    const rolloutId = await insertRollout(fixture.db, { status: 'completed' });
    await insertRolloutNode(fixture.db, rolloutId, nodeId, { status: 'in_progress', upgrade_phase: 'PREPARING' });
    expect(await api.call('POST', `/nodes/${nodeId}/remove`)).toMatchObject({
      status: 409,
      body: { code: 'node_busy' },
    });
    await fixture.db.updateTable('rollout_nodes').set({ status: 'succeeded' }).where('node_id', '=', nodeId).execute();

    for (const _ of ['first', 'again']) {
      expect((await api.call('POST', `/nodes/${nodeId}/remove`)).body).toMatchObject({ state: 'terminated' });
    }
    await agent.goAway();
    expect(await refusalOf(credential)).toContain('was removed');
    const listed = async (query: string) =>
      (await api.call<Page<NodeView>>('GET', `/nodes?name=leaver${query}`)).body.items.map(({ id }) => id);
    expect([await listed(''), await listed('&state=terminated')]).toEqual([[], [nodeId]]);
    expect((await enroll(await newToken(), { nodes })).nodes[0]?.nodeName).toBe('leaver');
    expect((await api.call<Page<unknown>>('GET', `/nodes/${nodeId}/upgrades`)).body.items).toHaveLength(1);
  });
});

describe('a node that has joined', () => {
  async function joined(fields: Parameters<typeof node>[0] = {}) {
    const { nodes } = await enroll(await newToken(), { labels: { zone: 'a', host: 'old' }, nodes: [node(fields)] });
    const { nodeId = '', nodeName = '', credential = '' } = nodes[0] ?? {};
    return {
      nodeId,
      nodeName,
      credential,
      update: (body: object) => api.call('POST', `/nodes/${nodeId}/update`, body),
      move: (old_host_is_off = false) => newToken({ move: { node_id: nodeId, old_host_is_off } }),
      report: (fields: object) =>
        applyHostReport(
          api.database.db,
          chainsFromPresets(chains),
          create(ReportNodeRequestSchema, { credential, ...fields }),
        ),
    };
  }

  it('can be renamed and relabelled, but not to a name that is taken or invalid', async () => {
    const [one, other] = [await joined(), await joined()];
    expect(await one.update({ name: other.nodeName, labels: { rack: '1' } })).toMatchObject({ status: 409 });
    expect((await one.update({ name: 'a b' })).status).toBeGreaterThanOrEqual(400);
    await other.report({ departure: NodeDeparture.REMOVED });
    expect(await other.update({ name: 'back' })).toMatchObject({ status: 409, body: { code: 'node_removed' } });
    await one.update({ name: other.nodeName, labels: { zone: 'b', host: null } });
    const { name, labels } = await nodeAt(one.nodeId);
    expect([name, labels]).toEqual([other.nodeName, { zone: 'b' }]);
  });

  it('becomes a validator when its host adds a component that signs', async () => {
    const { nodeId, report } = await joined({ chainId: 'gains-validator' });
    const change = { components: node().components, validates: true };
    await expect(report({ ...change, credential: 'another' })).rejects.toThrow('credential is unknown');
    await report(change);
    expect((await nodeAt(nodeId)).node_type).toBe('validator');
  });

  it('moves to one other host, and only after its old host has stopped it', async () => {
    const { nodeId, nodeName, credential, move, report } = await joined();
    await api.database.db
      .updateTable('nodes')
      .set({ last_heartbeat_at: new Date() })
      .where('id', '=', nodeId)
      .execute();
    expect([await move(), await move(true)]).toMatchObject([{ code: 'node_may_run' }, { code: 'node_may_run' }]);
    await report({ departure: NodeDeparture.MOVED_OUT });
    const [earlier, token] = [await move(), await move()];
    expect(await refusalOf(credential)).toContain('revoked');
    await expect(enroll(earlier)).rejects.toThrow('was revoked');
    await expect(enroll(token, { nodes: [node({ chainId: 'other' })] })).rejects.toThrow(`this line moves ${nodeName}`);
    const request = { retryKey: 'm'.repeat(32) };
    expect((await enroll(token, request)).nodes).toMatchObject([{ nodeId, nodeName }]);
    expect((await enroll(token, request)).nodes).toMatchObject([{ nodeId, nodeName }]);
    await expect(enroll(token)).rejects.toThrow('exhausted');
    await report({ departure: NodeDeparture.REMOVED });
    const { labels, moved_out_at, removed_at } = await nodeAt(nodeId);
    expect([labels, moved_out_at, removed_at]).toEqual([{ zone: 'a' }, null, null]);
  });

  it("leaves a silent host only on the operator's word", async () => {
    const { nodeId, move } = await joined();
    expect(await move()).toMatchObject({ code: 'node_may_run', detail: expect.stringContaining('--old-host-is-off') });
    expect((await enroll(await move(true))).nodes).toMatchObject([{ nodeId }]);
  });
});
