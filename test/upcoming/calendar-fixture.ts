import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runAgainst } from '@hoodcloud/cli/testing/cli-run';
import { publishEvents } from '@hoodcloud/controlplane/events/event-relay';
import { ChainFiles } from '@hoodcloud/controlplane/manifests/chain-files';
import { FileReader } from '@hoodcloud/controlplane/manifests/file-reader';
import { channelDispatch } from '@hoodcloud/controlplane/notifications/channel-dispatch';
import { registerChannels } from '@hoodcloud/controlplane/notifications/channel-store';
import { openChannels } from '@hoodcloud/controlplane/notifications/open-channels';
import { ApiFixture, TEST_PROFILE } from '@hoodcloud/controlplane/testing/http/api-fixture';
import { HookReceiver } from '@hoodcloud/controlplane/testing/notifications/hook-receiver';
import { MailReceiver } from '@hoodcloud/controlplane/testing/notifications/mail-receiver';
import { refreshCalendar } from '@hoodcloud/controlplane/upcoming/refresh-calendar';
import { recordAnnouncements } from '@hoodcloud/controlplane/upcoming/store/announcements';
import { reminders } from '@hoodcloud/controlplane/upcoming-outputs/outputs-feature';
import type { UpgradeAnnouncement } from '@hoodcloud/domain/upcoming/upgrade-announcement';
import { insertNode, insertRollout, insertRolloutNode } from '@hoodcloud/testkit/rows';

export const HOUR = 3_600_000;
/** Every chain is at height 1,000 at this time, and makes one block a minute. */
export const START = Date.UTC(2099, 0, 1);

const LOCAL = { allow_http: true, allow_private_addresses: true };

/** The API on a socket, hoodctl, and one channel of each type with its default filter and a receiver on loopback. */
export async function startCalendarFixture() {
  const [api, hooks, mail] = await Promise.all([ApiFixture.create(), HookReceiver.start(), MailReceiver.start()]);
  const { db } = api.database;
  const url = await api.app.listen({ port: 0, host: '127.0.0.1' });
  const files = { chains: new ChainFiles(api.snapshots), manifests: new FileReader(api.snapshots) };
  let loops: ReturnType<typeof channelDispatch>[] = [];
  return {
    api,
    url,
    mail,
    hoodctl: (...words: string[]) => runAgainst(fetch, [...words, '--url', url, '--api-key', api.key]),
    /** Adds a chain with one validator. The channels then listen to this chain only. */
    async useChain(chain: string): Promise<void> {
      await api.writeConfig(`${chain}/profile.yaml`, TEST_PROFILE.replace('testchain', chain));
      await insertNode(db, {
        chain_profile_id: chain,
        platform: 'linux/amd64',
        height: 1000,
        last_heartbeat_at: new Date(START),
      });
      const height = {
        chain_profile_id: chain,
        best_height: 1000,
        grew_at: new Date(START),
        block_interval_ms: 60_000,
      };
      await db.insertInto('chain_heights').values(height).execute();
      const channels = await openEveryChannel(chain, hooks, mail);
      await registerChannels(
        db,
        channels.map(({ config }) => config),
      );
      loops = channels.map(({ config, channel }) => channelDispatch({ db, log: console }, config, channel));
      hooks.received.length = 0;
      mail.mails.length = 0;
    },
    /** Stores what the chain's governance says. */
    govern: (chain: string, ...announcements: UpgradeAnnouncement[]) =>
      db.transaction().execute(async (tx) => {
        await recordAnnouncements(tx, { chain, source: 'governance', announcements });
        await refreshCalendar(tx, files, chain);
      }),
    /** Adds a started rollout for this height that has armed the chain's nodes. */
    async stage(chain: string, height: number): Promise<void> {
      const rollout = { chain_profile_id: chain, status: 'running', stage: true, start_at_height: height } as const;
      const id = await insertRollout(db, { ...rollout, targets_resolved_at: new Date() });
      const nodes = await db.selectFrom('nodes').select('id').where('chain_profile_id', '=', chain).execute();
      for (const node of nodes) await insertRolloutNode(db, id, node.id, { stage_state: 'armed' });
      await db.transaction().execute((tx) => refreshCalendar(tx, files, chain));
    },
    /** Runs the reminders as a newly started process would at that time, and delivers what they raise. */
    async remindAt(time: number): Promise<void> {
      await reminders(db, files.chains).run(new Date(time));
      await publishEvents(db);
      await Promise.all(
        loops.map(async ({ run }) => {
          while ((await run(new Date())) > 0);
        }),
      );
    },
    posts: (type: string) =>
      hooks.received.filter(({ path }) => path.startsWith(`/hook/${type}`)).map(({ body }) => JSON.parse(body)),
    stop: () => Promise.all([api.dispose(), hooks.stop(), mail.stop()]),
  };
}
export type CalendarFixture = Awaited<ReturnType<typeof startCalendarFixture>>;

async function openEveryChannel(chain: string, hooks: HookReceiver, mail: MailReceiver) {
  const channels = [
    { type: 'slack', url: { env: 'SLACK' }, ...LOCAL },
    { type: 'discord', url: { env: 'DISCORD' }, ...LOCAL },
    { type: 'telegram', token: { env: 'BOT' }, chat_id: '1', api_url: `${hooks.url}/telegram`, ...LOCAL },
    { type: 'pagerduty', routing_key: { env: 'PAGER' }, url: `${hooks.url}/pagerduty`, ...LOCAL },
    { type: 'webhook', secret: { env: 'HOOK' }, url: `${hooks.url}/webhook`, ...LOCAL },
    {
      type: 'email',
      from: 'a@example.org',
      to: ['b@example.org'],
      smtp: { host: '127.0.0.1', port: mail.port, tls: 'none' },
    },
  ].map((channel) => ({ ...channel, name: `${chain}-${channel.type}`, chains: [chain] }));
  const folder = await mkdtemp(join(tmpdir(), 'hoodcloud-channels-'));
  try {
    await writeFile(join(folder, 'channels.yaml'), JSON.stringify({ channels }));
    return await openChannels(join(folder, 'channels.yaml'), {
      SLACK: `${hooks.url}/slack`,
      DISCORD: `${hooks.url}/discord`,
      BOT: '1:token',
      PAGER: 'k'.repeat(32),
      HOOK: `whsec_${'A'.repeat(32)}`,
    });
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** The chain's current plan, two days away. */
export function plan(more: Partial<UpgradeAnnouncement> = {}): UpgradeAnnouncement {
  return { key: 'plan/v2', status: 'scheduled', currentPlan: true, plan: 'v2', height: 1000 + 48 * 60, ...more };
}

/** The events of an iCalendar file, read without the library that wrote it. Values keep their escapes. */
export function eventsIn(calendar: string): Record<string, string>[] {
  const events = calendar.replaceAll('\r\n ', '').split('\r\nBEGIN:VEVENT\r\n').slice(1);
  return events.map((event) => {
    const [lines = ''] = event.split('\r\nEND:VEVENT');
    return Object.fromEntries(lines.split('\r\n').map((line) => line.split(/:(.*)/s, 2)));
  });
}
