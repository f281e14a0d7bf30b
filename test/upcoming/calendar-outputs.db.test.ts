import { resolveIncident } from '@hoodcloud/controlplane/incidents/incident-service';
import { openIncident } from '@hoodcloud/controlplane/incidents/open-incident';
import { ChainFiles } from '@hoodcloud/controlplane/manifests/chain-files';
import { recordSourcePoll } from '@hoodcloud/controlplane/upcoming/store/source-status';
import { calendarMetrics } from '@hoodcloud/controlplane/upcoming-outputs/calendar-metrics';
import { checksumOf } from '@hoodcloud/testkit/rows';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type CalendarFixture, eventsIn, HOUR, plan, START, startCalendarFixture } from './calendar-fixture.ts';

const ARTIFACT = ['--artifact', 'linux/amd64=https://example.org/v2', '--checksum', `linux/amd64=${checksumOf('b')}`];

let fixture: CalendarFixture;
beforeAll(async () => {
  fixture = await startCalendarFixture();
});
afterAll(() => fixture.stop());

const upcoming = (...words: string[]) => fixture.hoodctl('upcoming', ...words);
const subjects = () => fixture.posts('telegram').map(({ text }) => text.split('\n')[0].replace(/ hoodcloud: \w+:/, ''));
const pages = () => fixture.posts('pagerduty');
const incidentsOf = async (chain: string) =>
  (await fixture.api.call('GET', '/incidents')).body.items.filter(({ details }) => details.chain_profile_id === chain);

describe('hoodctl upcoming', () => {
  it('leads from a plan without a binary to a manifest', async () => {
    await fixture.useChain('cli');
    await fixture.govern('cli', plan());
    const list = await upcoming('--chain', 'cli', '--check');
    expect(list.out).toMatch(/cli +v2 +needs_binary +3880 +2099-01-03 00:00:00 UTC +in \d+ d.* no binary yet\n/);
    expect(list.code).toBe(3);
    expect((await upcoming('--chain', 'cli', '--within', '24h', '--check')).code).toBe(0);
    expect((await upcoming('adopt', 'cli/v2')).code).toBe(1);

    const announced = await upcoming('announce', 'cli', 'v2.0.0', '--plan', 'v2', ...ARTIFACT);
    expect(announced.out).toMatch(/^Draft +from api, not signed\n +linux\/amd64: https:\/\/example.org\/v2\n/m);
    const adopt = /^Next: hoodctl upcoming (adopt \w{8})$/m.exec(announced.err)[1].split(' ');
    await upcoming(...adopt, '--dry-run');
    expect(JSON.parse((await upcoming('show', 'cli/v2.0.0', '--output', 'json')).out).manifests).toEqual([]);
    const adopted = await upcoming(...adopt);
    expect(adopted.out).toMatch(/^State +scheduled$/m);
    expect(adopted.err).toMatch(/^Next: hoodctl rollout plan --chain cli --type validator --upgrade \S+$/m);

    expect((await upcoming('dismiss', 'cli/v2')).out).toMatch(/^State +canceled \(dismissed\) by key:test$/m);
    expect((await upcoming('restore', 'cli/v2')).out).toMatch(/^State +scheduled$/m);
  });

  it.each([
    [['show', 'v9'], 1, 'There is no upgrade "v9"'],
    [['announce', 'cli'], 2, 'Give a version'],
    [['announce', 'cli', 'v3', ...ARTIFACT.slice(0, 2)], 2, '--checksum linux/amd64=SHA256 is missing'],
    [['announce', 'cli', 'v3', '--due', 'tomorrow'], 1, 'due_at'],
  ])('refuses %j', async (words, code, complaint) => {
    expect(await upcoming(...words)).toMatchObject({ code, out: '', err: expect.stringContaining(complaint) });
  });
});

describe('the feed', () => {
  it('keeps an event through changes, ignores jitter, and cancels it', async () => {
    await fixture.useChain('feed');
    const read = async () => eventsIn((await upcoming('feed', '--chain', 'feed')).out);
    const shift = (ms: number) =>
      fixture.api.database.pool.query(`update chain_heights set grew_at = $1 where chain_profile_id = 'feed'`, [
        new Date(START + ms),
      ]);
    await fixture.govern('feed', plan({ key: 'proposal/1', status: 'proposed', currentPlan: false }));
    const [proposed] = await read();
    expect(proposed).toMatchObject({ STATUS: 'TENTATIVE', DTSTART: '20990103T000000Z' });
    await shift(90_000);
    expect(await read()).toEqual([proposed]);
    await shift(1000 * 24 * HOUR);
    const [moved] = await read();
    await fixture.govern('feed', plan({ key: 'proposal/1', currentPlan: false }), plan());
    const [passed] = await read();
    await fixture.govern('feed', plan({ status: 'cancelled' }));
    const [cancelled] = await read();
    const versions = [proposed, moved, passed, cancelled];
    expect(versions.map(({ STATUS }) => STATUS)).toEqual(['TENTATIVE', 'TENTATIVE', 'CONFIRMED', 'CANCELLED']);
    expect(versions.map(({ SEQUENCE }) => Number(SEQUENCE))).toEqual([0, 1, 2, 3]);
    expect(new Set(versions.map(({ UID }) => UID)).size).toBe(1);
    expect([moved.DTSTART, cancelled.DTSTART]).toEqual(['21010930T000000Z', '21010930T000000Z']);
  });

  it('has a revocable URL whose key opens nothing else and is stored nowhere', async () => {
    const url = (await upcoming('subscribe', 'phone')).out.trim();
    const key = new URL(url).searchParams.get('key');
    const answer = await fetch(url);
    expect([answer.status, answer.headers.get('content-type')]).toEqual([200, 'text/calendar; charset=utf-8']);
    expect(await answer.text()).toMatch(/^BEGIN:VCALENDAR\r\n.*END:VCALENDAR\r\n$/s);
    const status = async (path: string) => (await fetch(`${fixture.url}/api/v1/${path}`)).status;
    expect(await status(`upcoming-upgrades?key=${key}`)).toBe(401);
    expect(await status(`calendar.ics?key=${fixture.api.key}`)).toBe(403);
    expect(await status(`calendar.ics?key=${key}x`)).toBe(401);
    expect((await fixture.api.call('POST', '/api-keys', { name: 'both', scopes: ['calendar', 'read'] })).status).toBe(
      400,
    );

    await fixture.hoodctl('api-key', 'revoke', 'phone');
    expect((await fetch(url)).status).toBe(401);
    const { rows } = await fixture.api.database.pool.query(
      'select e::text from events e union all select k::text from idempotency_keys k',
    );
    const metrics = await (await fetch(`${fixture.url}/metrics`)).text();
    expect(JSON.stringify([rows, fixture.api.logged, metrics])).not.toContain(key.split('.')[1]);
  });
});

describe('reminders', () => {
  it('escalate once per step, page from six hours before, and end with the upgrade', async () => {
    await fixture.useChain('late');
    await fixture.govern('late', plan());
    for (const hours of [0, 1, 24, 23.9, 24.1, 42, 47, 47.5]) await fixture.remindAt(START + hours * HOUR);
    expect((await incidentsOf('late')).map(({ status }) => status)).toEqual([
      'open',
      'resolved',
      'resolved',
      'resolved',
    ]);
    await fixture.govern('late', plan({ status: 'cancelled' }));
    await fixture.remindAt(START + 47.6 * HOUR);

    const reminders = ['⚠️', '⚠️', '🚨', '🚨'].map((mark) => `${mark} upgrade not ready`);
    expect(subjects()).toEqual([
      'ℹ️ upgrade announced',
      ...reminders,
      expect.stringMatching(/upgrade canceled$/),
      'ℹ️ incident resolved',
    ]);
    expect(fixture.posts('slack').at(-1).text).toContain('Resolved: the upgrade is canceled');
    expect(fixture.mail.mails).toHaveLength(7);
    expect(fixture.posts('webhook').map(({ type }) => type)).toEqual(['incident_opened', 'incident_opened']);
    const triggers = pages().filter(({ event_action }) => event_action === 'trigger');
    expect(triggers.map(({ payload }) => payload.summary.split(' See ')[0])).toEqual(
      [6, 1].map(
        (hours) => `late: Upgrade v2 is due within ${hours} h, at height 3880, and is not ready: no binary yet.`,
      ),
    );
    for (const { dedup_key } of triggers) {
      expect(pages().findLast((page) => page.dedup_key === dedup_key).event_action).toBe('resolve');
    }
  });

  it('stay silent after a person resolved one, and end when a started rollout covers the nodes', async () => {
    await fixture.useChain('fixed');
    await fixture.govern('fixed', plan());
    await fixture.remindAt(START);
    await fixture.hoodctl('incident', 'resolve', (await incidentsOf('fixed'))[0].id);
    await fixture.remindAt(START + HOUR);
    expect(await incidentsOf('fixed')).toHaveLength(1);
    await fixture.remindAt(START + 43 * HOUR);
    await upcoming('announce', 'fixed', 'v2.0.0', '--plan', 'v2', ...ARTIFACT);
    await fixture.remindAt(START + 43 * HOUR);
    expect((await incidentsOf('fixed'))[0]).toMatchObject({
      status: 'open',
      summary: expect.not.stringContaining('no binary'),
    });

    await fixture.stage('fixed', 3880);
    await fixture.remindAt(START + 43 * HOUR);
    expect(fixture.posts('discord').at(-1).content).toContain('the upgrade is ready');
    expect(
      pages()
        .slice(-2)
        .map(({ event_action }) => event_action),
    ).toEqual(['trigger', 'resolve']);
  });
});

it('reports a source that keeps failing once, in hoodctl, the channels and the metrics', async () => {
  await fixture.useChain('blind');
  const { db } = fixture.api.database;
  const poll = (error: string | null) =>
    recordSourcePoll(db, { chain: 'blind', source: 'github', at: new Date(START), error });
  await poll('rate limited');
  await fixture.remindAt(START + HOUR);
  expect(subjects()).toEqual([]);
  for (const hours of [2, 3]) await fixture.remindAt(START + hours * HOUR);
  expect(await upcoming('sources', '--check')).toMatchObject({
    code: 3,
    out: expect.stringMatching(/failing.*never +rate limited/),
  });
  expect((await upcoming('--chain', 'blind')).err).toContain('Upgrades may be missing');
  for (const format of ['table', 'json']) {
    const checked = await upcoming('--chain', 'blind', '--check', '--output', format);
    expect(checked).toMatchObject({ code: 3, err: expect.stringContaining('Upgrades may be missing') });
  }
  expect((await upcoming('--chain', 'elsewhere', '--check')).code).toBe(0);

  await fixture.govern('blind', plan());
  const registry = new Registry();
  await calendarMetrics(db, new ChainFiles(fixture.api.snapshots), registry).run(new Date(START + 47 * HOUR));
  expect((await registry.metrics()).split('\n').filter((line) => line.includes('"blind"'))).toEqual([
    'hoodcloud_upcoming_upgrades{chain="blind",state="needs_binary"} 1',
    'hoodcloud_next_upgrade_seconds{chain="blind",prepared="false"} 3600',
    'hoodcloud_next_upgrade_staged_ratio{chain="blind"} 0',
    'hoodcloud_upgrade_source_failing{chain="blind",source="github"} 1',
  ]);

  await poll(null);
  await fixture.remindAt(START + 4 * HOUR);
  expect(subjects().filter((subject) => !subject.includes('upgrade'))).toEqual([
    '⚠️ source failing',
    'ℹ️ incident resolved',
  ]);
});

it('tells every chat of critical and warning incidents, and of their ends', async () => {
  await fixture.useChain('other');
  const { db } = fixture.api.database;
  for (const severity of ['critical', 'warning'] as const) {
    const id = await openIncident(db, {
      category: 'upgrade_failed',
      severity,
      chain: 'other',
      nodeId: null,
      rolloutId: null,
      dedupeKey: severity,
      summary: 'The node did not start',
      reason: { code: 'agent_unreachable', params: {} },
      actor: 'system:test',
    });
    await resolveIncident(db, { id, actor: 'key:ann', reason: 'restarted' });
  }
  await fixture.remindAt(START);
  expect(subjects()).toEqual(['🚨 incident opened', 'ℹ️ incident resolved', '⚠️ incident opened', 'ℹ️ incident resolved']);
  expect(fixture.posts('discord')[1].content).toContain('Resolved\\: restarted\nIt was\\: The node did not start');
  expect(fixture.posts('slack')).toHaveLength(4);
});
