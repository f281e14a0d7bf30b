import { createHash } from 'node:crypto';
import type { MessageInitShape } from '@bufbuild/protobuf';
import type { GovernanceQuery, GovernanceReportSchema } from '@hoodcloud/contracts/wire/agent-v1';
import { JsonServer } from '@hoodcloud/testkit/json-server';
import { until } from '@hoodcloud/testkit/until';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readAskedNodes } from '../../commands/governance-queries.ts';
import type { Gateway } from '../../gateway/gateway.ts';
import { ChainFiles } from '../../manifests/chain-files.ts';
import { fixedFiles } from '../../manifests/config-files.ts';
import { chainFile } from '../../manifests/source/source-reader.ts';
import { GatewayFixture } from '../../testing/gateway/gateway-fixture.ts';
import { componentReport } from '../../testing/gateway/wire-agent.ts';
import { readAnnouncements } from '../../upcoming/store/announcements.ts';
import { readSourceRows } from '../../upcoming/store/source-status.ts';
import { governanceLoop } from './governance-loop.ts';

type Report = MessageInitShape<typeof GovernanceReportSchema>;
const PLAN = { name: 'v2', height: 500n, info: '' };
let fleet: GatewayFixture;
let gateway: Gateway;

beforeAll(async () => {
  fleet = await GatewayFixture.create();
  gateway = await fleet.gateway();
});
afterAll(() => fleet.dispose());

/** A chain with the profile that discovery writes, whose loop runs when the test says so. */
class TestChain {
  now = Date.now();
  profile = '';
  readonly queries: GovernanceQuery[] = [];
  readonly #agents = new Map();

  constructor(readonly id: string) {}

  async join(name: string, capabilities = ['governance']): Promise<void> {
    const row = { name: `${this.id}-${name}`, chain_profile_id: this.id, joined_at: new Date() };
    const { credential } = await fleet.joinedNode(row);
    const components = [componentReport({ binaryName: 'gaiad' })];
    this.#agents.set(name, await fleet.agent(gateway.address, credential, { capabilities, components }));
  }

  run(): Promise<number> {
    const path = `${this.id}/profile.yaml`;
    const text = `chain_profile_id: ${this.id}\nextends: gaia\n${this.profile}`;
    const files = new ChainFiles(fixedFiles(this.id, new Map([[path, chainFile(path, 'source', Buffer.from(text))]])));
    return governanceLoop({ db: fleet.db, log: fleet.log.log }, files, fetch).run(new Date(this.now));
  }

  /** One poll, a minute after the last. A node without a report stays silent. @returns the nodes that were asked */
  async poll(reports: Record<string, Report>): Promise<string[]> {
    const open = async () => (await readAskedNodes(fleet.db)).filter(({ chain }) => chain === this.id).at(-1);
    const asked = [];
    this.now += 60_000;
    for (await this.run(); await open(); await this.run()) {
      const name = (await open())?.name.slice(this.id.length + 1) ?? '';
      const agent = this.#agents.get(name);
      const { message } = await until('a query', async () => agent.heard.find(isQuery));
      agent.heard.length = 0;
      asked.push(name);
      this.queries.push(message.value);
      this.now += reports[name] ? 1 : 75_000;
      if (!reports[name]) continue;
      const value = { queryId: message.value.queryId, network: 'hub-4', blockTimeMs: BigInt(this.now) };
      agent.send({ case: 'governanceReport', value: { ...value, ...reports[name] } });
      await until('the stored report', async () => (await open())?.report);
    }
    expect(fleet.log.lines.filter(({ level }) => level === 'error')).toEqual([]);
    return asked;
  }

  announcements() {
    return readAnnouncements(fleet.db, this.id);
  }

  async source() {
    return (await readSourceRows(fleet.db)).find((row) => row.chain_profile_id === this.id);
  }

  async error() {
    return (await this.source())?.error;
  }
}

const isQuery = ({ message }) => message.case === 'governanceQuery';

it('asks two nodes, fails over, and lets no lagging or silent node cancel the plan', async () => {
  const chain = new TestChain('hub');
  await Promise.all([...'abcd'].map((name) => chain.join(name)));
  const proposals = [{ id: 7n, status: 'voting', title: 'A\0B', plan: PLAN }];
  const voting = { height: 100n, proposals, lastProposal: 9n };
  expect(await chain.poll({ a: voting, b: voting })).toEqual(['a', 'b']);
  expect(await chain.announcements()).toMatchObject([{ status: 'proposed', title: 'Proposal 7: A\uFFFDB' }]);

  const scheduled = { height: 200n, plan: PLAN, proposals: [{ ...proposals[0], status: 'passed' }] };
  expect(await chain.poll({ a: scheduled, b: scheduled })).toEqual(['a', 'b']);
  expect(chain.queries.at(-1)).toMatchObject({ binaryName: 'gaiad', lastProposal: 9n, openProposals: [7n] });

  const lagging = { height: 150n, blockTimeMs: BigInt(chain.now) };
  expect(await chain.poll({ a: lagging, b: { error: 'it is catching up' }, d: { height: 210n } })).toEqual([...'abcd']);
  expect(await chain.error()).toMatch(
    /hub-d reports no plan, but no second.*hub-a: .*behind 200; hub-b: it is catching up; hub-c: its agent did not answer/,
  );
  expect(await chain.announcements()).toMatchObject([{ key: 'plan/v2@500', status: 'scheduled' }, {}]);

  const gone = { height: 300n };
  expect(await chain.poll({ a: gone, b: gone, d: gone })).toEqual(['a', 'b', 'd']);
  expect([await chain.error(), chain.queries.at(-1)?.knownPlan]).toEqual([null, 'v2']);
  expect(await chain.announcements()).toMatchObject([{ status: 'cancelled' }, { status: 'cancelled' }]);
});

it('outvotes a node that inflates its height and invents a plan, and reports it until it comes round', async () => {
  const chain = new TestChain('liar');
  await Promise.all([...'abc'].map((name) => chain.join(name)));
  const honest = { b: { height: 100n }, c: { height: 100n } };
  const incidents = () => fleet.db.selectFrom('incidents').selectAll().where('summary', 'like', 'liar-%').execute();
  await chain.poll({ ...honest, a: { height: 1100n } });
  await chain.poll({ ...honest, a: { height: 1100n, plan: PLAN } });
  expect([await chain.announcements(), await incidents()]).toEqual([[], []]);
  expect(await chain.poll({ ...honest, a: { height: 1100n, plan: PLAN } })).toEqual(['b', 'c', 'a']);
  const claim = 'liar-a reports the plan "v2" at height 500';
  expect(await chain.source()).toMatchObject({ error: null, warning: `Outvoted: ${claim}.` });
  expect(await incidents()).toMatchObject([{ status: 'open', summary: expect.stringContaining(claim) }]);
  await chain.poll({ ...honest, a: { height: 100n } });
  expect([await chain.announcements(), await incidents()]).toMatchObject([[], [{ status: 'resolved' }]]);
});

it('believes the only node that can be asked, and says that nothing confirms it', async () => {
  const chain = new TestChain('lone');
  await Promise.all([chain.join('a'), chain.join('b', []), chain.join('c', [])]);
  await chain.poll({ a: { height: 100n, plan: PLAN } });
  expect((await chain.source())?.warning).toBe('Only lone-a could be asked, so nothing confirms what it reports.');
  expect((await chain.announcements())[0]?.problems?.at(-1)).toMatchObject({ code: 'plan_unconfirmed', stops: false });
});

it('asks no agent that lacks the capability, and says so', async () => {
  const chain = new TestChain('old');
  await chain.poll({});
  expect(await chain.error()).toBeUndefined();
  await chain.join('a', []);
  expect(await chain.poll({})).toEqual([]);
  expect(await chain.error()).toBe(
    'The agent is too old to read governance on old-a. Upgrade it on at least one node.',
  );
});

it('keeps to the interval, survives a broken profile, and forgets when switched off', async () => {
  const chain = new TestChain('off');
  await chain.join('a');
  await chain.poll({ a: { height: 100n, plan: PLAN } });
  for (const profile of ['watch: { governance: { poll_seconds: 600 } }', 'watch: 3']) {
    chain.profile = profile;
    chain.now -= 30_000;
    expect(await chain.poll({})).toEqual([]);
    chain.now -= 30_000;
  }
  expect(await chain.announcements()).toHaveLength(1);
  chain.profile = 'watch: { governance: { enabled: false } }';
  await chain.poll({});
  expect([await chain.announcements(), await chain.error()]).toEqual([[], undefined]);
});

it("fetches a plan's info URL only when the profile allows it, and only once", async ({ onTestFinished }) => {
  const file = JSON.stringify({ binaries: { 'linux/amd64': `https://x.example/n?checksum=sha256:${'a'.repeat(64)}` } });
  const server = await JsonServer.listen(({ url }) => (url === '/info' ? [200, file] : [404, '']));
  onTestFinished(() => server.close());
  const chain = new TestChain('url');
  await chain.join('a');
  const read = async (policy: string, info: string) => {
    chain.profile = `watch: { governance: { info_url: ${policy} } }`;
    await chain.poll({ a: { height: 100n, plan: { ...PLAN, info: server.url + info } } });
    const [{ draft, problems }] = await chain.announcements();
    return [draft?.files.length ?? 0, problems.slice(0, -1).map(({ code }) => code), server.requests.length];
  };
  const checked = `/info?checksum=sha256:${createHash('sha256').update(file).digest('hex')}`;
  expect(await read('ignore', checked)).toEqual([0, ['plan_info_not_read'], 0]);
  expect(await read('with_checksum', '/info')).toEqual([0, ['plan_info_unchecked'], 0]);
  expect(await read('with_checksum', checked)).toEqual([1, [], 1]);
  expect(await read('with_checksum', checked)).toEqual([1, [], 1]);
  expect(await read('with_checksum', `/info?checksum=sha256:${'b'.repeat(64)}`)).toEqual([0, ['checksum_differs'], 2]);
  expect(await read('any', '/info')).toEqual([1, ['plan_info_unchecked'], 3]);
  expect(await read('any', '/gone')).toEqual([0, ['download_failed'], 4]);
});
