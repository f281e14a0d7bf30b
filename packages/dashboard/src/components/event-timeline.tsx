import { happeningText, reasonText } from '@hoodcloud/contracts/http/event-text';
import type { EventPage, EventView } from '@hoodcloud/contracts/http/events';
import { Text } from '@mantine/core';
import { localClock, localTime } from '../api/local-time.ts';
import { linkTo } from './page-link.tsx';

/** Events, newest first: local time, subject, what happened, reason and actor. */
export function EventTimeline({ page }: { readonly page: EventPage }) {
  if (page.items.length === 0) return <Text c="dimmed">No events yet.</Text>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it
    <ol className="timeline" tabIndex={0} aria-label="Events, newest first">
      {page.items.toReversed().map((event) => (
        <Entry key={event.seq} event={event} />
      ))}
    </ol>
  );
}

function Entry({ event }: { readonly event: EventView }) {
  const { node_id: nodeId, node_name: nodeName, severity, actor, occurred_at: at } = event;
  const why = reasonText(event);
  return (
    <li data-severity={severity}>
      <time dateTime={at} title={localTime(at)}>
        {localClock(at)}
      </time>
      <div>
        {severity !== 'info' && <strong>{severity}: </strong>}
        {nodeId !== null && linkTo('node', nodeId, nodeName ?? nodeId)}
        {nodeId !== null && ' '}
        {happeningText(event)}
        {why !== null && <div>{why}</div>}
        <div className="who">{actor}</div>
      </div>
    </li>
  );
}
