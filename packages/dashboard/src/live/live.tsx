import type { EventPage, EventView } from '@hoodcloud/contracts/http/events';
import { type QueryClient, useQueryClient } from '@tanstack/react-query';
import { createContext, type ReactNode, use, useEffect, useMemo, useRef, useState } from 'react';
import { ApiError } from '../api/api-client.ts';
import { useSession } from '../session/session.tsx';
import { followEvents, type LiveState } from './event-feed.ts';
import { Pace } from './pace.ts';
import { TOPICS } from './queries.ts';
import { isLongList, staleQueries } from './stale-queries.ts';
import { withNewEvents } from './timelines.ts';

const TRY_AGAIN_MS = 1000;

/** Timelines are redrawn at most once per interval, however many events arrive. */
const DRAW_MS = 100;
/** Aggregates over many nodes are the most expensive queries for the server. */
const COUNTED = { gatherMs: 250, restMs: 750, restTimes: 4 };

type Listener = (event: EventView) => void;
interface LiveParts {
  readonly state: LiveState;
  /** @returns how to stop listening */
  readonly onEvent: (listener: Listener) => () => void;
}
const LiveContext = createContext<LiveParts>({ state: { kind: 'connecting' }, onEvent: () => () => undefined });

/** The state of the event stream. */
export function useLive(): LiveState {
  return use(LiveContext).state;
}

/** Calls `listener` for each event from now on. */
export function useEvents(listener: Listener): void {
  const { onEvent } = use(LiveContext);
  const latest = useRef(listener);
  latest.current = listener;
  useEffect(() => onEvent((event) => latest.current(event)), [onEvent]);
}

/** Follows the control plane's events and refetches what they invalidate. After a reconnect it refetches everything. */
export function Live({ children }: { readonly children: ReactNode }) {
  const { api } = useSession();
  const client = useQueryClient();
  const [state, setState] = useState<LiveState>({ kind: 'connecting' });
  const listeners = useRef(new Set<Listener>());
  useEffect(() => {
    const stop = new AbortController();
    const news = new EventListeners(client);
    let wasLost = false;
    let catching: AbortController | null = null;
    const backAgain = async (attempt: AbortController) => {
      if (!(await catchUp(client, AbortSignal.any([attempt.signal, stop.signal])))) return;
      wasLost = false;
      catching = null;
      setState({ kind: 'live' });
    };
    const onState = (next: LiveState) => {
      if (next.kind === 'lost') {
        catching?.abort();
        catching = null;
        wasLost = true;
        setState(next);
      } else if (!wasLost) {
        setState((now) => (now.kind === next.kind ? now : next));
      } else if (catching === null) {
        catching = new AbortController();
        void backAgain(catching);
      }
    };
    const onEvent = (event: EventView) => {
      news.add(event);
      for (const listener of listeners.current) listener(event);
    };
    void followEvents(api, { onState, onEvent }, stop.signal);
    return () => {
      stop.abort();
      news.stop();
    };
  }, [api, client]);
  const parts = useMemo<LiveParts>(
    () => ({
      state,
      onEvent: (listener) => {
        listeners.current.add(listener);
        return () => listeners.current.delete(listener);
      },
    }),
    [state],
  );
  return <LiveContext value={parts}>{children}</LiveContext>;
}

/** Applies events to the query cache: appends them to timelines and refetches aggregates. */
class EventListeners {
  readonly #client: QueryClient;
  #events: EventView[] = [];
  readonly #stale = new Map<string, readonly string[]>();
  readonly #draw = new Pace(async () => this.#intoTimelines(), { gatherMs: DRAW_MS, restMs: 0, restTimes: 1 });
  readonly #count = new Pace(() => this.#askAgain(), COUNTED);

  constructor(client: QueryClient) {
    this.#client = client;
  }

  add(event: EventView): void {
    this.#events.push(event);
    this.#draw.ask();
    for (const key of staleQueries(event)) this.#stale.set(key.join('/'), key);
    if (this.#stale.size > 0) this.#count.ask();
  }

  stop(): void {
    this.#draw.stop();
    this.#count.stop();
  }

  #intoTimelines(): void {
    const events = this.#events;
    this.#events = [];
    for (const [key] of this.#client.getQueriesData<EventPage>({ queryKey: [TOPICS.events] })) {
      const about = events.filter(({ rollout_id, node_id }) => rollout_id === key[1] || node_id === key[1]);
      if (about.length > 0) this.#client.setQueryData<EventPage>(key, (page) => page && withNewEvents(page, about));
    }
  }

  async #askAgain(): Promise<void> {
    const keys = [...this.#stale.values()];
    this.#stale.clear();
    const predicate = ({ state }: { state: { data: unknown } }) => !isLongList(state.data);
    await Promise.all(keys.map((queryKey) => this.#client.invalidateQueries({ queryKey, predicate })));
  }
}

/**
 * After a reconnect, drops inactive queries and refetches the active ones until all have a response. The page counts as
 * live only after that, so stale data is never presented as current.
 * @returns false if `signal` aborted it
 */
async function catchUp(client: QueryClient, signal: AbortSignal): Promise<boolean> {
  client.removeQueries({ type: 'inactive' });
  while (!signal.aborted) {
    await client.invalidateQueries();
    if (!signal.aborted && isAnswered(client)) return true;
    await new Promise((resolve) => setTimeout(resolve, TRY_AGAIN_MS));
  }
  return false;
}

/** A 4xx counts as a response, because the resource may have been deleted. */
function isAnswered(client: QueryClient): boolean {
  const shown = client.getQueryCache().findAll({ type: 'active' });
  return shown.every(
    ({ state: { error } }) => error === null || (error instanceof ApiError && isRefusal(error.status)),
  );
}

function isRefusal(status: number): boolean {
  return status >= 400 && status < 500;
}
