import { PATHS } from '@hoodcloud/contracts/http/api-paths';
import type { EventPage, EventView } from '@hoodcloud/contracts/http/events';
import { backoffMs } from '@hoodcloud/domain/network/backoff';
import { type ApiClient, ApiError } from '../api/api-client.ts';
import { parseResponse } from '../api/local-time.ts';

/** The server sends a keep-alive every 15 s. A stream that misses two is dead, even if TCP has not noticed. */
const SILENT_MS = 40_000;
const BACKOFF = { firstMs: 500, capMs: 10_000 };

/** The state of the event stream. `since` is when data last arrived, in epoch milliseconds. */
export type LiveState =
  { readonly kind: 'connecting' } | { readonly kind: 'live' } | { readonly kind: 'lost'; readonly since: number };

export interface FeedListener {
  readonly onState: (state: LiveState) => void;
  readonly onEvent: (event: EventView) => void;
}

/**
 * Follows new events until `signal` aborts. A lost stream resumes after the last event received (`Last-Event-ID`), so
 * none is missed.
 */
export async function followEvents(
  api: Pick<ApiClient, 'get' | 'events'>,
  { onState, onEvent }: FeedListener,
  signal: AbortSignal,
): Promise<void> {
  let lastId: string | null = null;
  let seenAt = Date.now();
  let retries = 0;
  const connect = async () => {
    lastId ??= String((await api.get<EventPage>(PATHS.events, { newest: true, limit: 1 }, signal)).next_after);
    const attempt = new AbortController();
    let silence = setTimeout(() => attempt.abort(), SILENT_MS);
    const onChunk = () => {
      clearTimeout(silence);
      silence = setTimeout(() => attempt.abort(), SILENT_MS);
      seenAt = Date.now();
      retries = 0;
      onState({ kind: 'live' });
    };
    const either = AbortSignal.any([signal, attempt.signal]);
    try {
      for await (const { id, data } of api.events(PATHS.events, { lastId, signal: either, onChunk })) {
        lastId = id ?? lastId;
        onEvent(parseResponse<EventView>(data));
      }
    } finally {
      clearTimeout(silence);
    }
  };
  while (!signal.aborted) {
    await connect().catch((error: unknown) => {
      // The missed events have expired. All data is refetched anyway, so continue from the newest event.
      if (error instanceof ApiError && error.status === 410) lastId = null;
    }); // after any failure, report the loss and retry
    if (signal.aborted) return;
    onState({ kind: 'lost', since: seenAt });
    await pause(backoffMs(BACKOFF, retries), signal);
    retries += 1;
  }
}

function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    signal.addEventListener('abort', () => {
      clearTimeout(timer);
      resolve();
    });
  });
}
