import type { EventView } from '@hoodcloud/contracts/http/events';
import { eventText } from '@hoodcloud/contracts/http/view-text';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { localClock } from './local-time.ts';

const MARKS = { info: ' ', warning: '!', critical: '‼' } as const;

/** One event as one line: local time, severity mark, subject, what happened and the reason. */
export function renderEvent(event: EventView, timeZone?: string): string {
  const subject = event.node_name ?? event.subject_type;
  const why = event.reason?.sentence;
  const what = [eventText(event), why].filter((part) => part).join(' · ');
  return oneLine(`${localClock(event.occurred_at, timeZone)} ${MARKS[event.severity]} ${subject.padEnd(12)} ${what}`);
}
