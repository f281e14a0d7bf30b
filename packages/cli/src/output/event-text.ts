import { happeningText } from '@hoodcloud/contracts/http/event-text';
import type { EventView } from '@hoodcloud/contracts/http/events';
import { oneLine } from '@hoodcloud/domain/text/printable';
import { localClock } from './local-time.ts';

const MARKS = { info: ' ', warning: '!', critical: '‼' } as const;

/** One event as one line: local time, severity mark, subject, what happened and the reason. */
export function renderEvent(event: EventView, timeZone?: string): string {
  const subject = event.node_name ?? event.subject_type.replace('rollout_', '').replace('_', ' ');
  // The rollout's own event has said who asked for the rollback.
  const why = event.node_name && event.reason?.code === 'rollback_by_operator' ? null : event.reason?.sentence;
  const said = typeof event.data.reason === 'string' && event.data.reason ? `: “${event.data.reason}”` : '';
  const what = [happeningText(event) + said, why].filter((part) => part).join(' · ');
  return oneLine(`${localClock(event.occurred_at, timeZone)} ${MARKS[event.severity]} ${subject.padEnd(12)} ${what}`);
}
