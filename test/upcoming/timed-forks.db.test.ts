import { create, type MessageInitShape } from '@bufbuild/protobuf';
import type { RolloutPlanView } from '@hoodcloud/contracts/http/rollout-plan';
import { ComponentReportSchema, type ForkScheduleSchema, RuntimeType } from '@hoodcloud/contracts/wire/agent-v1';
import { upsertComponents } from '@hoodcloud/controlplane/health/component-store';
import { resolveIncident } from '@hoodcloud/controlplane/incidents/incident-service';
import { ChainFiles } from '@hoodcloud/controlplane/manifests/chain-files';
import { FileReader } from '@hoodcloud/controlplane/manifests/file-reader';
import { refreshCalendar } from '@hoodcloud/controlplane/upcoming/refresh-calendar';
import { calendarMetrics } from '@hoodcloud/controlplane/upcoming-outputs/calendar-metrics';
import { feedEntries } from '@hoodcloud/controlplane/upcoming-outputs/feed-entries';
import { renderICalendar } from '@hoodcloud/controlplane/upcoming-outputs/icalendar';
import { checksumOf, insertNode } from '@hoodcloud/testkit/rows';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type CalendarFixture, eventsIn, HOUR, START, startCalendarFixture } from './calendar-fixture.ts';

type Schedule = MessageInitShape<typeof ForkScheduleSchema>;

const AT = START + 48 * HOUR;
const OLD = { timeMs: 0n, id: '0x01' };
const NEW = { timeMs: BigInt(AT), id: '0x02', parameters: { blobSchedule: 'a' } };
const KNOWS = { layer: 'execution', current: OLD, next: NEW };
const UNAWARE = { layer: 'execution', current: OLD };
const CROSSED = { layer: 'execution', current: NEW };
const BEACON = { layer: 'consensus', current: OLD, next: { ...NEW, name: 'Fulu' } };

let fixture: CalendarFixture;
beforeAll(async () => {
  fixture = await startCalendarFixture();
});
afterAll(() => fixture.stop());

const upcoming = (...words: string[]) => fixture.hoodctl('upcoming', ...words);

/** A chain whose nodes appear as they report. */
async function ethereum(chain: string, profile = 'extends: geth') {
  const { api } = fixture;
  const { db } = api.database;
  await fixture.useChain(chain);
  await db.updateTable('nodes').set({ removed_at: new Date() }).where('chain_profile_id', '=', chain).execute();
  await api.writeConfig(`${chain}/profile.yaml`, `chain_profile_id: ${chain}\n${profile}\n`);
  await api.writeConfig(`${chain}/runtime.yaml`, 'runtime: { type: process }\n');
  const files = { chains: new ChainFiles(api.snapshots), manifests: new FileReader(api.snapshots) };
  const ids = new Map<string, string>();
  return {
    /** @param schedules by component; undefined is what an older agent sends */
    async report(name: string, schedules: Record<string, Schedule | undefined>, seenAt = AT + 9 * HOUR) {
      const row = {
        chain_profile_id: chain,
        name: `${chain}-${name}`,
        runningChecksum: null,
        agent_capabilities: ['json_probes'],
      };
      const nodeId = ids.get(name) ?? (await insertNode(db, { ...row, last_heartbeat_at: new Date(seenAt) }));
      ids.set(name, nodeId);
      const running = { runtimeType: RuntimeType.PROCESS, active: true, runningChecksum: checksumOf('a') };
      const components = Object.entries(schedules).map(([binaryName, forkSchedule]) =>
        create(ComponentReportSchema, { binaryName, ...running, ...(forkSchedule && { forkSchedule }) }),
      );
      await upsertComponents(db, [{ nodeId, components }]);
    },
    async at(time: number) {
      await db.transaction().execute((tx) => refreshCalendar(tx, files, chain, { now: new Date(time) }));
      await fixture.remindAt(time);
      return JSON.parse((await upcoming('--chain', chain, '--state', 'all', '--output', 'json')).out)[0];
    },
    incidents: () =>
      db
        .selectFrom('incidents')
        .select(['id', 'category', 'severity', 'summary'])
        .where('chain_profile_id', '=', chain)
        .where('status', '<>', 'resolved')
        .execute(),
  };
}

it('names the nodes that do not know the fork in hoodctl, the feed and the metrics', async () => {
  const clients = ['geth', 'reth', 'teku'].map((name) => `{ name: ${name}, extends: ${name} }`);
  const chain = await ethereum('mix', `binaries: [${clients.join()}, { name: mev-boost }]`);
  await chain.report('a', { geth: KNOWS, teku: BEACON, 'mev-boost': undefined });
  await chain.report('b', { reth: KNOWS, teku: { layer: 'consensus', current: OLD } });
  await chain.report('c', { geth: undefined });
  await chain.report('d', { geth: KNOWS }, START - HOUR);
  await chain.report('e', { geth: KNOWS, teku: undefined });
  const fork = await chain.at(START);
  expect(fork).toMatchObject({ state: 'scheduled', prepared: false, nodes: { total: 5, upgraded: 1 } });

  const list = await upcoming('--chain', 'mix', '--check');
  expect(list.out).toMatch(
    /mix +Fulu +scheduled .*2099-01-03 00:00:00 UTC .* 1 of 5 nodes know it, cannot tell for 3\n/,
  );
  expect(list).toMatchObject({
    code: 3,
    err: expect.stringContaining('mix/Fulu: mix-b (teku does not know it), mix-c (geth '),
  });
  expect(list.err).toContain('mix-d (geth cannot be asked: its agent is offline), mix-e (teku ');
  const { out } = await upcoming('show', 'mix/Fulu');
  expect(out).toMatch(/^Not ready +mix-b: teku does not know it\n +mix-c: cannot tell; geth .* older than 0\.3\.0/m);
  expect(out).toContain('mix-d: cannot tell; geth cannot be asked: its agent is offline');
  expect(out).toContain('are not counted: mev-boost.');
  expect(await upcoming('adopt', 'mix/Fulu')).toMatchObject({ code: 1, err: expect.stringContaining('has no draft') });

  const { db } = fixture.api.database;
  const [event] = eventsIn(
    await renderICalendar('mix', await feedEntries(db, new ChainFiles(fixture.api.snapshots), 'mix', new Date(START))),
  );
  expect(event).toMatchObject({
    DTSTART: '20990103T000000Z',
    SUMMARY: expect.stringContaining('1 of 5 nodes know it'),
  });
  expect(event.DESCRIPTION).toContain('Not ready: mix-b (teku does not know it)');
  const registry = new Registry();
  await calendarMetrics(db, new ChainFiles(fixture.api.snapshots), registry).run(new Date(AT - HOUR));
  expect((await registry.metrics()).split('\n')).toEqual(
    expect.arrayContaining([
      'hoodcloud_next_upgrade_seconds{chain="mix",prepared="false"} 3600',
      'hoodcloud_next_fork_nodes{chain="mix",status="ready"} 1',
      'hoodcloud_next_fork_nodes{chain="mix",status="unaware"} 1',
      'hoodcloud_next_fork_nodes{chain="mix",status="unknown"} 3',
    ]),
  );
  expect((await upcoming('dismiss', 'mix/Fulu')).out).toMatch(/^State +canceled \(dismissed\)/m);
  expect((await upcoming('restore', 'mix/Fulu')).out).toMatch(/^State +scheduled$/m);
});

it('pages before the time, and again for each node that missed it, until all follow', async () => {
  const chain = await ethereum('late');
  await chain.report('a', { geth: KNOWS });
  await chain.report('b', { geth: UNAWARE });
  await chain.at(START);
  const summary = expect.stringContaining(
    '1 of 2 nodes know it, unconfirmed. Not ready: late-b (geth does not know it).',
  );
  expect(await chain.incidents()).toMatchObject([{ category: 'upgrade_not_ready', severity: 'warning', summary }]);
  expect(fixture.posts('pagerduty')).toEqual([]);
  await chain.at(AT - 5 * HOUR);
  expect(fixture.posts('pagerduty')[0]).toMatchObject({ event_action: 'trigger', payload: { summary } });

  await chain.report('a', { geth: CROSSED });
  expect(await chain.at(AT + 1000)).toMatchObject({ state: 'missed' });
  const incidents = await chain.incidents();
  expect(incidents).toMatchObject([{ category: 'fork_missed', severity: 'critical' }]);
  expect(incidents[0].summary).toContain('and late-b missed it. Only late-a has named this fork');
  await resolveIncident(fixture.api.database.db, { id: incidents[0].id, actor: 'key:ann' }, {});
  await chain.at(AT + HOUR);
  expect(await chain.incidents()).toEqual([]);
  await chain.report('c', { geth: UNAWARE });
  await chain.at(AT + 2 * HOUR);
  expect(await chain.incidents()).toMatchObject([{ summary: expect.stringContaining('late-b, late-c missed it') }]);

  for (const name of ['b', 'c']) await chain.report(name, { geth: CROSSED });
  expect(await chain.at(AT + 3 * HOUR)).toMatchObject({ state: 'done', readiness: '3 of 3 nodes follow it' });
  expect(await chain.incidents()).toEqual([]);
});

it('is ready when the last node knows it, and does not page for a restart', async () => {
  const chain = await ethereum('calm');
  for (const name of ['a', 'b']) await chain.report(name, { geth: KNOWS, exporter: undefined });
  expect(await chain.at(AT - HOUR)).toMatchObject({
    state: 'ready',
    prepared: true,
    readiness: '2 of 2 nodes know it',
  });
  await chain.report('b', { geth: { layer: 'execution', unknown: 'is not running' } });
  expect(await chain.at(AT - HOUR + 10_000)).toMatchObject({ state: 'scheduled', prepared: false });
  expect(await chain.incidents()).toEqual([]);
  await chain.at(AT - HOUR + 180_000);
  expect(await chain.incidents()).toMatchObject([{ severity: 'critical' }]);
});

it('stores any report, and keeps its text on one line', async () => {
  const chain = await ethereum('odd');
  const next = { ...NEW, name: `<b>\n\0${'x'.repeat(999)}`, parameters: { '\n': '\0' } };
  await chain.report('a', { geth: { ...KNOWS, next } });
  await chain.report('b', { geth: { ...KNOWS, next: { timeMs: 2n ** 64n - 1n } } });
  await chain.report('c', { geth: { layer: 'execution', unknown: 'no\n\u001b[2J\0' } });
  await chain.report('d', { geth: { layer: 'execution' } });
  const { name, timed_fork } = await chain.at(START);
  expect(name).toMatch(/^\w{50}$/);
  expect(timed_fork.not_ready.map(({ status }) => status)).toEqual(['unaware', 'unknown', 'unknown']);
  expect(timed_fork.not_ready[1].reason).not.toMatch(/\p{Cc}/u);
});

it('a plan names the fork and a deadline, warns if it starts too late, and is not held back', async () => {
  const chain = await ethereum('plan');
  await chain.report('a', { geth: KNOWS });
  await chain.report('b', { geth: UNAWARE });
  await chain.at(START);
  await fixture.govern('plan', { key: 'v3', status: 'scheduled', version: 'v3.0.0', dueAt: AT - 2 * HOUR });
  const release = {
    ...{ chain_profile_id: 'plan', node_type: 'validator', binary_name: 'geth', strategy: 'rolling' },
    ...{ source_version: 'v1.0.0', target_version: 'v2.0.0', target_binary_url: 'https://example.org/v2' },
    ...{ target_binary_checksum: checksumOf('b'), manifest_content_hash: checksumOf('c') },
  };
  const warningsOf = async (startAt: number) => {
    const request = { ...release, start_at: new Date(startAt).toISOString() };
    const { body } = await fixture.api.call<RolloutPlanView>('POST', '/rollouts/plan', request);
    expect(body.violations).toEqual([]);
    return body.warnings.filter((warning) => /^(Fork|Upgrade) /.test(warning));
  };
  expect(await warningsOf(AT - HOUR)).toEqual([
    expect.stringMatching(/^Upgrade v3.0.0 must be running by 2099-01-02T22:00:00Z .* too late: it starts at /),
    expect.stringMatching(/^Fork fork-0x02 activates at 2099-01-03T00:00:00Z \(1 of 2 nodes know it(?!.*too late)/),
  ]);
  expect((await warningsOf(AT + HOUR))[1]).toContain('too late: it starts at 2099-01-03T01:00:00Z.');
  const created = await fixture.api.call('POST', '/rollouts', release);
  expect(created).toMatchObject({ status: 201, body: { stage: false } });
  expect((await upcoming('show', 'plan/fork-0x02')).out).not.toContain('Rollouts');
});
