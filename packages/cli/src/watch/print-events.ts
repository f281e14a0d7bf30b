import { setTimeout as sleep } from 'node:timers/promises';
import type { EventPage, EventView } from '@hoodcloud/contracts/http/events';
import type { ApiClient } from '../api/api-client.ts';
import { ApiError } from '../api/problem.ts';
import type { CommandIo } from '../command/command-io.ts';
import { renderEvent } from '../output/event-text.ts';

const AGAIN_AFTER_MS = 1000;

export interface EventsFlags {
  readonly follow?: boolean;
}

/** Prints the events of a path, one per line. With `follow`, keeps printing new ones until Ctrl-C. */
export async function printEvents(io: CommandIo, path: string, flags: EventsFlags): Promise<void> {
  if (!flags.follow) {
    io.answer(await allEvents(io.api, path), (items) =>
      items.map((event) => `${renderEvent(event, io.context.timeZone)}\n`).join(''),
    );
    return;
  }
  for await (const event of followEvents(io.api, path, io.context.interrupted)) {
    io.report(event);
    if (io.format === 'table') io.print(`${renderEvent(event, io.context.timeZone)}\n`);
  }
}

async function allEvents(api: ApiClient, path: string): Promise<EventView[]> {
  const items: EventView[] = [];
  let after = -1;
  for (let next = 0; next !== after;) {
    after = next;
    const page = await api.get<EventPage>(path, { after });
    items.push(...page.items);
    next = page.next_after;
  }
  return items;
}

/**
 * Yields every event of a path exactly once, from the first, until `signal` aborts. After a lost connection it resumes
 * from the last event seen.
 * @throws ApiError when the server refuses
 */
export async function* followEvents(api: ApiClient, path: string, signal: AbortSignal): AsyncGenerator<EventView> {
  let lastId: string | null = '0';
  while (!signal.aborted) {
    try {
      for await (const { id, data } of api.events(path, lastId, signal)) {
        lastId = id ?? lastId;
        yield JSON.parse(data) as EventView;
      }
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof ApiError && error.status < 500) throw error;
      // The stream broke or the server is restarting. The next request fetches the missed events.
    }
    await sleep(AGAIN_AFTER_MS, undefined, { signal }).catch(() => undefined); // ends early with the watch
  }
}
