import { setTimeout as sleep } from 'node:timers/promises';
import type { EventView } from '@hoodcloud/contracts/http/events';
import type { ApiClient } from '../api/api-client.ts';
import { ApiError } from '../api/problem.ts';

const AGAIN_AFTER_MS = 1000;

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
