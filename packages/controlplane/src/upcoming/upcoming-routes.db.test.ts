import type { UpcomingUpgradeView } from '@hoodcloud/contracts/http/upcoming';
import { checksumOf, insertNode, insertRolloutNode } from '@hoodcloud/testkit/rows';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { ChainFiles } from '../manifests/chain-files.ts';
import { FileReader } from '../manifests/file-reader.ts';
import { retention } from '../retention/retention-loop.ts';
import { ApiFixture, TEST_PROFILE } from '../testing/http/api-fixture.ts';
import { KEEP } from '../testing/retention/retention-fixture.ts';
import { adoptDraft } from './adopt-draft.ts';
import { calendarLoop } from './calendar-loop.ts';
import { readAnnouncements, recordAcceptedHash, recordAnnouncements, resolveDraft } from './store/announcements.ts';
import { linkRollout } from './store/entries.ts';
import { recordSourcePoll } from './store/source-status.ts';

const GREW_AT = Date.UTC(2030, 0, 1);
const URL = 'https://example.org/v2';

let api: ApiFixture;
let files: { chains: ChainFiles; manifests: FileReader };
let loop: ReturnType<typeof calendarLoop>;
/** Each test has a chain of its own, with a validator and a full node at height 50. */
let chain: string;
let nodes: string[];
let chains = 0;
const warnings: object[] = [];

beforeAll(async () => {
  api = await ApiFixture.create();
  files = { chains: new ChainFiles(api.snapshots), manifests: new FileReader(api.snapshots) };
  const warn = (fields: object) => void warnings.push(fields);
  // The loop sees only the test's own chain, and closes the calendars of earlier tests as those of removed chains.
  const own = new ChainFiles(api.snapshots);
  own.chains = async () => [chain];
  loop = calendarLoop({ db: api.database.db, log: { info: warn, warn, error: warn } }, { ...files, chains: own });
});
afterAll(() => api.dispose());
beforeEach(async () => {
  chains += 1;
  chain = `chain${chains}`;
  await api.writeConfig(`${chain}/profile.yaml`, TEST_PROFILE.replace('testchain', chain));
  const node = { chain_profile_id: chain, height: 50, platform: 'linux/amd64' };
  nodes = await Promise.all(
    ['validator', 'full'].map((node_type) => insertNode(api.database.db, { ...node, node_type })),
  );
  await query('insert into chain_heights values ($1, 50, $2, 6000)', chain, new Date(GREW_AT));
});

const query = async (text: string, ...values: unknown[]) => (await api.database.pool.query(text, values)).rows;
const artifacts = (digit = 'b') => ({ 'linux/amd64': { url: URL, checksum: checksumOf(digit) } });
const announce = (key: string, body: object, suffix = '') =>
  api.call<UpcomingUpgradeView>('PUT', `/chains/${chain}/announcements/${key}${suffix}`, body);
const control = (id: string, name: string, body = {}) =>
  api.call<UpcomingUpgradeView>('POST', `/upcoming-upgrades/${id}/${name}`, body);
const govern = (announcements: object[], more = {}) =>
  api.database.db
    .transaction()
    .execute((tx) => recordAnnouncements(tx, { chain, source: 'governance', announcements, ...more }));
const plan = (more = {}) => ({
  key: 'plan/v2@100',
  status: 'scheduled',
  currentPlan: true,
  plan: 'v2',
  height: 100,
  ...more,
});
const draft = (checksum: string | null) => ({ files: [{ platform: 'linux/amd64', url: URL, checksum }] });
const changes = async () =>
  (
    await query(
      `select actor, data from events where kind = 'upcoming_upgrade_changed' and data->>'chain_profile_id' = $1 order by id`,
      chain,
    )
  ).map(({ actor, data }) => `${data.to} by ${actor}`);

async function calendar(state = 'open', now = new Date()): Promise<UpcomingUpgradeView[]> {
  await loop.run(now);
  expect(warnings).toEqual([]);
  return (await api.call('GET', `/upcoming-upgrades?chain_profile_id=${chain}&state=${state}`)).body.items;
}

describe('a governance plan', () => {
  it('goes from proposal to done as one upgrade, with an event for each state', async () => {
    const proposal = plan({ key: 'proposal/1', currentPlan: false, title: '<b>\0</b>', link: 'javascript:alert(1)' });
    await govern([{ ...proposal, status: 'proposed' }]);
    const [proposed] = await calendar();
    expect(proposed).toMatchObject({
      state: 'proposed',
      readiness: 'no binary yet',
      title: '<b>\uFFFD</b>',
      link: null,
    });
    expect(proposed.expected_at).toBe(new Date(GREW_AT + 50 * 6000).toISOString());
    await govern([proposal, plan()]);
    expect(await calendar()).toMatchObject([{ id: proposed.id, state: 'needs_binary' }]);
    expect((await control(proposed.id, 'adopt')).body).toMatchObject({ status: 422, code: 'draft_unusable' });
    expect((await announce('build', { plan: 'v2', artifacts: artifacts() })).body).toMatchObject({
      id: proposed.id,
      state: 'scheduled',
    });

    const { manifests } = (await control(proposed.id, 'adopt')).body;
    expect(manifests.map(({ node_type }) => node_type)).toEqual(['full', 'validator']);
    const request = { chain_profile_id: chain, node_type: 'validator', upgrade_id: manifests[1].upgrade_id };
    const rollout = await api.call('POST', '/rollouts', request);
    expect(rollout.body).toMatchObject({ target_version: 'v2', start_at_height: 100, activation: 'plan' });
    expect(await calendar()).toMatchObject([{ readiness: 'rollout not started', rollouts: [{ id: rollout.body.id }] }]);
    expect((await control(proposed.id, 'dismiss')).body).toMatchObject({ status: 409, code: 'rollout_active' });

    await query(`update rollouts set status = 'running' where id = $1`, rollout.body.id);
    await insertRolloutNode(api.database.db, rollout.body.id, nodes[0], { stage_state: 'armed' });
    expect(await calendar()).toMatchObject([{ state: 'staged', readiness: 'staged on 1 of 2', prepared: false }]);
    await query(`update rollout_nodes set status = 'in_progress' where rollout_id = $1`, rollout.body.id);
    expect(await calendar()).toMatchObject([{ state: 'running' }]);
    await query(`update rollouts set status = 'completed', ended_at = now() where id = $1`, rollout.body.id);
    await query('update nodes set height = 101 where chain_profile_id = $1', chain);
    await govern([], { withdrawMissing: true, atHeight: 101 });
    expect(await calendar()).toEqual([]);
    const states = ['proposed', 'needs_binary', 'scheduled', 'staged', 'running', 'done'];
    expect(await changes()).toEqual(states.map((state) => `${state} by system:calendar`));
  });

  it('is cancelled when it disappears before its height, and keeps its rollout', async () => {
    await govern([plan({ draft: draft(checksumOf('b')) })]);
    const [{ id }] = await calendar();
    const [{ upgrade_id }] = (await control(id, 'adopt', { node_types: ['full'] })).body.manifests;
    const rollout = await api.call('POST', '/rollouts', { chain_profile_id: chain, node_type: 'full', upgrade_id });
    await linkRollout(api.database.db, id, rollout.body.id);
    await govern([], { withdrawMissing: true });
    expect(await calendar('all')).toMatchObject([
      { id, state: 'cancelled', cancel_cause: 'withdrawn', rollouts: [{ status: 'pending' }] },
    ]);
    expect((await control(id, 'adopt')).body).toMatchObject({ status: 409, code: 'upcoming_closed' });
  });

  it('takes an accepted hash, and a looked-up draft until the announced one changes', async () => {
    const { db } = api.database;
    await govern([plan({ draft: draft(null) })]);
    const [read] = await readAnnouncements(db, chain);
    await recordAcceptedHash(db, { chain, url: URL, checksum: checksumOf('d'), actor: 'key:ann' });
    expect(await calendar()).toMatchObject([{ state: 'scheduled', draft: { files: [{ accepted_by: 'key:ann' }] } }]);
    expect(await resolveDraft(db, chain, read, { draft: draft(checksumOf('d')), problems: [] })).toBe(true);
    expect(await calendar()).toMatchObject([{ draft: { changed: false, files: [{ accepted_by: null }] } }]);
    await govern([plan({ draft: draft(checksumOf('e')) })]);
    expect(await resolveDraft(db, chain, read, { draft: draft(checksumOf('d')), problems: [] })).toBe(false);
    expect(await calendar()).toMatchObject([{ draft: { changed: true, files: [{ checksum: checksumOf('e') }] } }]);
  });

  it('is listed without an estimate if its height is beyond any date', async () => {
    await govern([plan({ height: Number.MAX_SAFE_INTEGER, votingEndsAt: 1e18 })]);
    expect(await calendar()).toMatchObject([{ expected_at: null, voting_ends_at: null }]);
  });
});

describe('announcing', () => {
  const release = { version: 'v1.0.1', artifacts: artifacts() };

  it('changes nothing when it is repeated, concurrent or a dry run', async () => {
    expect((await announce('a', release, '?dry_run=true')).body.state).toBe('ready');
    expect(await calendar('all')).toEqual([]);
    const [first, second] = await Promise.all([announce('a', release), announce('a', release)]);
    expect(second.body).toEqual(first.body);
    expect(
      await query(`select 1 from events where kind = 'upgrade_announced' and data->>'chain_profile_id' = $1`, chain),
    ).toHaveLength(1);
    expect((await announce('a', { ...release, status: 'cancelled' })).body).toMatchObject({
      id: first.body.id,
      state: 'cancelled',
    });
  });

  it('refuses bad input by field, and stores nothing', async () => {
    const field = async (body: object) => (await announce('a', body)).body.errors?.[0].field;
    expect(await field({})).toBe('body.version');
    expect(await field({ version: 'v2\n' })).toBe('body.version');
    expect(await field({ version: 'v2', height: 5, due_at: '2030-01-01T00:00:00Z' })).toBe('body.due_at');
    expect(await field({ version: 'v2', link: 'javascript:alert(1)' })).toBe('body.link');
    expect(await field({ version: 'v2', artifacts: { 'linux/amd64': { url: URL } } })).toMatch(/checksum$/);
    expect((await announce('a', { version: 'v2', binary_name: 'other' })).body.code).toBe('unknown_binary');
    expect((await api.call('PUT', '/chains/none/announcements/a', release)).body.code).toBe('chain_not_found');
    expect(await readAnnouncements(api.database.db, chain)).toEqual([]);
  });

  it('marks a file that was removed and replaced, whose draft then needs consent and gets another manifest', async () => {
    const { id, revision } = (await announce('a', release)).body;
    const before = (await control(id, 'adopt', { revision })).body;
    expect((await control(id, 'adopt')).body).toEqual(before);
    await announce('a', { version: release.version });
    const replaced = await announce('a', { ...release, artifacts: artifacts('c') });
    expect(replaced.body).toMatchObject({ id, draft: { changed: true, signed: false }, manifests: [] });
    expect((await control(id, 'adopt')).body).toMatchObject({ status: 409, code: 'draft_changed' });
    expect((await control(id, 'adopt', { accept_changed: true, revision })).body.code).toBe('upcoming_changed');
    expect((await control(id, 'adopt', { node_types: ['sentry'] })).body.code).toBe('unknown_node_type');
    const { manifests } = (await control(id, 'adopt', { accept_changed: true })).body;
    expect(manifests).toHaveLength(2);
    expect(manifests).not.toContainEqual(before.manifests[0]);
  });

  it('does not get around the rules for unsigned manifests or origins', async () => {
    const { id } = (await announce('a', release)).body;
    const denied = api.database.db
      .transaction()
      .execute((tx) => adoptDraft(tx, { ...files, manualRollouts: 'deny' }, id, { actor: 'key:ann' }));
    await expect(denied).rejects.toMatchObject({ code: 'manual_rollouts_denied' });
    expect(await query('select 1 from stored_chain_files where chain_profile_id = $1', chain)).toEqual([]);
    const trust = 'trust: { allowed_origins: ["https://example.com"] }\n';
    await api.writeConfig(`${chain}/profile.yaml`, TEST_PROFILE.replace('testchain', chain) + trust);
    const [{ upgrade_id, node_type }] = (await control(id, 'adopt')).body.manifests;
    const request = { chain_profile_id: chain, node_type, upgrade_id, strategy: 'rolling', batch_size: 1 };
    expect((await api.call('POST', '/rollouts', request)).body.errors).toMatchObject([
      { code: expect.stringContaining('origin') },
    ]);
  });
});

it('lists an operator’s fork manifest by itself, soonest first and in pages', async () => {
  const fields = `chain_profile_id: ${chain}\nnode_type: full\nbinary_name: cometbft\ntarget_version: v3\n`;
  const target = `target_url: ${URL}\ntarget_checksum: ${checksumOf('b')}\nfork: { halt_height: 70 }\n`;
  await announce('undated', { version: 'v1.0.1' });
  await announce('later', { plan: 'v4', height: 900 });
  await api.writeConfig(`upgrades/${chain}/v3.yaml`, `upgrade_id: v3\n${fields}${target}`);
  expect(await calendar()).toMatchObject([
    { name: 'v3', state: 'scheduled', announcements: [] },
    { name: 'v4' },
    { name: 'v1.0.1' },
  ]);
  const page = (cursor = '') => api.call('GET', `/upcoming-upgrades?chain_profile_id=${chain}&limit=2${cursor}`);
  expect((await page(`&cursor=${(await page()).body.next_cursor}`)).body).toMatchObject({
    items: [{ name: 'v1.0.1' }],
    next_cursor: null,
  });
});

it('notices within half a minute that the fleet was upgraded by other means', async () => {
  await announce('a', { version: 'v1.0.1' });
  await calendar();
  await calendar('open', new Date(Date.now() + 5000));
  await query(`update node_config_state set binary_version = '1.0.1' where node_id = any($1)`, nodes);
  expect(await calendar('done', new Date(Date.now() + 10_000))).toEqual([]);
  expect(await calendar('done', new Date(Date.now() + 35_000))).toHaveLength(1);
});

it('cancels the upgrades of a chain that is gone', async () => {
  const { id } = (await announce('a', { version: 'v1.0.1' })).body;
  await api.writeConfig('other/profile.yaml', TEST_PROFILE.replace('testchain', 'other'));
  chain = 'other';
  await calendar();
  expect((await api.call('GET', `/upcoming-upgrades/${id}`)).body.state).toBe('cancelled');
});

it('dismisses and restores an upgrade in the name of the caller', async () => {
  const { id } = (await announce('a', { version: 'v1.0.1' })).body;
  const dismissed = (await control(id, 'dismiss')).body;
  expect(dismissed).toMatchObject({ state: 'cancelled', cancel_cause: 'dismissed', dismissed_by: 'key:test' });
  expect((await control(id, 'dismiss')).body).toEqual(dismissed);
  expect(await calendar()).toEqual([]);
  expect((await control(id, 'restore')).body).toMatchObject({ state: 'needs_binary', dismissed_by: null });
  expect((await changes()).slice(1)).toEqual(['cancelled by key:test', 'needs_binary by key:test']);
  expect((await api.call('GET', `/upcoming-upgrades/${nodes[0]}`)).status).toBe(404);
});

it('shows a source as failing from its first failure until it works again', async () => {
  const poll = async (minute: number, error: string | null) => {
    await recordSourcePoll(api.database.db, { chain, source: 'github', at: new Date(minute * 60_000), error });
    return (await api.call('GET', '/upgrade-sources')).body.items;
  };
  await poll(1, null);
  await poll(2, 'HTTP 500');
  const times = { last_success_at: '1970-01-01T00:01:00.000Z', failing_since: '1970-01-01T00:02:00.000Z' };
  expect(await poll(3, 'HTTP 429')).toMatchObject([{ status: 'failing', error: 'HTTP 429', ...times }]);
  expect(await poll(4, null)).toMatchObject([{ status: 'ok', error: null, failing_since: null }]);
});

it('prunes old closed upgrades with their announcements, but not open or dismissed ones', async () => {
  await announce('open', { version: 'v2.0.0' });
  await announce('withdrawn', { version: 'v3.0.0', status: 'cancelled' });
  await control((await announce('dismissed', { version: 'v4.0.0' })).body.id, 'dismiss');
  await govern([plan({ height: 10 })]);
  await recordAcceptedHash(api.database.db, { chain, url: URL, checksum: checksumOf('d'), actor: 'key:ann' });
  const prune = (now: Date) => retention(api.database.db, KEEP, { nats: false, traces: false }).run(now);
  await prune(new Date());
  expect(await readAnnouncements(api.database.db, chain)).toHaveLength(4);
  await prune(new Date(Date.UTC(2100, 0)));
  expect((await readAnnouncements(api.database.db, chain)).map(({ key }) => key)).toEqual(['dismissed', 'open']);
  expect((await calendar('all')).map(({ name }) => name)).toEqual(['v2.0.0', 'v4.0.0']);
  expect(await query('select 1 from accepted_hashes where chain_profile_id = $1', chain)).toEqual([]);
});
