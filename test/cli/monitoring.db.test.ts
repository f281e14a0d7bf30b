import { runAgainst } from '@hoodcloud/cli/testing/cli-run';
import type { NodeLogs } from '@hoodcloud/contracts/http/node-monitoring';
import type { NodeDetail, NodeView } from '@hoodcloud/contracts/http/nodes';
import type { ValidatorPage } from '@hoodcloud/contracts/http/signing';
import { createApiKey } from '@hoodcloud/controlplane/auth/api-keys';
import { readNodeLogs } from '@hoodcloud/controlplane/commands/log-queries';
import type { Database } from '@hoodcloud/controlplane/db/database';
import { json } from '@hoodcloud/controlplane/db/database';
import { GatewayFixture } from '@hoodcloud/controlplane/testing/gateway/gateway-fixture';
import { componentReport } from '@hoodcloud/controlplane/testing/gateway/wire-agent';
import { chainHealth } from '@hoodcloud/controlplane/testing/health/health-fixture';
import { ApiFixture } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { NO_PROBE } from '@hoodcloud/domain/health/probe-value';
import { insertArmedFork, insertObservedRollout, swapAtFork } from '@hoodcloud/testkit/rollout-history-rows';
import { insertNode } from '@hoodcloud/testkit/rows';
import { setSigning } from '@hoodcloud/testkit/signing-rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';

let api: ApiFixture;
let db: Database;
let url: string;
let fleet: GatewayFixture;
let address: string;
beforeAll(async () => {
  api = await ApiFixture.create();
  db = api.database.db;
  url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  fleet = GatewayFixture.over(api.database);
  ({ address } = await fleet.gateway({ chainHealth: async () => chainHealth({ max_block_interval_seconds: 600 }) }));
});
afterAll(async () => {
  await fleet.dispose();
  await api.dispose();
});

const hoodctl = (words: string, key = api.key) =>
  runAgainst(fetch, [...words.split(' '), '--url', url, '--api-key', key]);
const get = async <Body>(path: string) => (await api.call<Body>('GET', path)).body;
const heard = (names: string, at: Date) =>
  db.updateTable('nodes').set({ last_heartbeat_at: at }).where('name', 'like', names).execute();

/** A connected agent. Its chain is the first word of its name. */
async function host(name: string, capabilities = ['logs']) {
  const { nodeId, credential } = await fleet.joinedNode({
    name,
    chain_profile_id: name.replace(/-.*/, ''),
    node_type: 'full',
    height: null,
  });
  const agent = await fleet.agent(address, credential, { capabilities });
  const view = () => get<NodeDetail>(`/nodes/${nodeId}`);
  const beat = async (height: number, more: Parameters<typeof componentReport>[0] = {}, catching_up = 0) => {
    const metrics = Object.entries({ height, catching_up, p2p_peers: 12 }).map(([name, value]) => ({ name, value }));
    agent.heartbeat(componentReport({ metrics, ...more }));
    await expect.poll(async () => (await view()).height, { timeout: 60_000 }).toBe(height);
  };
  return { nodeId, agent, view, beat };
}

describe('signing', () => {
  let rolloutId: string;
  beforeAll(async () => {
    rolloutId = await insertObservedRollout(db, 'hub');
    await setSigning(db, 'hub-%');
    await setSigning(db, 'hub-2', { turns: 'MMSP', lastTurn: 4_180_998 });
    await setSigning(db, 'hub-4', { turns: 'M'.repeat(12) });
    await setSigning(db, 'hub-5', { turns: 'MM--', standing: 'jailed' });
    const others = { 'hub-0': 'full', 'hub-rpc': 'rpc', 'hub-old': 'validator' };
    for (const [name, node_type] of Object.entries(others))
      await insertNode(db, { name, node_type, chain_profile_id: 'hub' });
    await setSigning(db, 'hub-0');
    await setSigning(db, 'hub-rpc', { standing: 'inactive' });
  });
  beforeEach(async () => {
    await heard('hub-%', new Date());
    await heard('hub-3', new Date(0));
  });

  it('shows the grids with trouble first, and counts neither an offline nor an old agent as signing', async () => {
    expect((await hoodctl('signing --chain hub')).out).toMatchInlineSnapshot(`
      "4 of 8 validators signing, 1 jailed, 1 not signing, 2 unknown

      hub
      VALIDATOR  STATUS       BLOCKS UP TO 4181000                                  MISSED     UNTIL JAILED
      hub-5      jailed       [..............................................XX--]  2 of 98    -
      hub-4      not signing  [......................................XXXXXXXXXXXX]  12 of 100  9,488 blocks
      hub-3      unknown      [..................................................]  0 of 100   -
      hub-0      signing      [..................................................]  0 of 100   9,500 blocks
      hub-1      signing      [..................................................]  0 of 100   9,500 blocks
      hub-2      signing      [............................................XX.P  ]  2 of 100   9,498 blocks
      hub-6      signing      [..................................................]  0 of 100   9,500 blocks
      hub-old    unknown      [                                                  ]  -          -
      ! hub-4: Not signing: it missed the last 12 blocks.
      ! hub-3: Signing is unknown: its agent is offline.
      ! hub-old: Signing is unknown: its agent is too old to read it, or its chain needs a signing_expression.

      . signed   P proposed   X missed   - not due   (blank) not reported
      "
    `);
    expect((await hoodctl('overview')).out).toContain('4 of 8 validators signing, 1 jailed, 1 not signing, 2 unknown');
  });

  it('shows the keys of an Ethereum validator and the loss of some, and no column about jail', async () => {
    await insertNode(db, { name: 'eth-1', chain_profile_id: 'eth', node_type: 'validator' });
    onTestFinished(async () => {
      await db.updateTable('nodes').set({ signing: null, node_type: 'full' }).where('name', '=', 'eth-1').execute();
    });
    const facts = (count: number) =>
      ({ unit: 'epoch', missableBlocks: null, keys: { identity: `${count}`, count } }) as const;
    await setSigning(db, 'eth-1', { ...facts(2), turns: '??S' }, await setSigning(db, 'eth-1', facts(4)));
    await heard('eth-1', new Date());
    const { out } = await hoodctl('signing --chain eth');
    expect(out).toMatch(/^1 of 1 validator signing, 1 with keys missing\n/);
    expect(out).toMatch(/MISSED +KEYS\neth-1 .* 0 of 98, 2 unknown +2 of 4\n! eth-1: Signing: only 2 of its 4 keys/);
    expect((await hoodctl('node list --chain eth')).out).toContain('signing (2 of 4 keys)');
  });

  it('counts a key once after a failover, unless both of its nodes are down', async () => {
    const set = (name: string, row: object) => db.updateTable('nodes').set(row).where('name', '=', name).execute();
    const stop = async (name: string, signing: object) => {
      await set(name, { state: 'down', signing: json({ ...signing, status: 'not_signing' }) });
      await db.updateTable('node_components').set({ active: false }).where('node_id', '=', ids[name]).execute();
    };
    const ids: Record<string, string> = {};
    for (const name of ['pair-old', 'pair-new']) {
      ids[name] = await insertNode(db, { name, chain_profile_id: 'pair' });
      onTestFinished(async () => void (await set(name, { signing: null, node_type: 'full' })));
    }
    const signing = await setSigning(db, 'pair-%');
    await stop('pair-old', signing);
    const { out } = await hoodctl('signing --chain pair');
    expect(out).toMatch(/^1 of 1 validator signing\n/);
    expect(out).not.toContain('pair-old');
    await stop('pair-new', signing);
    expect((await hoodctl('signing --chain pair')).out).toMatch(/^0 of 2 validators signing, 2 not signing\n/);
  });

  it('pages through exactly the nodes that have a signing status', async () => {
    const seen: ValidatorPage['items'] = [];
    for (let cursor: string | null = ''; cursor !== null;) {
      const page: ValidatorPage = await get(`/validators?chain_profile_id=hub&limit=3${cursor && `&cursor=${cursor}`}`);
      seen.push(...page.items);
      cursor = page.next_cursor;
    }
    const { items } = await get<{ items: NodeView[] }>('/nodes?chain_profile_id=hub');
    expect(seen.map(({ node_name }) => node_name).sort()).toEqual(
      items.flatMap(({ name, signing }) => (signing ? name : [])),
    );
    expect((await api.call('GET', '/validators?cursor=x')).status).toBe(400);
  });

  it('a rollout lists the validators that it changed before the others, and what each attempt missed', async () => {
    expect((await hoodctl(`rollout status ${rolloutId}`)).out).toMatch(/hub-2 +signing.*\nhub-0 +signing/);
    const missed = json({ attempt: 1, count: 3, unit: 'block', atLeast: false, isFinal: true });
    await db.updateTable('rollout_nodes').set({ missed }).where('rollout_id', '=', rolloutId).execute();
    expect((await hoodctl(`rollout nodes ${rolloutId}`)).out).toMatch(/hub-1 .* 3 blocks/);
    expect((await hoodctl('node history hub-1')).out).toContain('3 blocks');
  });

  it('a halted fork does not present earlier signatures as current', async () => {
    const fork = await insertArmedFork(db, 'halt');
    await setSigning(db, 'halt-1', { lastTurn: 998 });
    await swapAtFork(db, 'halt', fork.nodeIds, 40);
    expect((await hoodctl(`rollout status ${fork.rolloutId}`)).out).toContain('Blocks before the halt');
  });

  it('a node shows its grid, readings and charts, and says why a read key gets no log', async () => {
    const { key } = await createApiKey(db, { name: 'reader', createdBy: 'test', scopes: ['read'] });
    const { out, err, code } = await hoodctl('node show hub-4', key);
    expect(out).toMatch(/Last blocks +\[\.{38}X{12}\] up to 4181000/);
    expect(out).toMatch(/Until jailed +9,488 blocks.*Peers +40\nMemory +3.0 GB.*memory +▆+.█+ +2.0 GB +3.0 GB/s);
    expect([code, err]).toEqual([0, expect.stringContaining('operate')]);
    expect((await hoodctl('node list --name hub-4')).out).toContain('not signing');
  });

  it('memory of upgraded nodes stands beside that of unchanged nodes of their type', async () => {
    const { out } = await hoodctl(`rollout metrics ${rolloutId}`);
    expect(out).toMatch(/validator +upgraded +4 +4 +2.0 GB +3.0 GB\nvalidator +unchanged +2 +1 +2.0 GB +2.0 GB\n$/);
  });
});

describe('lag', () => {
  it("is taken at the node's heartbeat, and is unknown once it is offline", async () => {
    const [one, two, late] = [await host('lag-1'), await host('lag-2'), await host('lag-3')];
    await Promise.all([one.beat(100), two.beat(100)]);
    await late.beat(60, { memoryBytes: 5_000_000_000n });
    await Promise.all([one.beat(110), two.beat(110)]);
    const { items } = await get<{ items: NodeView[] }>('/nodes?chain_profile_id=lag');
    expect(items.map(({ lag_blocks }) => lag_blocks)).toEqual([0, 0, 40]);
    expect((await late.view()).readings).toEqual([{ binary_name: 'cometbft', peers: 12, memory_bytes: 5e9 }]);
    await heard('lag-3', new Date(0));
    expect(await late.view()).toMatchObject({ lag_blocks: null, readings: [] });
  });

  it('is unknown for a node that is alone, unless it has a reference', async () => {
    const { beat, view } = await host('alone');
    await beat(100);
    expect((await view()).lag_blocks).toBeNull();
    await beat(101, { referenceHeight: 131n });
    expect((await view()).lag_blocks).toBe(30);
  });

  it('is unknown for the first of nodes that are all catching up', async () => {
    const [one, two] = [await host('new-1'), await host('new-2')];
    await two.beat(5, {}, 1);
    await one.beat(9, {}, 1);
    expect((await one.view()).lag_blocks).toBeNull();
  });
});

it('names a component that has no probe', async () => {
  const { agent } = await host('pair', []);
  agent.heartbeat(componentReport(), componentReport({ binaryName: 'signer', metricsError: NO_PROBE }));
  await expect
    .poll(async () => (await hoodctl('node list --chain pair')).out, { timeout: 60_000 })
    .toContain('signer not checked');
  expect((await hoodctl('node show pair')).out).toMatch(
    /Health [^\n]*\(signer not checked\).*! signer cannot be checked/s,
  );
});

describe('the log of a running node', () => {
  it('comes from its own agent, within the limits, as plain text, and is not kept', async () => {
    const [own, other] = [await host('log-1'), await host('log-2')];
    const run = hoodctl('node logs log-1 -n 2');
    const { queryId, ...query } = await own.agent.logQuery();
    expect(query).toMatchObject({ binaryName: 'cometbft', lines: 2 });
    other.agent.send({ case: 'logReport', value: { queryId, lines: ['of another node'] } });
    await other.beat(1);
    own.agent.send({ case: 'logReport', value: { queryId, lines: ['a', 'b\u001b[2J\nc', 'd'.repeat(5000)] } });
    expect(await run).toMatchObject({ code: 0, out: `b\\u001b[2J\\nc\n${'d'.repeat(1000)}\n` });
    expect(await db.selectFrom('log_queries').selectAll().execute()).toEqual([]);
  });

  it('says why an old, offline, silent or failing agent gives none', async () => {
    await host('log-old', []);
    expect(await hoodctl('node logs log-old')).toMatchObject({ code: 1, err: expect.stringContaining('too old') });
    await insertNode(db, { name: 'log-gone', node_type: 'full' });
    expect(await hoodctl('node logs log-gone')).toMatchObject({ code: 1, err: expect.stringContaining('offline') });
    const silent = await readNodeLogs(db, await (await host('log-silent')).view(), { lines: 5 }, 100);
    expect(silent.items[0]?.unavailable?.code).toBe('no_answer');
    const { agent, nodeId } = await host('log-failing');
    const asked = get<NodeLogs>(`/nodes/${nodeId}/logs`);
    agent.send({ case: 'logReport', value: { queryId: (await agent.logQuery()).queryId, error: 'no journal' } });
    expect((await asked).items[0]?.unavailable?.message).toBe('The agent could not read the log: no journal');
  });

  it('refuses an unknown component and too many lines', async () => {
    await host('log-refusing');
    expect((await hoodctl('node logs log-refusing --component geth')).err).toContain(
      'no component geth. It has cometbft',
    );
    expect((await hoodctl('node logs log-refusing -n 201')).err).toMatch(/lines.*200/);
  });
});
