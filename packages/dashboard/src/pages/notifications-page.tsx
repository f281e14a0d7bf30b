import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { NotificationChannelView } from '@hoodcloud/contracts/http/notifications';
import { Group } from '@mantine/core';
import { Ago } from '../components/ago.tsx';
import type { Question } from '../components/ask-reason.tsx';
import { ControlButton } from '../components/control-button.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PageHead } from '../components/page-head.tsx';
import { StatusMark } from '../components/status-mark.tsx';
import { type Column, VirtualRows } from '../components/virtual-rows.tsx';
import { useOne } from '../live/queries.ts';

/** Deliveries cause no events, so the list is polled. */
const POLL_MS = 5_000;

const COLUMNS: readonly Column<NotificationChannelView>[] = [
  { name: 'Channel', width: '1.2fr', cell: ({ name, type }) => `${name} (${type})` },
  { name: 'Status', width: '2fr', wide: true, cell: (channel) => <Health of={channel} /> },
  {
    name: 'Last delivery',
    width: '1fr',
    cell: ({ last_delivered_at: at }) => (at === null ? 'never' : <Ago at={at} />),
  },
  { name: 'Waiting', width: '0.6fr', cell: ({ waiting }) => String(waiting) },
  { name: 'Dead letters', width: '0.8fr', cell: ({ dead_letters }) => String(dead_letters) },
  { name: 'Actions', width: '1.2fr', cell: (channel) => channel.configured && <Actions of={channel} /> },
];

/** The notification channels: whether they work, with a test and a retry for each. */
export function NotificationsPage() {
  const channels = useOne<{ items: NotificationChannelView[] }>(['channels'], PATHS.notificationChannels, {}, POLL_MS);
  return (
    <>
      <PageHead title="Notifications" />
      <Loaded query={channels} what="the channels">
        {({ items }) => (
          <VirtualRows
            label="channels"
            columns={COLUMNS}
            items={items}
            idOf={({ name }) => name}
            empty="No channels found. Add one with hoodctl notification add."
          />
        )}
      </Loaded>
    </>
  );
}

function Health({ of }: { readonly of: NotificationChannelView }) {
  if (!of.configured) return <StatusMark status="skipped" text="no longer configured" />;
  if (of.failing_since !== null) {
    return (
      <>
        <StatusMark status="failed" text="failing" />
        <div>{of.last_error}</div>
      </>
    );
  }
  return of.last_delivered_at === null ? (
    <StatusMark status="pending" text="not used yet" />
  ) : (
    <StatusMark status="healthy" text="delivering" />
  );
}

function Actions({ of: { name, dead_letters } }: { readonly of: NotificationChannelView }) {
  const button = (label: string, control: string, consequence: string) => {
    const question = (): Question => ({
      title: `${label}: ${name}`,
      consequence,
      button: label,
      withoutReason: true,
      send: (api) => api.change('POST', PATHS.notificationChannelControl(name, control), undefined, null),
    });
    return <ControlButton label={label} ariaLabel={`${label} ${name}`} question={question} small />;
  };
  return (
    <Group gap={6}>
      {button('Test', 'test', 'A test message is sent to the channel, and may alert whoever receives it.')}
      {dead_letters > 0 && button('Retry', 'retry', 'Every dead letter of the channel is sent again.')}
    </Group>
  );
}
